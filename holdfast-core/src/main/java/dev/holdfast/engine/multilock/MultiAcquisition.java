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
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * One non-blocking attempt to acquire all locks of a multi-lock (its <i>members</i>), or none.
 * Members are acquired in {@link MemberOrder}, which prevents deadlock. Minimum hold times and
 * lease times are set once all are held. A timeout, failure or cancellation rolls back; a lost
 * member rolls back and restarts.
 *
 * <p>Members of different clients have no global order, so each one after the first is awaited only
 * briefly. On timeout the attempt rolls back, pauses, and restarts with the busy member.
 *
 * <p>Each step sends one request, and the next step starts when that request completes; only
 * cancellation is concurrent. Mutable fields are guarded by the mutex, which is never held while
 * calling out.
 */
final class MultiAcquisition {

  /** A member, its acquisition parameters, and the lease time to set once all are held. */
  record MemberRequest(EngineLock member, AcquireSpec spec, Optional<Duration> leaseTime) {}

  /**
   * The result of an attempt.
   *
   * @param leases the leases of all members, in order; empty unless all were granted
   * @param failedMember the member that was not granted; null if all were
   * @param failure the cause, if that member failed; null if it was busy
   */
  record Result(
      List<EngineLease> leases,
      @Nullable MemberRequest failedMember,
      @Nullable HoldfastException failure) {}

  private enum Status {
    /** A request or step is in progress. */
    ACQUIRING,
    /** Nothing is held; a timer will restart the attempt. */
    PAUSING,
    /** All members were granted. */
    ACQUIRED,
    /** The attempt timed out, failed or was cancelled. */
    ENDED
  }

  private final List<MemberRequest> requests;
  private final boolean hasGlobalOrder;
  private final Rollback rollback = new Rollback();
  private final Runnable resume = this::resume;
  // Completed on an engine thread, so no application code may depend on it directly.
  private final CompletableFuture<Result> ended = new CompletableFuture<>();

  // Completed once the attempt has ended and its grants are released locally.
  private final CompletableFuture<Boolean> rolledBack = new CompletableFuture<>();

  // The thread that raises it from zero runs steps until it is zero again.
  private final AtomicInteger dueSteps = new AtomicInteger();

  private final ReentrantLock mutex = new ReentrantLock();
  // All guarded by mutex.
  private Status status = Status.ACQUIRING;
  private boolean cancelled;
  // The grants so far, starting with the member at startIndex.
  private final List<PendingAcquisition> acquired = new ArrayList<>();
  private int startIndex;
  private int pauseCount;
  // The index in the acquired list of the next grant whose minimum hold time may have to be stored.
  private int minimumHoldsStored;
  // Whether to request the next member individually, because a batch request failed to get it.
  private boolean requestNextAlone;
  // Cancels the request in progress; null between requests.
  private @Nullable Runnable withdrawAction;
  private @Nullable Timer pauseTimer;

  MultiAcquisition(List<MemberRequest> requests) {
    this.requests = List.copyOf(requests);
    this.hasGlobalOrder =
        requests.stream().map(request -> request.member().client()).distinct().count() == 1;
  }

  /**
   * Starts the attempt. Completes with the result, or with a {@link CancellationException} if it is
   * cancelled.
   */
  CompletableFuture<Result> start() {
    advance();
    return ended;
  }

  /** Cancels the attempt and releases anything it has acquired. */
  void requestCancel() {
    Runnable withdraw;
    Status previousStatus;
    mutex.lock();
    try {
      cancelled = true;
      withdraw = withdrawAction;
      previousStatus = status;
      status = previousStatus == Status.ACQUIRING ? previousStatus : Status.ENDED;
    } finally {
      mutex.unlock();
    }
    switch (previousStatus) {
      case ACQUIRING -> {
        // Between requests, the running step notices the cancellation.
        if (withdraw != null) {
          withdraw.run();
        }
      }
      case PAUSING, ACQUIRED -> finishCancelled();
      case ENDED -> {}
    }
  }

  /**
   * Completes after {@link #requestCancel} once nothing is held. It does not wait for the store.
   */
  CompletableFuture<?> rolledBack() {
    return rolledBack;
  }

  // ---- steps -------------------------------------------------------------------------------

  /** Takes the next step. A loop, because requests that complete at once would nest the steps. */
  private void advance() {
    if (dueSteps.getAndIncrement() == 0) {
      do {
        step();
      } while (dueSteps.decrementAndGet() > 0);
    }
  }

