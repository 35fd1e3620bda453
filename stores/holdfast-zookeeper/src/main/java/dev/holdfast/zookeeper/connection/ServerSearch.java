package dev.holdfast.zookeeper.connection;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Finds a server that accepts sessions, by probing every address of every host at once. Each lookup
 * and each probe has its own thread; the monitor guards the mutable fields.
 */
final class ServerSearch {

  private static final long RETRY_NANOS = Duration.ofMillis(200).toNanos();

  private interface BlockingTask {
    void run() throws IOException;
  }

  private final ServerProbe probe;
  private final ZooKeeperErrors errors;
  private final StoreContext context;
  private final CompletableFuture<ServerProbe.Reply> found = new CompletableFuture<>();
  private int pendingTasks;
  private boolean noQuorum;
  private @Nullable HoldfastException failure;

  ServerSearch(ServerProbe probe, ZooKeeperErrors errors, StoreContext context) {
    this.probe = probe;
    this.errors = errors;
    this.context = context;
  }

  /** Completes with the first serving server, or fails once every probe has failed. */
  CompletableFuture<ServerProbe.Reply> start(List<Endpoint> endpoints) {
    // Shuffled, so that sessions spread over the ensemble.
    List<Endpoint> shuffled = new ArrayList<>(endpoints);
    Collections.shuffle(shuffled);
    addPending(shuffled.size());
    shuffled.forEach(endpoint -> run(() -> resolve(endpoint)));
    return found;
  }

  private void resolve(Endpoint endpoint) throws IOException {
    for (InetAddress address : InetAddress.getAllByName(endpoint.host())) {
      addPending(1);
      run(() -> query(new InetSocketAddress(address, endpoint.port())));
    }
  }

  private void query(InetSocketAddress address) throws IOException {
    ServerProbe.Reply reply = probe.query(address);
    if (reply.serving()) {
      found.complete(reply);
    } else {
      // A server that is up but not serving is usually in a leader election, which is worth waiting
      // for.
      synchronized (this) {
        noQuorum = true;
        pendingTasks++;
      }
      context.scheduler().schedule(() -> run(() -> query(address)), RETRY_NANOS);
    }
  }

  private synchronized void addPending(int tasks) {
    pendingTasks += tasks;
  }

  private void run(BlockingTask task) {
    Connector.blockingExecutor(context)
        .execute(() -> {
          try {
            task.run();
            onTaskFinished(null);
          } catch (IOException e) {
            onTaskFinished(probe.translate(e, errors));
          } catch (RuntimeException | LinkageError e) {
            onTaskFinished(errors.of(e, ""));
          }
        });
  }

  private void onTaskFinished(@Nullable HoldfastException error) {
    HoldfastException result;
    synchronized (this) {
      // A rejected certificate is a more useful error than a server that is down.
      if (error != null && !(failure instanceof StoreRefusedException)) {
        failure = error;
      }
      result = --pendingTasks == 0 ? failure : null;
    }
    if (result != null) {
      found.completeExceptionally(result);
    }
  }

  /** The most specific error to report on timeout. */
  synchronized HoldfastException timeoutFailure(Duration limit) {
    if (!found.isDone() && noQuorum) {
      return errors.unavailable(
          "has no quorum; check that a majority of the servers is running and connected", "");
    }
    return !found.isDone() && failure instanceof StoreRefusedException refused
        ? refused
        : errors.timedOut(limit, "");
  }
}
