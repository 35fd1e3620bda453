package dev.holdfast.engine.lease;

import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.spi.Scheduler.Timer;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * When a handle is closed: by its holder, or by the timer at the time that the holder has set last.
 *
 * <pre>
 *   OPEN --set--> a term --set--> another term
 *     '-----close----'--close, or its time has come--> CLOSED
 * </pre>
 *
 * <p>Thread-safe: whoever makes the step to {@link #CLOSED} gives the lease back, and nobody else.
 */
final class CloseDeadline {

  private static final Term CLOSED = new Term(0);

  // Null while the handle is open without a term.
  private final AtomicReference<@Nullable Term> term = new AtomicReference<>();

  /** A time that was set, with the timer that waits for it. */
  private static final class Term {

    private final long atNanos;
    // Written once by the thread that sets the term, after others may see it.
    private volatile @Nullable Timer timer;

    Term(long atNanos) {
      this.atNanos = atNanos;
    }

    void cancel() {
      Timer begun = timer;
      if (begun != null) {
        begun.cancel();
      }
    }
  }

  /** Closes the handle; true for the one call that has to give the lease back. */
  boolean close() {
    Term before = term.getAndSet(CLOSED);
    if (before != null) {
      before.cancel();
    }
    return before != CLOSED;
  }

  /** Nanoseconds until the time that was set; zero once it has come or the handle is closed. */
  long remainingNanos(long nowNanos) {
    return remainingNanos(term.get(), nowNanos);
  }

  private static long remainingNanos(@Nullable Term term, long nowNanos) {
    if (term == null) {
      return Long.MAX_VALUE;
    }
    return term == CLOSED ? 0 : Math.max(0, term.atNanos - nowNanos);
  }

  /**
   * Sets the time, whatever was set before.
   *
   * @param giveBack runs on the timer's thread when the time has come before {@link #close}
   * @return false if the handle's end has come, and then nothing is changed
   */
  boolean set(long delayNanos, EngineContext context, Runnable giveBack) {
    Term next = new Term(context.time().nanos() + delayNanos);
    Term before;
    do {
      before = term.get();
      if (remainingNanos(before, context.time().nanos()) == 0) {
        return false;
      }
    } while (!term.compareAndSet(before, next));
    if (before != null) {
      before.cancel();
    }
    next.timer =
        context
            .scheduler()
            .schedule(
                () -> {
                  if (term.compareAndSet(next, CLOSED)) {
                    giveBack.run();
                  }
                },
                delayNanos);
    if (term.get() != next) {
      // Replaced or closed by somebody who has not seen the timer.
      next.cancel();
    }
    return true;
  }
}
