package dev.holdfast.engine.multilock;

import dev.holdfast.DistributedLock;
import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.LockView;
import dev.holdfast.ReentrantWaitException;
import dev.holdfast.engine.lease.AcquireFailures;
import dev.holdfast.engine.lease.LeaseHandle;
import dev.holdfast.engine.lease.LeaseServices;
import dev.holdfast.engine.lease.Rollback;
import dev.holdfast.engine.lease.UncloseableLease;
import dev.holdfast.engine.lock.AbstractLock;
import dev.holdfast.engine.lock.EngineLock;
import dev.holdfast.engine.multilock.MultiAcquisition.MemberRequest;
import dev.holdfast.engine.multilock.MultiAcquisition.Result;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.LeaseExtension;
import dev.holdfast.engine.queue.LockOptions;
import dev.holdfast.engine.queue.RetryLoops;
import dev.holdfast.engine.request.FailureDetails;
import dev.holdfast.engine.session.CallbackFutures;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.store.support.Blocking;
import dev.holdfast.store.support.MemberNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.UnaryOperator;

/**
 * Several locks, its <i>members</i>, that are acquired and released as one. Immutable: ownership is
 * recorded in the members.
 */
public final class MultiLock extends AbstractLock {

  private final List<EngineLock> members;
  private final MultiOwnership ownership;

  private MultiLock(LeaseServices client, List<EngineLock> members) {
    super(client);
    this.members = members;
    this.ownership = new MultiOwnership(members);
  }

  public static MultiLock of(LeaseServices client, Collection<? extends DistributedLock> locks) {
    return new MultiLock(client, MemberOrder.of(locks));
  }

  List<EngineLock> members() {
    return members;
  }

  @Override
  public List<DistributedLock> memberLocks() {
    return List.copyOf(members);
  }

  @Override
  public String name() {
    return MemberNames.join(members.stream().map(EngineLock::name).toList());
  }

  @Override
  public DistributedLock fair() {
    return with(DistributedLock::fair);
  }

  @Override
  public DistributedLock leaseTime(Duration leaseTime) {
    return with(member -> member.leaseTime(leaseTime));
  }

  @Override
  public DistributedLock note(String note) {
    return with(member -> member.note(note));
  }

  @Override
  public DistributedLock atLeast(Duration minimum) {
    return with(member -> member.atLeast(minimum));
  }

  @Override
  public DistributedLock cached(Duration time) {
    throw new UnsupportedOperationException("The multi-lock '" + name() + "' cannot be cached");
  }

  private DistributedLock with(UnaryOperator<DistributedLock> option) {
    return of(client, members.stream().map(option).toList());
  }

  // ---- thread-owned locking -------------------------------------------------------------------

  @Override
  protected boolean lockForThread(
      long waitNanos, Optional<Duration> leaseTime, boolean interruptible)
      throws InterruptedException {
    if (interruptible && Thread.interrupted()) {
      throw new InterruptedException("Interrupted before acquiring " + name());
    }
    ownership.beforeLock();
    long deadlineNanos = client.nanos() + waitNanos;
    List<EngineLock> reentered = new ArrayList<>();
    List<MemberRequest> acquired = List.of();
    boolean threadOwned = false;
    try {
      List<MemberRequest> requests = new ArrayList<>();
      for (EngineLock member : members) {
        MemberRequest next = memberRequest(member, waitNanos, leaseTime, true);
        switch (member.ownership().tryReenter(next.spec())) {
          case REENTERED -> reentered.add(member);
          case NEEDS_LEASE -> requests.add(next);
          case REFUSED -> {
            return false;
          }
        }
      }
      if (!requests.isEmpty() && !isAcquired(await(requests, interruptible))) {
        return false;
      }
      acquired = requests;
      threadOwned =
          leaseTime.isEmpty()
              ? reentered.stream().noneMatch(MultiLock::hasLostHold)
              : extend(reentered, leaseTime.get());
    } finally {
      if (threadOwned) {
        ownership.onLocked();
      } else {
        for (MemberRequest request : acquired) {
          request.member().ownership().discardMinimumHold();
          request.member().ownership().undoReentry();
        }
        reentered.forEach(member -> member.ownership().undoReentry());
        // Another thread may have rolled back a lost member and requested an interrupt of this
        // thread. Receive that interrupt now, so that it cannot arrive after this call.
        members.forEach(member -> member.client().context().callbacks().interrupts().flush());
      }
    }
    // If a reentered member has ended meanwhile, the next attempt reports that or acquires it.
    long leftNanos =
        waitNanos >= Waits.NANOS_MAX
            ? waitNanos
            : Math.max(NO_WAIT, deadlineNanos - client.nanos());
    return threadOwned || lockForThread(leftNanos, leaseTime, interruptible);
  }

