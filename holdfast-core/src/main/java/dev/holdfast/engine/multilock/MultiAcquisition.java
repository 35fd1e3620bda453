package dev.holdfast.engine.multilock;

import dev.holdfast.HoldfastException;
import dev.holdfast.engine.lease.LeaseRelease;
import dev.holdfast.engine.lease.LeaseServices;
import dev.holdfast.engine.lease.PendingAcquisition;
import dev.holdfast.engine.lease.Rollback;
import dev.holdfast.engine.lock.EngineLock;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.Waiter;
import dev.holdfast.spi.Scheduler.Timer;
import dev.holdfast.store.support.Futures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * One non-blocking attempt to acquire several locks, all or none. Members are acquired in {@link
 * MemberOrder}, which prevents deadlock. Minimum hold times and lease times are set once all are
 * held. A timeout, failure or cancellation rolls back; a lost member rolls back and restarts.
 *
 * <p>Members of different clients have no global order, so each one after the first is awaited only
 * briefly. On timeout the attempt rolls back, pauses, and restarts with the busy member.
 *
 * <p>Steps run one after the other; only cancellation is concurrent. Mutable fields are guarded by
 * the mutex, which is never held while calling out.
 */
final class MultiAcquisition {

  /** A member, its acquisition, and the lease time to set once all are held. */
  record Wanted(EngineLock member, AcquireSpec spec, Optional<Duration> leaseTime) {}

  /**
   * How an attempt ended.
   *
   * @param leases those of all members in order; empty unless all were granted
   * @param stoppedAt the member that was not granted; null if all were
   * @param failure why, if it failed; null if somebody else held it
   */
  record End(
      List<EngineLease> leases, @Nullable Wanted stoppedAt, @Nullable HoldfastException failure) {}

  private enum Status {
    /** A request or step is in progress. */
    ACQUIRING,
    /** Nothing is held; a timer begins again. */
    PAUSING,
    /** All were granted. */
    TAKEN,
    /** It has ended otherwise. */
    OVER
  }

  private final List<Wanted> wanted;
  private final boolean ordered;
  private final Rollback rollback = new Rollback();
  private final Runnable resume = this::resume;
  // Completed on an engine thread, so no application code may depend on it directly.
  private final CompletableFuture<End> ended = new CompletableFuture<>();

  // Completed once the attempt is over and its grants are released locally.
  private final CompletableFuture<Boolean> rolledBack = new CompletableFuture<>();

  private final ReentrantLock mutex = new ReentrantLock();
  // All guarded by mutex.
  private Status status = Status.ACQUIRING;
  private boolean givenUp;
  // The grants so far, starting with the member at index first.
  private final List<PendingAcquisition> taken = new ArrayList<>();
  private int first;
  private int rounds;
  // How many of those taken need no further call for their minimum hold time.
  private int stored;
  // Whether the next member is requested on its own, because a batch stopped at it.
  private boolean alone;
  // Cancels the request in progress; null between requests.
  private @Nullable Runnable withdrawal;
  private @Nullable Timer pause;

  MultiAcquisition(List<Wanted> wanted) {
    this.wanted = List.copyOf(wanted);
    this.ordered = wanted.stream().map(one -> one.member().client()).distinct().count() == 1;
  }

  /** Begins. Completes with the end, or with a {@link CancellationException} if given up. */
  CompletableFuture<End> start() {
    step();
    return ended;
  }

  /** Cancels the attempt and releases anything it has acquired. */
  void giveUp() {
    Runnable attempt;
    Status found;
    mutex.lock();
    try {
      givenUp = true;
      attempt = withdrawal;
      found = status;
      status = found == Status.ACQUIRING ? found : Status.OVER;
    } finally {
      mutex.unlock();
    }
    switch (found) {
      case ACQUIRING -> {
        // Between requests, the running step notices the cancellation.
        if (attempt != null) {
          attempt.run();
        }
      }
      case PAUSING, TAKEN -> cancel();
      case OVER -> {}
    }
  }

  /** Completes after {@link #giveUp} once nothing is held. It does not wait for the store. */
  CompletableFuture<?> rolledBack() {
    return rolledBack;
  }

