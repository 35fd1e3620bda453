package dev.holdfast.engine.multilock;

import dev.holdfast.DistributedLock;
import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.LockView;
import dev.holdfast.QueueHead;
import dev.holdfast.ReentrantWaitException;
import dev.holdfast.engine.lease.AcquireFailures;
import dev.holdfast.engine.lease.LeaseHandle;
import dev.holdfast.engine.lease.LeaseServices;
import dev.holdfast.engine.lease.Rollback;
import dev.holdfast.engine.lock.AbstractLock;
import dev.holdfast.engine.lock.EngineLock;
import dev.holdfast.engine.lock.LeaseView;
import dev.holdfast.engine.multilock.MultiAcquisition.End;
import dev.holdfast.engine.multilock.MultiAcquisition.Wanted;
import dev.holdfast.engine.queue.LockOptions;
import dev.holdfast.engine.request.FailureDetails;
import dev.holdfast.engine.session.CallbackFutures;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.time.Waits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** Several locks as one. Immutable: ownership is recorded in its members. */
public final class MultiLock extends AbstractLock {

  private final List<EngineLock> members;
  private final MultiOwnership ownership;

  private MultiLock(LeaseServices client, List<EngineLock> members) {
    super(client);
    this.members = members;
    this.ownership = new MultiOwnership(members);
  }

  public static MultiLock of(LeaseServices client, Collection<? extends DistributedLock> given) {
    return new MultiLock(client, MemberOrder.of(given));
  }

  List<EngineLock> members() {
    return members;
  }