  @Override
  protected void checkEndlessWait() {
    members.forEach(member -> member.ownership().checkEndlessWait());
  }

  /** Extends the lease times concurrently; false if a lease has ended. */
  private static boolean extend(List<EngineLock> reentered, Duration leaseTime) {
    List<Optional<LeaseExtension>> extensions =
        reentered.stream().map(member -> member.ownership().beginExtension(leaseTime)).toList();
    return extensions.stream().allMatch(it -> it.isPresent() && it.get().await());
  }

  private static boolean hasLostHold(EngineLock member) {
    return member.ownership().lease().map(LeaseHandle::hasEnded).orElse(true);
  }

  private boolean isAcquired(Result result) {
    throwFailure(result);
    return result.failedMember() == null;
  }

  /** Unlocks every member, even if some fail. Unlocks none if a member was never locked. */
  @Override
  public void unlock() {
    ownership.unlock();
  }

  @Override
  public boolean forceUnlock() {
    List<Boolean> ended = new ArrayList<>();
    MultiRelease.awaitAll(
        members.stream().<Runnable>map(member -> () -> ended.add(member.forceUnlock())).toList());
    return ended.contains(true);
  }

  @Override
  public boolean isHeldByCurrentThread() {
    return ownership.observeHeld();
  }

  @Override
  public int getHoldCount() {
    return members.stream().mapToInt(EngineLock::getHoldCount).min().orElse(0);
  }

  @Override
  public Optional<Lease> currentLease() {
    List<LeaseHandle> leases =
        members.stream().flatMap(member -> member.ownership().lease().stream()).toList();
    return leases.size() == members.size()
        ? Optional.of(UncloseableLease.ofThread(new MultiLease(name(), leases)))
        : Optional.empty();
  }

  // ---- lease handles --------------------------------------------------------------------------

  @Override
  public Lease acquire(Duration wait) throws InterruptedException {
    Result result = acquireHandle(Waits.checkedNanos(wait));
    MemberRequest busy = result.failedMember();
    if (busy != null) {
      EngineLock member = busy.member();
      throw notAcquired(busy, FailureDetails.head(member.client(), member.resource()));
    }
    return toLease(result);
  }

  @Override
  public Optional<Lease> tryAcquire(Duration wait) throws InterruptedException {
    Result result = acquireHandle(Waits.checkedNanos(wait));
    return result.failedMember() == null ? Optional.of(toLease(result)) : Optional.empty();
  }