  // ---- steps -------------------------------------------------------------------------------

  private void step() {
    Runnable next;
    mutex.lock();
    try {
      if (givenUp) {
        next = this::cancel;
      } else if (taken.size() < wanted.size()) {
        next = prepare();
      } else {
        while (stored < taken.size()
            && taken.get(stored).lease().spec().options().atLeast().isZero()) {
          stored++;
        }
        Wanted lost = lost();
        List<PendingAcquisition> all = List.copyOf(taken);
        if (lost != null) {
          next = () -> beginAgain(lost);
        } else if (stored < all.size()) {
          int index = stored++;
          Wanted member = wanted.get((first + index) % wanted.size());
          CompletableFuture<Optional<HoldfastException>> result = new CompletableFuture<>();
          withdrawal = () -> result.complete(Optional.empty());
          next = () -> storeMinimum(member, all.get(index).lease(), result);
        } else {
          status = Status.TAKEN;
          next = () -> succeed(all);
        }
      }
    } finally {
      mutex.unlock();
    }
    next.run();
  }

  /** Called under the mutex; what it returns is run without it. */
  private Runnable prepare() {
    List<Wanted> others = new ArrayList<>();
    for (int i = taken.size(); i < wanted.size(); i++) {
      others.add(wanted.get((first + i) % wanted.size()));
    }
    Wanted next = others.get(0);
    List<Wanted> run = alone ? List.of(next) : BatchAcquisition.run(others);
    alone = false;
    if (run.size() > 1) {
      BatchAcquisition attempt = new BatchAcquisition(run, next.spec().mayWait(), rollback);
      withdrawal = attempt::withdraw;
      return () -> submit(next, attempt);
    }
    EngineLock member = next.member();
    AcquireSpec spec = ordered || taken.isEmpty() ? next.spec() : DeadlockBackoff.slice(next);
    PendingAcquisition attempt = new PendingAcquisition(member.client(), member.resource(), spec);
    withdrawal = attempt::withdraw;
    return () -> submit(next, attempt);
  }

  private void storeMinimum(
      Wanted one, EngineLease lease, CompletableFuture<Optional<HoldfastException>> result) {
    Futures.pass(() -> one.member().client().minimumHolds().store(lease), result);
    var unused =
        result.thenAccept(failure -> failure.ifPresentOrElse(why -> end(one, why), this::step));
  }

  private void beginAgain(Wanted lost) {
    rollBack();
    proceed(lost, this::step);
  }

  /** A member that was taken and lost while others were waited for; null if there is none. */
  private @Nullable Wanted lost() {
    for (int i = 0; i < taken.size(); i++) {
      Wanted one = wanted.get((first + i) % wanted.size());
      long nowNanos = one.member().client().nanos();
      if (taken.get(i).lease().remainingNanos(nowNanos) == 0) {
        return one;
      }
    }
    return null;
  }

  /** Continues after a failed round, unless the wait has timed out. */
  private void proceed(Wanted stoppedAt, Runnable next) {
    if (DeadlockBackoff.inTime(stoppedAt)) {
      next.run();
    } else {
      end(stoppedAt, null);
    }
  }

  private void submit(Wanted next, PendingAcquisition attempt) {
    try {
      var unused = attempt.start().thenAccept(waiter -> answered(next, attempt, waiter));
    } catch (HoldfastException closed) {
      end(next, closed);
      return;
    }
    if (isGivenUp()) {
      // Cancelled before the request could be withdrawn.
      attempt.withdraw();
    }
  }

  private void submit(Wanted next, BatchAcquisition attempt) {
    try {
      var unused = attempt.start().thenAccept(this::answered);
    } catch (HoldfastException closed) {
      end(next, closed);
      return;
    }
    if (isGivenUp()) {
      attempt.withdraw();
    }
  }

  private void answered(Wanted member, PendingAcquisition attempt, Waiter waiter) {
    take(waiter.state() == Waiter.State.GIVEN ? List.of(attempt) : List.of(), false);
    if (waiter.state() == Waiter.State.GIVEN) {
      step();
      return;
    }
    attempt.report();
    if (waiter.state() == Waiter.State.WITHDRAWN) {
      cancel();
    } else if (ordered || waiter.state() == Waiter.State.FAILED) {
      end(member, waiter.failure());
    } else {
      rollBack();
      proceed(member, () -> pause(member));
    }
  }

