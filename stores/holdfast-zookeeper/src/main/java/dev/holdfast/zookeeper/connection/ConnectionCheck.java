package dev.holdfast.zookeeper.connection;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.Endpoint;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Uses new connections to find out whether a session's connection is dead, or its server is late or
 * gone. Thread-safe; no method blocks.
 */
final class ConnectionCheck {

  private enum State {
    ANSWERING,
    LATE,
    TIMED_OUT
  }

  private final Connector connector;
  private final List<Endpoint> servers;
  private final ServerRotation rotation;

  /** Advanced by the timer thread, and reset by the client's event thread. */
  private final AtomicReference<State> state = new AtomicReference<>(State.ANSWERING);

  /** The latest test session. Written by the timer thread. */
  private volatile CompletableFuture<SessionHandle> test = CompletableFuture.completedFuture(null);

  ConnectionCheck(Connector connector, List<Endpoint> servers, ServerRotation rotation) {
    this.connector = connector;
    this.servers = servers;
    this.rotation = rotation;
  }

  void onActivity() {
    if (state.getAndSet(State.ANSWERING) != State.ANSWERING) {
      test.cancel(false);
    }
  }

  /**
   * Asks for the server's status, because the Apache client does not report a refusal. With several
   * servers, a switch is awaited instead.
   *
   * @param silent whether the server has stopped answering. It would not answer this either, and
   *     the socket could take the last place that the server has for the session's new connection
   */
  void onLoss(boolean silent) {
    connector.replacement().begin();
    boolean justAnswered =
        state.get() == State.TIMED_OUT && test.isDone() && !test.isCompletedExceptionally();
    test.cancel(false);
    if (servers.size() == 1 && !justAnswered && !silent) {
      var _ =
          connector.withServer(
              servers,
              connector.errors(),
              (reply, result) -> CompletableFuture.completedFuture(reply));
    }
  }

  /** Starts the test ahead of a timeout, after which a distant caller has no time for it. */
  void onLate(Duration ttl) {
    if (state.compareAndSet(State.ANSWERING, State.LATE)) {
      startTest(ttl);
    }
  }

  /** Runs {@code reconnect} if a test session is answered before the old connection. */
  void onTimeout(Duration ttl, Runnable reconnect) {
    State before = state.getAndSet(State.TIMED_OUT);
    if (before != State.TIMED_OUT) {
      connector.replacement().begin();
    } else if (!test.isDone()) {
      return;
    }
    if (before != State.LATE || test.isCompletedExceptionally()) {
      startTest(ttl);
    }
    var _ =
        test.whenComplete((session, failure) -> {
          if (state.get() == State.TIMED_OUT
              && (failure == null || failure instanceof StoreRefusedException)) {
            reconnect.run();
          }
        });
  }

  /** Opening a session is a write, so it does not overtake requests that wait for a slow disk. */
  private void startTest(Duration ttl) {
    // The current server may be cut off from its ensemble.
    List<Endpoint> others = servers.stream().filter(server -> !rotation.isCurrent(server)).toList();
    test =
        connector.open(
            others.isEmpty() ? servers : others, connector.errors(), ttl, event -> {}, reply -> {});
    var _ = test.thenCompose(SessionHandle::close);
  }
}