  private Result acquireHandle(long waitNanos) throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException("Interrupted before acquiring " + name());
    }
    Result result = await(requestsForHandle(waitNanos), true);
    throwFailure(result);
    return result;
  }

  @Override
  public CompletableFuture<Lease> acquireAsync(Duration wait) {
    List<MemberRequest> requests;
    try {
      requests = requestsForHandle(Waits.checkedNanos(wait));
    } catch (ReentrantWaitException selfDeadlock) {
      return CompletableFuture.failedFuture(selfDeadlock);
    }
    MultiAcquisition acquisition = new MultiAcquisition(requests);
    return CallbackFutures.of(
        acquisition.start().thenCompose(this::toAsyncResult), client, acquisition::requestCancel);
  }

  @Override
  public void discard(Lease lease) {
    ((MultiLease) lease).discard();
  }

  private CompletableFuture<Lease> toAsyncResult(Result result) {
    MemberRequest failedMember = result.failedMember();
    if (failedMember == null) {
      return CompletableFuture.completedFuture(toLease(result));
    }
    EngineLock member = failedMember.member();
    HoldfastException failure = result.failure();
    if (failure != null) {
      return CompletableFuture.failedFuture(Failures.forCaller(failure, member.resource()));
    }
    return FailureDetails.headAsync(member.client(), member.resource())
        .thenApply(head -> {
          throw new CompletionException(notAcquired(failedMember, head));
        });
  }

  private List<MemberRequest> requestsForHandle(long waitNanos) {
    List<MemberRequest> requests = new ArrayList<>();
    for (EngineLock member : members) {
      if (waitNanos > NO_WAIT) {
        member.ownership().checkSelfDeadlock();
      }
      requests.add(memberRequest(member, waitNanos, Optional.empty(), false));
    }
    return requests;
  }

  private Lease toLease(Result result) {
    List<LeaseHandle> handles = new ArrayList<>();
    for (int i = 0; i < members.size(); i++) {
      handles.add(new LeaseHandle(members.get(i).client(), result.leases().get(i)));
    }
    return new MultiLease(name(), handles);
  }

  private LockNotAcquiredException notAcquired(MemberRequest busy, Optional<QueueHead> head) {
    EngineLock member = busy.member();
    String extraDetail =
        members.size() == 1
            ? ""
            : "; it is one of " + members.size() + " locks requested together; none was acquired";
    return AcquireFailures.failure(
        member.client(), member.resource(), busy.spec(), head, extraDetail);
  }

  // ---- queries --------------------------------------------------------------------------------

  @Override
  public boolean isLocked() {
    return members.stream().anyMatch(EngineLock::isLocked);
  }

  @Override
  public Duration remaining() {
    return members.stream()
        .map(EngineLock::remaining)
        .reduce(Duration.ZERO, (current, other) -> current.compareTo(other) > 0 ? current : other);
  }

  @Override
  public LockView inspect() {
    throw new UnsupportedOperationException(
        "A multi-lock cannot be inspected; inspect its members: " + name());
  }

  // ---- attempts ----------------------------------------------------------------------------

  private MemberRequest memberRequest(
      EngineLock member, long waitNanos, Optional<Duration> leaseTime, boolean threadOwned) {
    Optional<Duration> effectiveLeaseTime = leaseTime.or(() -> member.options().leaseTime());
    Waits.checkedMinimumHold(member.options().atLeast(), effectiveLeaseTime);
    // A lease time must not run out while other members are awaited, so it is sent with the request
    // only if the caller does not wait or there is just one member. Otherwise it is set once all
    // are held.
    Optional<Duration> initialLeaseTime =
        waitNanos > NO_WAIT && members.size() > 1 ? Optional.empty() : effectiveLeaseTime;
    LockOptions options =
        member.options().withLeaseTime(initialLeaseTime).withCacheTime(Duration.ZERO);
    if (options.note().isEmpty()) {
      options = options.withNote(noteFor(member));
    }
    return new MemberRequest(
        member, member.spec(waitNanos, options, threadOwned), effectiveLeaseTime);
  }

  /**
   * Builds a note that names the other members, so that operators can see why a member is held
   * while the multi-lock is still waiting.
   */
  private String noteFor(EngineLock member) {
    StringJoiner note = new StringJoiner(", ", "together with ", "").setEmptyValue("");
    for (EngineLock other : members) {
      if (other != member && note.add(other.name()).length() > LockOptions.NOTE_LENGTH_MAX) {
        return "together with " + (members.size() - 1) + " others";
      }
    }
    return note.toString();
  }

  private static Result await(List<MemberRequest> requests, boolean interruptible)
      throws InterruptedException {
    requests.forEach(current -> current.member().ownership().warnBeforeWait(current.spec()));
    requests.forEach(
        it -> it.member().client().retryLoops().onAttempt(it.member().name(), it.spec()));
    MemberRequest busy = null;
    List<EngineLease> leases = List.of();
    try {
      Result result = acquireAll(requests, interruptible);
      leases = result.leases();
      busy = result.failure() == null ? result.failedMember() : null;
      return result;
    } finally {
      for (int i = 0; i < requests.size(); i++) {
        MemberRequest request = requests.get(i);
        EngineLock member = request.member();
        RetryLoops loops = member.client().retryLoops();
        if (request.equals(busy)) {
          loops.onBusy(member.name(), request.spec());
          member.ownership().warnAfterTimeout(request.spec());
        } else {
          loops.onEnd(member.name(), request.spec(), leases.isEmpty() ? null : leases.get(i));
        }
      }
    }
  }

  private static Result acquireAll(List<MemberRequest> requests, boolean interruptible)
      throws InterruptedException {
    MultiAcquisition acquisition = new MultiAcquisition(requests);
    CompletableFuture<Result> completion = acquisition.start();
    boolean interrupted = false;
    try {
      while (true) {
        try {
          return Blocking.get(completion);
        } catch (InterruptedException interrupt) {
          if (interruptible) {
            acquisition.requestCancel();
            Rollback.awaitAttemptEnd(acquisition.rolledBack());
            throw interrupt;
          }
          interrupted = true;
        } catch (ExecutionException failed) {
          throw new IllegalStateException("Acquiring a multi-lock failed", failed.getCause());
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static void throwFailure(Result result) {
    HoldfastException failure = result.failure();
    MemberRequest failedMember = result.failedMember();
    if (failure != null && failedMember != null) {
      throw Failures.forCaller(failure, failedMember.member().resource());
    }
  }

  @Override
  public String toString() {
    return "DistributedLock[" + name() + " together]";
  }
}