  private void answered(BatchAcquisition.End round) {
    Wanted stoppedAt = round.stoppedAt();
    take(round.granted(), stoppedAt != null);
    if (stoppedAt == null || stoppedAt.spec().mayWait() || isGivenUp()) {
      step();
    } else {
      end(stoppedAt, round.failure());
    }
  }

  private void take(List<PendingAcquisition> granted, boolean stopped) {
    granted.forEach(one -> one.lease().setPartial(true));
    mutex.lock();
    try {
      withdrawal = null;
      alone = stopped;
      taken.addAll(granted);
    } finally {
      mutex.unlock();
    }
  }

  private boolean isGivenUp() {
    mutex.lock();
    try {
      return givenUp;
    } finally {
      mutex.unlock();
    }
  }

  // ---- pauses ------------------------------------------------------------------------------

  private void pause(Wanted busy) {
    LeaseServices client = busy.member().client();
    client.closingTasks().add(resume);
    boolean unwanted;
    mutex.lock();
    try {
      unwanted = givenUp;
      first = wanted.indexOf(busy);
      if (!unwanted) {
        status = Status.PAUSING;
        long nanos = DeadlockBackoff.pauseNanos(busy, rounds++);
        pause = client.context().waitTimer().schedule(resume, nanos);
      }
    } finally {
      mutex.unlock();
    }
    if (unwanted) {
      cancel();
    } else if (client.closed()) {
      // The timer has stopped, and the closing task may have run too early.
      resume();
    }
  }

  private void resume() {
    boolean pausing;
    mutex.lock();
    try {
      pausing = status == Status.PAUSING;
      if (pausing) {
        status = Status.ACQUIRING;
      }
    } finally {
      mutex.unlock();
    }
    if (pausing) {
      endPause();
      step();
    }
  }

  private void endPause() {
    Timer running;
    LeaseServices client;
    mutex.lock();
    try {
      running = pause;
      pause = null;
      client = wanted.get(first).member().client();
    } finally {
      mutex.unlock();
    }
    client.closingTasks().remove(resume);
    if (running != null) {
      running.cancel();
    }
  }

  // ---- ends --------------------------------------------------------------------------------

  private void succeed(List<PendingAcquisition> all) {
    List<EngineLease> leases = new ArrayList<>();
    for (int i = 0; i < wanted.size(); i++) {
      Optional<Duration> leaseTime = wanted.get(i).leaseTime();
      EngineLease lease = all.get(Math.floorMod(i - first, wanted.size())).lease();
      leaseTime.ifPresent(bound -> lease.queue().bound(lease, bound));
      lease.setPartial(false);
      leases.add(lease);
    }
    all.forEach(PendingAcquisition::report);
    ended.complete(new End(leases, null, null));
  }

  private void end(Wanted stoppedAt, @Nullable HoldfastException failure) {
    over();
    rollBack();
    rolledBack.complete(true);
    var unused =
        rollback
            .confirmed(failure == null ? LeaseRelease.LIMIT_NANOS : Rollback.WITHDRAWAL_NANOS)
            .thenApply(
                unconfirmed ->
                    new End(
                        List.of(), stoppedAt, failure == null ? unconfirmed.orElse(null) : failure))
            .thenAccept(ended::complete);
  }

  private void cancel() {
    over();
    endPause();
    rollBack();
    rolledBack.complete(true);
    ended.completeExceptionally(
        new CancellationException("The multi-lock acquisition was cancelled"));
  }

  private void over() {
    mutex.lock();
    try {
      status = Status.OVER;
    } finally {
      mutex.unlock();
    }
  }

  /** Releases the grants in reverse order, without awaiting confirmation. */
  private void rollBack() {
    List<PendingAcquisition> unwanted;
    mutex.lock();
    try {
      unwanted = new ArrayList<>(taken);
      taken.clear();
      stored = 0;
    } finally {
      mutex.unlock();
    }
    Collections.reverse(unwanted);
    unwanted.forEach(rollback::add);
  }
}