  private void step() {
    Runnable next;
    mutex.lock();
    try {
      if (cancelled) {
        next = this::finishCancelled;
      } else if (acquired.size() < requests.size()) {
        next = prepareNextRequest();
      } else {
        while (minimumHoldsStored < acquired.size()
            && acquired.get(minimumHoldsStored).lease().spec().options().atLeast().isZero()) {
          minimumHoldsStored++;
        }
        boolean storesHold = minimumHoldsStored < acquired.size();
        MemberRequest lost =
            storesHold
                ? findLostMember(minimumHoldsStored, minimumHoldsStored + 1)
                : findLostMember(0, acquired.size());
        if (lost != null) {
          next = () -> restart(lost);
        } else if (storesHold) {
          int index = minimumHoldsStored++;
          MemberRequest member = requests.get((startIndex + index) % requests.size());
          CompletableFuture<Optional<HoldfastException>> result = new CompletableFuture<>();
          withdrawAction = () -> result.complete(Optional.empty());
          EngineLease lease = acquired.get(index).lease();
          next = () -> storeMinimumHold(member, lease, result);
        } else {
          status = Status.ACQUIRED;
          List<PendingAcquisition> all = List.copyOf(acquired);
          next = () -> succeed(all);
        }
      }
    } finally {
      mutex.unlock();
    }
    next.run();
  }

  /** Called under the mutex. The returned action must run outside it. */
  private Runnable prepareNextRequest() {
    List<MemberRequest> remaining = new ArrayList<>();
    int end = Math.min(requests.size(), acquired.size() + BatchAcquisition.SIZE_MAX);
    for (int i = acquired.size(); i < end; i++) {
      remaining.add(requests.get((startIndex + i) % requests.size()));
    }
    MemberRequest next = remaining.get(0);
    List<MemberRequest> batch =
        requestNextAlone ? List.of(next) : BatchAcquisition.batchablePrefix(remaining);
    requestNextAlone = false;
    if (batch.size() > 1) {
      BatchAcquisition attempt = new BatchAcquisition(batch, next.spec().mayWait(), rollback);
      withdrawAction = attempt::withdraw;
      return () -> submit(next, attempt);
    }
    EngineLock member = next.member();
    AcquireSpec spec =
        hasGlobalOrder || acquired.isEmpty() ? next.spec() : DeadlockBackoff.withShortWait(next);
    PendingAcquisition attempt = new PendingAcquisition(member.client(), member.resource(), spec);
    withdrawAction = attempt::withdraw;
    return () -> submit(next, attempt);
  }

  private void storeMinimumHold(
      MemberRequest request,
      EngineLease lease,
      CompletableFuture<Optional<HoldfastException>> result) {
    Futures.forward(() -> request.member().client().minimumHoldWriter().write(lease), result);
    var _ =
        result.thenAccept(failure ->
            failure.ifPresentOrElse(cause -> finishUnsuccessful(request, cause), this::advance));
  }

  private void restart(MemberRequest lost) {
    rollBack();
    continueIfTimeLeft(lost, this::advance);
  }

  /** A member in this range of the grants that has been lost since; null if there is none. */
  private @Nullable MemberRequest findLostMember(int from, int to) {
    for (int i = from; i < to; i++) {
      MemberRequest request = requests.get((startIndex + i) % requests.size());
      long nowNanos = request.member().client().nanos();
      if (acquired.get(i).lease().remainingNanos(nowNanos) == 0) {
        return request;
      }
    }
    return null;
  }

  /** Runs {@code next} after a rollback, unless the wait has timed out. */
  private void continueIfTimeLeft(MemberRequest failedMember, Runnable next) {
    if (DeadlockBackoff.hasTimeLeft(failedMember)) {
      next.run();
    } else {
      finishUnsuccessful(failedMember, null);
    }
  }

  private void submit(MemberRequest next, PendingAcquisition attempt) {
    try {
      var _ = attempt.start().thenAccept(waiter -> onAttemptEnded(next, attempt, waiter));
    } catch (HoldfastException closed) {
      finishUnsuccessful(next, closed);
      return;
    }
    if (isCancelled()) {
      // A cancellation that arrived before start() had no request to withdraw, so withdraw it now.
      attempt.withdraw();
    }
  }

  private void submit(MemberRequest next, BatchAcquisition attempt) {
    try {
      var _ = attempt.start().thenAccept(this::onAttemptEnded);
    } catch (HoldfastException closed) {
      finishUnsuccessful(next, closed);
      return;
    }
    if (isCancelled()) {
      attempt.withdraw();
    }
  }