  @Override
  public String name() {
    return members.stream().map(EngineLock::name).collect(Collectors.joining(", "));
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

  private DistributedLock with(UnaryOperator<DistributedLock> option) {
    return of(client, members.stream().map(option).toList());
  }

  // ---- owned by the thread -----------------------------------------------------------------

  @Override
  protected boolean own(long waitNanos, Optional<Duration> leaseTime, boolean interruptible)
      throws InterruptedException {
    if (interruptible && Thread.interrupted()) {
      throw new InterruptedException("Interrupted before acquiring " + name());
    }
    ownership.beforeLock();
    List<EngineLock> again = new ArrayList<>();
    boolean owned = false;
    try {
      List<Wanted> wanted = new ArrayList<>();
      for (EngineLock member : members) {
        Wanted next = wanted(member, waitNanos, leaseTime, true);
        switch (member.ownership().enter(next.spec())) {
          case REENTERED -> again.add(member);
          case NEW -> wanted.add(next);
          case REFUSED -> {
            return false;
          }
        }
      }
      owned = wanted.isEmpty() || taken(await(wanted, interruptible));
      return owned;
    } finally {
      if (owned) {
        ownership.locked();
      } else {
        again.forEach(member -> member.ownership().undoReentry());
        // Another thread may have rolled back a member that was lost.
        members.forEach(member -> member.client().context().callbacks().interrupts().flush());
      }
    }
  }

  private boolean taken(End end) {
    throwFailure(end);
    return end.stoppedAt() == null;
  }

  /** Releases every member, whatever becomes of the others; nothing if one was never locked. */
  @Override
  public void unlock() {
    ownership.unlock();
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
        ? Optional.of(LeaseView.ofThread(new MultiLease(name(), leases)))
        : Optional.empty();
  }

  // ---- as a handle -------------------------------------------------------------------------

  @Override
  public Lease acquire(Duration wait) throws InterruptedException {
    End end = handle(Waits.checkedNanos(wait));
    Wanted busy = end.stoppedAt();
    if (busy != null) {
      EngineLock member = busy.member();
      throw notAcquired(busy, FailureDetails.head(member.client(), member.resource()));
    }
    return lease(end);
  }

  @Override
  public Optional<Lease> tryAcquire(Duration wait) throws InterruptedException {
    End end = handle(Waits.checkedNanos(wait));
    return end.stoppedAt() == null ? Optional.of(lease(end)) : Optional.empty();
  }

  private End handle(long waitNanos) throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException("Interrupted before acquiring " + name());
    }
    End end = await(wantedHandles(waitNanos), true);
    throwFailure(end);
    return end;
  }

  @Override
  public CompletableFuture<Lease> acquireAsync(Duration wait) {
    List<Wanted> wanted;
    try {
      wanted = wantedHandles(Waits.checkedNanos(wait));
    } catch (ReentrantWaitException refusal) {
      return CompletableFuture.failedFuture(refusal);
    }
    MultiAcquisition taking = new MultiAcquisition(wanted);
    return CallbackFutures.of(taking.start().thenCompose(this::later), client, taking::giveUp);
  }

  private CompletableFuture<Lease> later(End end) {
    Wanted stoppedAt = end.stoppedAt();
    if (stoppedAt == null) {
      return CompletableFuture.completedFuture(lease(end));
    }
    EngineLock member = stoppedAt.member();
    HoldfastException failure = end.failure();
    if (failure != null) {
      return CompletableFuture.failedFuture(Failures.forCaller(failure, member.resource()));
    }
    return FailureDetails.headAsync(member.client(), member.resource())
        .thenApply(
            head -> {
              throw new CompletionException(notAcquired(stoppedAt, head));
            });
  }

  private List<Wanted> wantedHandles(long waitNanos) {
    List<Wanted> wanted = new ArrayList<>();
    for (EngineLock member : members) {
      if (waitNanos > NO_WAIT) {
        member.ownership().refuseWaitForSelf();
      }
      wanted.add(wanted(member, waitNanos, Optional.empty(), false));
    }
    return wanted;
  }

  private Lease lease(End end) {
    List<LeaseHandle> handles = new ArrayList<>();
    for (int i = 0; i < members.size(); i++) {
      handles.add(new LeaseHandle(members.get(i).client(), end.leases().get(i)));
    }
    return new MultiLease(name(), handles);
  }

  private LockNotAcquiredException notAcquired(Wanted busy, Optional<QueueHead> head) {
    EngineLock member = busy.member();
    String addition =
        members.size() == 1
            ? ""
            : "; it is one of " + members.size() + " locks requested together; none was acquired";
    return AcquireFailures.failure(member.client(), member.resource(), busy.spec(), head, addition);
  }

  // ---- questions ---------------------------------------------------------------------------

  @Override
  public boolean isLocked() {
    return members.stream().anyMatch(EngineLock::isLocked);
  }

  @Override
  public Duration remaining() {
    return members.stream()
        .map(EngineLock::remaining)
        .reduce(Duration.ZERO, (one, other) -> one.compareTo(other) > 0 ? one : other);
  }

  @Override
  public LockView inspect() {
    throw new UnsupportedOperationException(
        "A multi-lock cannot be inspected; inspect its members: " + name());
  }

  // ---- attempts ----------------------------------------------------------------------------

  private Wanted wanted(
      EngineLock member, long waitNanos, Optional<Duration> leaseTime, boolean owned) {
    Optional<Duration> bound = leaseTime.or(() -> member.options().leaseTime());
    Waits.checkedMinimum(member.options().atLeast(), bound);
    // The lease time is sent up front unless the member may have to wait for others.
    Optional<Duration> atOnce =
        waitNanos > NO_WAIT && members.size() > 1 ? Optional.empty() : bound;
    LockOptions options = member.options().withLeaseTime(atOnce);
    if (options.note().isEmpty()) {
      options = options.withNote(noteFor(member));
    }
    return new Wanted(member, member.spec(waitNanos, options, owned), bound);
  }

  /** Shows operators why a member is held while another is awaited. */
  private String noteFor(EngineLock member) {
    String others =
        members.stream()
            .filter(other -> other != member)
            .map(EngineLock::name)
            .collect(Collectors.joining(", "));
    if (others.isEmpty()) {
      return "";
    }
    String note = "together with " + others;
    return note.length() <= LockOptions.NOTE_MAX
        ? note
        : "together with " + (members.size() - 1) + " others";
  }

  private static End await(List<Wanted> wanted, boolean interruptible) throws InterruptedException {
    wanted.forEach(one -> one.member().ownership().warnBefore(one.spec()));
    End end = take(wanted, interruptible);
    Wanted busy = end.stoppedAt();
    if (busy != null && end.failure() == null) {
      busy.member().ownership().warnAfter(busy.spec());
    }
    return end;
  }

  private static End take(List<Wanted> wanted, boolean interruptible) throws InterruptedException {
    MultiAcquisition taking = new MultiAcquisition(wanted);
    CompletableFuture<End> ended = taking.start();
    boolean interrupted = false;
    try {
      while (true) {
        try {
          return ended.get();
        } catch (InterruptedException interrupt) {
          if (interruptible) {
            taking.giveUp();
            Rollback.awaitLocal(taking.rolledBack());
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

  private static void throwFailure(End end) {
    HoldfastException failure = end.failure();
    Wanted stoppedAt = end.stoppedAt();
    if (failure != null && stoppedAt != null) {
      throw Failures.forCaller(failure, stoppedAt.member().resource());
    }
  }

  @Override
  public String toString() {
    return "DistributedLock[" + name() + " together]";
  }
}
