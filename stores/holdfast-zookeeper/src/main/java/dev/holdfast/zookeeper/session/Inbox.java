package dev.holdfast.zookeeper.session;

import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.Serial;
import dev.holdfast.store.ordered.OrderedSession;
import dev.holdfast.store.ordered.SessionGoneException;
import dev.holdfast.zookeeper.client.Node;
import dev.holdfast.zookeeper.client.SessionCalls;
import dev.holdfast.zookeeper.layout.SessionData;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.EventType;

/**
 * Watches the two nodes through which other clients notify a session: the session node receives
 * revocation notices, and the contention node receives the request ID of a holder that has a new
 * waiter. If several writes to the contention node are merged into one event, any of the session's
 * locks may be contended.
 *
 * <p>A read that fails is retried with the next renewal. Any thread may call; the serial executor
 * guards the fields.
 */
final class Inbox implements Watcher {
  private final SessionCalls calls;
  private final OrderedSession session;
  private final String sessionPath;
  private final Serial serial = new Serial();
  private final Set<String> unwatchedPaths = ConcurrentHashMap.newKeySet();
  private int noticesVersion;
  private int contentionVersion;

  Inbox(SessionCalls calls, OrderedSession session) {
    this.calls = calls;
    this.session = session;
    this.sessionPath = calls.paths().session(calls.session());
    unwatchedPaths.add(sessionPath);
    unwatchedPaths.add(calls.paths().contention(calls.session()));
  }

  /** Sets any missing watches. */
  void watch() {
    for (String path : List.copyOf(unwatchedPaths)) {
      if (unwatchedPaths.remove(path)) {
        read(path);
      }
    }
  }

  @Override
  public void process(WatchedEvent event) {
    if (event.getType() != EventType.None) {
      read(event.getPath());
    }
  }

  private void read(String path) {
    var _ =
        calls
            .get(path, this, calls.deadline())
            .whenComplete((node, failure) -> {
              if (failure != null) {
                unwatchedPaths.add(path);
              } else if (node.isEmpty()) {
                session.expire();
              } else if (path.equals(sessionPath)) {
                serial.run(() -> deliverNotices(node.get()));
              } else {
                serial.run(() -> deliverContention(node.get()));
              }
            });
  }

  private void deliverNotices(Node node) {
    for (SessionData.Notice notice : SessionData.parse(node.text()).notices()) {
      if (notice.version() > noticesVersion) {
        session.revocations().onWritten(notice.id(), notice.text(), notice.version());
      }
    }
    noticesVersion = Math.max(noticesVersion, node.version());
  }

  private void deliverContention(Node node) {
    int writes = node.version() - contentionVersion;
    if (writes > 0) {
      contentionVersion = node.version();
      session.reportContention(new RequestId(node.text()));
    }
    if (writes > 1) {
      session.reportPossibleContention();
    }
  }

  /** Removes a revocation from the session node. */
  CompletableFuture<Void> acknowledge(RequestId id, long deadlineNanos) {
    return calls
        .get(sessionPath, deadlineNanos)
        .thenCompose(found -> {
          Node node = found.orElseThrow(SessionGoneException::new);
          return calls.multi(
              List.of(
                  SessionCalls.set(
                      sessionPath,
                      SessionData.parse(node.text()).without(id).format(),
                      node.version())),
              deadlineNanos);
        })
        .thenCompose(result ->
            result.ok()
                ? CompletableFuture.runAsync(
                    () -> session.revocations().onDeleted(id, result.lastStat().getVersion()),
                    serial::run)
                : acknowledge(id, deadlineNanos));
  }
}
