package dev.holdfast.engine.lease;

import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.spi.Scheduler.Timer;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;
import org.jspecify.annotations.Nullable;

/**
 * Closes a handle exactly once: explicitly, or at the deadline that was set last. Thread-safe; the
 * thread that sets {@link #CLOSED} releases the lease.
 */
final class CloseDeadline {

  private static final Term CLOSED = new Term(0);

  private static final AtomicReferenceFieldUpdater<CloseDeadline, @Nullable Term> TERM =
      AtomicReferenceFieldUpdater.newUpdater(CloseDeadline.class, Term.class, "term");

  // Written atomically. Null while the handle is open without a term.
  private volatile @Nullable Term term;

  /** A deadline and its timer. */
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

  /** Closes the handle; true for the one caller that must release the lease. */
  boolean close() {
    Term before = TERM.getAndSet(this, CLOSED);
    if (before != null) {
      before.cancel();
    }
    return before != CLOSED;
  }

  /** Nanoseconds until the time that was set; zero once it has come or the handle is closed. */
  long remainingNanos(long nowNanos) {
    return remainingNanos(term, nowNanos);
  }

  private static long remainingNanos(@Nullable Term term, long nowNanos) {
    if (term == null) {
      return Long.MAX_VALUE;
    }
    return term == CLOSED ? 0 : Math.max(0, term.atNanos - nowNanos);
  }

  /**
   * Replaces the deadline; false if the handle is already closed or due.
   *
   * @param release runs on the timer at the deadline, unless the handle is closed first
   */
  boolean set(long delayNanos, EngineContext context, Runnable release) {
    Term next = new Term(context.time().nanos() + delayNanos);
    Term before;
    do {
      before = term;
      if (remainingNanos(before, context.time().nanos()) == 0) {
        return false;
      }
    } while (!TERM.compareAndSet(this, before, next));
    if (before != null) {
      before.cancel();
    }
    next.timer =
        context
            .scheduler()
            .schedule(
                () -> {
                  if (TERM.compareAndSet(this, next, CLOSED)) {
                    release.run();
                  }
                },
                delayNanos);
    if (term != next) {
      // Replaced or closed before the timer was published.
      next.cancel();
    }
    return true;
  }
}
