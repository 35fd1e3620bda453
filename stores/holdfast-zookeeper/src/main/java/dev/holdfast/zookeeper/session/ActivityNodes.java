package dev.holdfast.zookeeper.session;

import dev.holdfast.zookeeper.client.CallException;
import dev.holdfast.zookeeper.client.Node;
import dev.holdfast.zookeeper.client.SessionCalls;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.CreateMode;

/** The sessions' reports of long holds and waits: ephemeral nodes beside the session nodes. */
public final class ActivityNodes {
  private static final String SUFFIX = "~activity";

  private ActivityNodes() {}

  static CompletableFuture<Void> publish(SessionCalls calls, String report) {
    String path = calls.paths().session(calls.session()) + SUFFIX;
    long deadline = calls.deadline();
    if (report.isEmpty()) {
      return calls.delete(path, SessionCalls.ANY_VERSION, deadline).thenAccept(existed -> {});
    }
    return calls
        .multi(List.of(SessionCalls.set(path, report, SessionCalls.ANY_VERSION)), deadline)
        .thenCompose(replaced ->
            replaced.ok()
                ? CompletableFuture.completedFuture(replaced)
                : calls.multi(List.of(calls.create(path, report, CreateMode.EPHEMERAL)), deadline))
        .thenAccept(written -> {
          if (!written.ok()) {
            throw CallException.refused(path + " was not written: " + written.code());
          }
        });
  }

  /** Reads at most {@code limit} reports. */
  public static CompletableFuture<List<String>> read(SessionCalls calls, int limit) {
    String parent = calls.paths().sessions();
    long deadline = calls.deadline();
    return calls
        .children(parent, deadline)
        .thenApply(
            names -> names.stream().filter(name -> name.endsWith(SUFFIX)).sorted().limit(limit))
        .thenCompose(
            names -> calls.getAll(names.map(name -> parent + "/" + name).toList(), deadline))
        .thenApply(nodes -> nodes.values().stream().map(Node::text).toList());
  }
}