  private void onAttemptEnded(MemberRequest member, PendingAcquisition attempt, Waiter waiter) {
    addGrants(waiter.state() == Waiter.State.GRANTED ? List.of(attempt) : List.of(), false);
    if (waiter.state() == Waiter.State.GRANTED) {
      advance();
      return;
    }
    attempt.report();
    if (waiter.state() == Waiter.State.WITHDRAWN) {
      finishCancelled();
    } else if (hasGlobalOrder || waiter.state() == Waiter.State.FAILED) {
      finishUnsuccessful(member, waiter.failure());
    } else {
      rollBack();
      continueIfTimeLeft(member, () -> pause(member));
    }
  }

  private void onAttemptEnded(BatchAcquisition.Result batchResult) {
    MemberRequest failedMember = batchResult.failedMember();
    addGrants(batchResult.granted(), failedMember != null);
    if (failedMember == null || failedMember.spec().mayWait() || isCancelled()) {
      advance();
    } else {
      finishUnsuccessful(failedMember, batchResult.failure());
    }
  }

  private void addGrants(List<PendingAcquisition> granted, boolean batchIncomplete) {
    granted.forEach(request -> request.lease().setAwaitingOtherLocks(true));
    mutex.lock();
    try {
      withdrawAction = null;
      requestNextAlone = batchIncomplete;
      acquired.addAll(granted);
    } finally {
      mutex.unlock();
    }
  }

  private boolean isCancelled() {
    mutex.lock();
    try {
      return cancelled;
    } finally {
      mutex.unlock();
    }
  }

  // ---- pauses ------------------------------------------------------------------------------

  private void pause(MemberRequest busy) {
    LeaseServices client = busy.member().client();
    client.closingTasks().add(resume);
    boolean wasCancelled;
    mutex.lock();
    try {
      wasCancelled = cancelled;
      startIndex = requests.indexOf(busy);
      if (!wasCancelled) {
        status = Status.PAUSING;
        long nanos = DeadlockBackoff.pauseNanos(busy, pauseCount++);
        pauseTimer = client.context().waitTimer().schedule(resume, nanos);
      }
    } finally {
      mutex.unlock();
    }
    if (wasCancelled) {
      finishCancelled();
    } else if (client.closed()) {
      // The client closed meanwhile: its timer has stopped, and the closing task may have run
      // before the pause began.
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
      advance();
    }
  }

  private void endPause() {
    Timer running;
    LeaseServices client;
    mutex.lock();
    try {
      running = pauseTimer;
      pauseTimer = null;
      client = requests.get(startIndex).member().client();
    } finally {
      mutex.unlock();
    }
    client.closingTasks().remove(resume);
    if (running != null) {
      running.cancel();
    }
  }

  // ---- completion -----------------------------------------------------------------------------

  private void succeed(List<PendingAcquisition> all) {
    List<EngineLease> leases = new ArrayList<>();
    for (int i = 0; i < requests.size(); i++) {
      Optional<Duration> leaseTime = requests.get(i).leaseTime();
      EngineLease lease = all.get(Math.floorMod(i - startIndex, requests.size())).lease();
      leaseTime.ifPresent(time -> lease.queue().startLeaseTime(lease, time));
      lease.setAwaitingOtherLocks(false);
      leases.add(lease);
    }
    all.forEach(PendingAcquisition::report);
    ended.complete(new Result(leases, null, null));
  }

  private void finishUnsuccessful(MemberRequest failedMember, @Nullable HoldfastException failure) {
    markEnded();
    rollBack();
    rolledBack.complete(true);
    var _ =
        rollback
            .whenConfirmed(
                failure == null ? LeaseRelease.TIMEOUT_NANOS : Rollback.WITHDRAWAL_TIMEOUT_NANOS)
            .thenApply(unconfirmed ->
                new Result(
                    List.of(), failedMember, failure == null ? unconfirmed.orElse(null) : failure))
            .thenAccept(ended::complete);
  }

  private void finishCancelled() {
    markEnded();
    endPause();
    rollBack();
    rolledBack.complete(true);
    ended.completeExceptionally(
        new CancellationException("The multi-lock acquisition was cancelled"));
  }

  private void markEnded() {
    mutex.lock();
    try {
      status = Status.ENDED;
    } finally {
      mutex.unlock();
    }
  }

  /** Releases the grants in reverse order, without awaiting confirmation. */
  private void rollBack() {
    List<PendingAcquisition> grants;
    mutex.lock();
    try {
      grants = new ArrayList<>(acquired);
      acquired.clear();
      minimumHoldsStored = 0;
    } finally {
      mutex.unlock();
    }
    Collections.reverse(grants);
    grants.forEach(rollback::add);
  }
}
