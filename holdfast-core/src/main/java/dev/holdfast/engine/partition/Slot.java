package dev.holdfast.engine.partition;

import dev.holdfast.HoldfastException;
import dev.holdfast.engine.lease.LeaseHandle;
import dev.holdfast.engine.time.TimerSlot;
import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.Request;
import dev.holdfast.store.codec.MemberNote;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one partition's worker running while this member wants the partition. Confined to the loop,
 * except for the volatile fields, which any thread reads.
 *
 * <pre>
 * IDLE      --wanted-->                          ACQUIRING
 * ACQUIRING --granted-->                         RUNNING
 * RUNNING   --worker returned, lock released-->  BACKOFF if wanted, else IDLE
 * ACQUIRING --failed-->                          BACKOFF
 * BACKOFF   --timer-->                           ACQUIRING
 * </pre>
 *
 * <p>A slot that is no longer wanted becomes idle at once, unless its worker is running.
 */
final class Slot {

  /** Called on the loop. */
  interface Listener {
    void onRunEnded(boolean failed);
  }

  private final MemberContext context;
  private final int index;
  private final Listener listener;
  // Ends the backoff, or limits the time of a stopping worker.
  private final TimerSlot timer;

  // The entry that admits this member; null while the partition is not wanted.
  private @Nullable LeaseHandle memberEntry;
  private @Nullable LockRequest request;
  // Both count since the partition became wanted.
  private Streak restarts = Streak.NONE;
  private Streak failures = Streak.NONE;
  private volatile @Nullable WorkerRun run;
  // Outlasts the ownership, or a member that has given up its share would look healthy.
  private volatile Streak reportedFailures = Streak.NONE;
  private volatile boolean overdue;

  Slot(MemberContext context, int index, Listener listener) {
    this.context = context;
    this.index = index;
    this.listener = listener;
    this.timer = context.newTimer();
  }

  int index() {
    return index;
  }

  boolean isWanted() {
    return memberEntry != null;
  }

  /** The worker that has not ended yet, if any. */
  @Nullable WorkerRun run() {
    return run;
  }

  boolean isOwned() {
    WorkerRun current = run;
    return current != null && current.lease().isHeld();
  }

  boolean isFailing(long nowNanos) {
    return overdue || reportedFailures.isRecent(nowNanos);
  }

  boolean keepsFailing(long nowNanos) {
    return failures.isPersistent(nowNanos);
  }

  void take(LeaseHandle admittedBy) {
    if (memberEntry == null) {
      memberEntry = admittedBy;
      acquire();
    }
  }

  void giveUp() {
    memberEntry = null;
    restarts = Streak.NONE;
    failures = Streak.NONE;
    if (request != null) {
      var _ = request.cancel();
      request = null;
    }
    if (run != null) {
      run.stop();
    }
  }

  private void acquire() {
    LeaseHandle admittedBy = memberEntry;
    if (admittedBy == null || request != null || run != null) {
      return;
    }
    // The request names the thread, which can be started only once it has a lease.
    Thread thread = newThread(this::work);
    request =
        new LockRequest(
            context,
            MemberNote.partitionLock(context.group(), index),
            Request.ALL,
            context.note().ownerNote(),
            Waits.MAX.toNanos(),
            thread);
    request.start(
        lease -> start(new WorkerRun(context, index, lease, admittedBy, thread)),
        this::onAcquireFailed);
  }

  private Thread newThread(Runnable task) {
    String name = "holdfast-partition-" + MemberNote.partitionLock(context.group(), index);
    Thread thread = new Thread(null, task, name, 0, /* inheritThreadLocals= */ false);
    thread.setDaemon(true);
    thread.setContextClassLoader(context.classLoader());
    return context.threads().add(thread);
  }

  private void onAcquireFailed(@Nullable HoldfastException failure) {
    request = null;
    if (failure != null && !restarts.isRecent(context.nanos())) {
      String text = "cannot acquire partition %d, and keeps trying: %s";
      context.warn(text.formatted(index, failure.getMessage()), null);
    }
    backOff();
  }

  private void start(WorkerRun started) {
    request = null;
    run = started;
    var _ = started.stopRequested().thenRunAsync(() -> limitStop(started), context.loop());
    try {
      started.thread().start();
    } catch (OutOfMemoryError noThread) {
      end(started, noThread);
    }
  }

  /** Runs on the worker's thread, if it has one. */
  private void end(WorkerRun ended, @Nullable Throwable failure) {
    if (failure != null) {
      context.warnOfFailure("the worker of partition " + index + " has failed", failure);
    }
    var _ = ended.release().thenRunAsync(() -> onEnded(failure != null), context.loop());
  }

  private void work() {
    WorkerRun started = Objects.requireNonNull(run);
    end(started, started.work());
  }

  private void limitStop(WorkerRun stopping) {
    if (run == stopping) {
      timer.schedule(() -> interrupt(stopping), context.stopTimeout().toNanos());
    }
  }

  private void interrupt(WorkerRun stopping) {
    if (stopping.hasReturned()) {
      return;
    }
    overdue = true;
    Exception place = new Exception("The worker is here");
    place.setStackTrace(stopping.thread().getStackTrace());
    context.warn(
        ("the worker of partition %d has not stopped within %s, and is interrupted. It must return"
                + " when isActive() is false. Holdfast does not release its lock before then")
            .formatted(index, DurationText.of(context.stopTimeout())),
        place);
    stopping.interrupt();
    limitStop(stopping);
  }

  private void onEnded(boolean failed) {
    run = null;
    overdue = false;
    if (failed) {
      reportedFailures = reportedFailures.plusFailure(context.nanos());
    }
    if (isWanted()) {
      failures = failed ? failures.plusFailure(context.nanos()) : failures;
      backOff();
    }
    listener.onRunEnded(failed);
  }

  private void backOff() {
    restarts = restarts.plusFailure(context.nanos());
    timer.schedule(this::acquire, restarts.backoffNanos(context.note().id() + index));
  }
}
