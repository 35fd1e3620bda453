package dev.holdfast.zookeeper.connection;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.Endpoint;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Uses new connections to find out whether a session's connection is dead, or its server is late or
 * gone. Thread-safe; no method blocks.
 */
final class ConnectionCheck {

  private final Connector connector;
  private final List<Endpoint> servers;
  private final ServerRotation rotation;

  /**
   * Whether nothing has arrived since a request timed out. Cleared by the client's event thread.
   */
  private final AtomicBoolean silent = new AtomicBoolean();

  /** The latest test session. Written by the timer thread. */
  private volatile CompletableFuture<SessionHandle> test = CompletableFuture.completedFuture(null);

  ConnectionCheck(Connector connector, List<Endpoint> servers, ServerRotation rotation) {
    this.connector = connector;
    this.servers = servers;
    this.rotation = rotation;
  }

  void onActivity() {
    if (silent.compareAndSet(true, false)) {
      test.cancel(false);
    }
  }

  /** The Apache client does not report a refusal. With several servers, a switch is awaited. */
  void onLoss() {
    connector.replacement().begin();
    boolean justAnswered = silent.get() && test.isDone() && !test.isCompletedExceptionally();
    test.cancel(false);
    if (servers.size() == 1 && !justAnswered) {
      var unused =
          connector.withServer(
              servers,
              connector.errors(),
              (reply, result) -> CompletableFuture.completedFuture(reply));
    }
  }

  /**
   * Opens a test session, and runs {@code reconnect} if that is answered before the old connection.
   * Opening a session is a write, so unlike the status command, it does not overtake requests that
   * wait for a slow disk.
   */
  void onSilence(Duration ttl, Runnable reconnect) {
    if (!silent.getAndSet(true)) {
      connector.replacement().begin();
    }
    if (!test.isDone()) {
      return;
    }
    // The current server may be cut off from its ensemble.
    List<Endpoint> others = servers.stream().filter(server -> !rotation.isCurrent(server)).toList();
    test =
        connector.open(
            others.isEmpty() ? servers : others, connector.errors(), ttl, event -> {}, reply -> {});
    var unused =
        test.whenComplete(
            (session, failure) -> {
              if (silent.get() && (session != null || failure instanceof StoreRefusedException)) {
                reconnect.run();
              }
              if (session != null) {
                var unusedClose = session.close();
              }
            });
  }
}
