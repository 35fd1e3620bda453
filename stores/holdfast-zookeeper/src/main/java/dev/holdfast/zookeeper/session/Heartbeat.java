package dev.holdfast.zookeeper.session;

import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.ordered.SessionGoneException;
import dev.holdfast.zookeeper.client.CallException;
import dev.holdfast.zookeeper.client.MultiResult;
import dev.holdfast.zookeeper.client.SessionCalls;
import dev.holdfast.zookeeper.layout.NodePaths;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.zookeeper.Op;

/**
 * Renews a session with a write, which succeeds only if a quorum of servers commits it. {@link
 * LivenessProof} derives from these writes how long the session is certain to last. Thread-safe.
 */
final class Heartbeat {
  private final SessionCalls calls;
  private final boolean standalone;
  private final Duration timeout;
  private final TimeSource time;
  private final LivenessProof proof;
  private final Runnable onIdle;
  private volatile long lastSentNanos;
  private volatile long roundTripNanos;
  private volatile long connectedNanos;
  private volatile boolean stopped;
  private volatile Scheduler.Timer idleTimer = () -> {};

  /**
   * Creates a heartbeat. The Apache client's pings would keep the session alive forever, so {@code
   * onIdle} is called to end the session once no renewal has been sent for a whole session timeout.
   */
  Heartbeat(SessionCalls calls, boolean standalone, Runnable onIdle) {
    this.calls = calls;
    this.standalone = standalone;
    this.timeout = calls.handle().sessionTimeout();
    this.time = calls.context().time();
    this.onIdle = onIdle;
    this.proof = new LivenessProof(time, timeout, calls.handle().openedAtNanos());
    this.lastSentNanos = time.nanos();
    this.connectedNanos = lastSentNanos;
  }

  void checkIdle() {
    if (stopped) {
      return;
    }
    long remainingNanos = lastSentNanos + timeout.toNanos() - time.nanos();
    if (remainingNanos <= 0) {
      onIdle.run();
    } else {
      idleTimer = calls.context().scheduler().schedule(this::checkIdle, remainingNanos);
    }
  }

  void stop() {
    stopped = true;
    idleTimer.cancel();
  }

  void onReconnected() {
    connectedNanos = time.nanos();
  }

  /** The latest time at which the leader is known to have restarted the session's timeout. */
  long provenNanos() {
    return proof.provenNanos();
  }

  long deadline() {
    return time.nanos() + Math.min(timeout.toNanos() / 6, calls.options().timeout().toNanos());
  }

  CompletableFuture<Void> send(long deadlineNanos) {
    long connectedAfterNanos = proof.connectionOpenedAfterNanos();
    long sentNanos = time.nanos();
    lastSentNanos = sentNanos;
    if (!calls.handle().renewalNeedsTest(proof.provenNanos(), roundTripNanos)) {
      calls.skipConnectionTestFor(deadlineNanos);
    }
    NodePaths paths = calls.paths();
    Supplier<CompletableFuture<MultiResult>> write =
        () ->
            calls.multi(
                List.of(
                    Op.check(paths.session(calls.session()), SessionCalls.ANY_VERSION),
                    SessionCalls.touch(paths.sessions())),
                deadlineNanos);
    return (standalone ? write.get() : calls.syncThenRead(deadlineNanos, write))
        .whenComplete((result, failure) -> {
          if (CallException.isConnectionLoss(failure)) {
            proof.recordConnectionLoss(sentNanos);
          } else if (failure != null
              && !CallException.isRefusal(failure)
              && sentNanos - connectedNanos > 0) {
            // On its own, the Apache client would wait two thirds of the session timeout for an
            // unresponsive server.
            calls.handle().failover();
          }
        })
        .thenAccept(result -> {
          if (!result.ok()) {
            throw new SessionGoneException();
          }
          roundTripNanos = time.nanos() - sentNanos;
          proof.recordCommit(sentNanos, connectedAfterNanos, result.lastStat().getMzxid());
        });
  }
}
