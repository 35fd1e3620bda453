package dev.holdfast.spring.reactive;

import dev.holdfast.spi.DurationText;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;

/**
 * Cancels a web request after its client has disconnected, as soon as none of its work is running
 * under a lock. Thread-safe: the server's thread reports the disconnect, and work ends on any
 * thread.
 */
final class RequestCancellation {

  private enum State {
    CONNECTED,
    DISCONNECTED,
    CANCELLED
  }

  private final Disposable handling;
  private final Duration timeout;
  private final Disposable.Swap timer = Disposables.swap();

  /** Completes when the cancellation has reached all of the request's subscriptions. */
  private final CompletableFuture<@Nullable Void> propagated = new CompletableFuture<>();

  // Guarded by this.
  private State state = State.CONNECTED;
  // Guarded by this.
  private int runningUnderLock;
  // Guarded by this.
  private boolean delayed;

  RequestCancellation(Disposable handling, Duration timeout) {
    this.handling = handling;
    this.timeout = timeout;
  }

  /**
   * Defers the cancellation until {@code workEnded} completes. The work must await the returned
   * future before it starts. That future is normally complete. If the request is already being
   * cancelled, it completes once the cancellation has been delivered, so that the work is cancelled
   * before it starts and not during its first write.
   */
  CompletableFuture<?> deferUntil(CompletableFuture<?> workEnded) {
    synchronized (this) {
      if (state == State.CANCELLED) {
        return propagated.copy();
      }
      runningUnderLock++;
    }
    var _ = workEnded.thenRun(this::onWorkEnded);
    return CompletableFuture.completedFuture(null);
  }

  private void onWorkEnded() {
    synchronized (this) {
      runningUnderLock--;
    }
    tryCancel(false);
  }

  void onDisconnect() {
    synchronized (this) {
      if (state != State.CONNECTED) {
        return;
      }
      state = State.DISCONNECTED;
      delayed = runningUnderLock > 0;
    }
    if (!tryCancel(false)) {
      timer.update(Mono.delay(timeout).subscribe(_ -> onTimeout()));
    }
  }

  /** Whether work under a lock has continued after the disconnect. */
  synchronized boolean wasDelayed() {
    return delayed;
  }

  private void onTimeout() {
    if (tryCancel(true)) {
      Reporter.LOG_ONLY.report(Warning.REQUEST_CANCELLED_UNDER_LOCK, DurationText.of(timeout));
    }
  }

  private boolean tryCancel(boolean force) {
    synchronized (this) {
      if (state != State.DISCONNECTED || (runningUnderLock > 0 && !force)) {
        return false;
      }
      state = State.CANCELLED;
    }
    try {
      handling.dispose();
    } finally {
      propagated.complete(null);
      timer.dispose();
    }
    return true;
  }
}
