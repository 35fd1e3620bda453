package dev.holdfast.spring.template;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.PartitionGroup;
import dev.holdfast.PartitionWorker;
import dev.holdfast.spring.Locked.Mode;
import dev.holdfast.spring.declaration.LockOptions;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.fence.FencedLease;
import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.held.CommitsUnderLock;
import dev.holdfast.spring.held.ExplicitHolds;
import dev.holdfast.spring.held.FencedHolds;
import dev.holdfast.spring.held.HeldEntities;
import dev.holdfast.spring.held.HeldLocks.Grant;
import dev.holdfast.spring.held.HeldLocks.LockId;
import dev.holdfast.spring.held.LockNames;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.spring.held.OpenTransactions;
import dev.holdfast.spring.intercept.Acquisition;
import dev.holdfast.spring.intercept.BusyLocks;
import dev.holdfast.spring.intercept.CallRelease;
import dev.holdfast.spring.intercept.CallResolver;
import dev.holdfast.spring.intercept.LifeCycle;
import dev.holdfast.spring.intercept.ThreadScope;
import dev.holdfast.spring.partition.LockedWorker;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.Caller;
import dev.holdfast.spring.template.TemplatePartitions.Plan;
import dev.holdfast.store.support.ManagedLease;
import dev.holdfast.store.support.SharedThreads;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.util.function.SingletonSupplier;

/**
 * Gives the template's calls and locks the steps of a {@code @Locked} method. Acquiring a lock is a
 * call whose work adds an {@link ExplicitHolds explicit hold}, which then takes over the release.
 */
public record TemplateLocking(CallResolver resolver, Acquisition acquisition) implements Locking {
  /**
   * MySQL's default timeout for a row lock. It outlasts the default TTL of a crashed holder's
   * session.
   */
  private static final Duration MIN_WAIT_IN_TRANSACTION = Duration.ofSeconds(50);

  /** The task of an asynchronous request may still be running when that request times out. */
  private static final Duration GRACE_AFTER_REQUEST = Duration.ofSeconds(30);

  private static final Caller UNKNOWN_CALLER = new Caller(TemplateCall.class, "execute");

  @Override
  public @Nullable Object run(TemplateCall call, LockOptions options) throws Throwable {
    Caller caller = Caller.ofTemplate().orElse(UNKNOWN_CALLER);
    LockedCall resolved =
        resolver.ofTemplate(caller, options, call.propagation(), call.client(), call.names);
    return new LifeCycle(resolved, call, acquisition).start();
  }

  @Override
  public boolean acquire(TemplateLock lock, Optional<Duration> wait, Optional<Duration> leaseTime)
      throws InterruptedException {
    try {
      if (lock.isFenced()) {
        FencedHolds.requireAllHeld();
      }
      return acquireOrReenter(Caller.ofTemplate().orElse(UNKNOWN_CALLER), lock, wait, leaseTime);
    } catch (LockLostException lost) {
      FencedHolds.onFailedReentry(namesOf(lock), lock);
      throw lost;
    }
  }

  private boolean acquireOrReenter(
      Caller caller, TemplateLock lock, Optional<Duration> wait, Optional<Duration> leaseTime)
      throws InterruptedException {
    LockOptions options = lock.options(wait.orElseGet(this::waitOfUntimedLock), leaseTime);
    LockedCall call = resolver.ofTemplate(caller, options, null, null, lock.names());
    if (SharedThreads.isCurrent()) {
      String thread = Thread.currentThread().getName();
      call.method().reporter().report(Warning.SHARED_THREAD, SharedThreads.callingMethod(), thread);
    }
    Lease lease = null;
    if (!call.namesToAcquire().isEmpty()) {
      lease = acquisition.acquireForHold(call).orElse(null);
      if (lease == null && wait.isEmpty()) {
        throw untimedLockFailure(call);
      } else if (lease == null) {
        return false;
      }
    }
    try {
      holdUntilUnlock(lock, call, lease);
      return true;
    } catch (LockLostException lost) {
      // If a reentered hold has just expired, the next attempt ends it and acquires the lock. So
      // there is at most one further attempt per name.
      if (ExplicitHolds.leasesOf(call.ids()).stream().anyMatch(ExplicitHolds::hasLeaseTimeEnded)) {
        return acquireOrReenter(caller, lock, wait, leaseTime);
      }
      throw lost;
    }
  }

  /**
   * Kept locks can deadlock with each other or with rows, although the code holds one at a time.
   */
  private Duration waitOfUntimedLock() {
    return OpenTransactions.isOpenOrInCallback()
        ? Collections.max(List.of(MIN_WAIT_IN_TRANSACTION, resolver.defaultWait()))
        : ChronoUnit.FOREVER.getDuration();
  }

  private static LockNotAcquiredException untimedLockFailure(LockedCall call) {
    LockNotAcquiredException busy = BusyLocks.notAcquired(call);
    String message =
        busy.getMessage()
            + ". Inside a transaction, lock() has this timeout, because locks that are kept until"
            + " the commit can deadlock. Acquire them in one order, or together with getMultiLock."
            + " For a longer wait, use tryLock";
    return new LockNotAcquiredException(
        message, busy.lockName(), busy.store(), busy.view().orElse(null));
  }

  /** Takes the steps of a blocking {@link LifeCycle} that follow the acquisition. */
  private void holdUntilUnlock(TemplateLock lock, LockedCall call, @Nullable Lease acquired) {
    if (acquired == null) {
      addHold(lock, call, null);
      return;
    }
    CallRelease release = new CallRelease(acquisition.calls(), call);
    try {
      release.beginBlocking(acquired);
      acquired.onLost(release::end); // A lost lock may never be unlocked.
      addHold(lock, call, acquired);
    } catch (Throwable failure) {
      release.releaseUnlessKept(acquired, failure);
      throw failure;
    }
    release.handOverToUnlock(acquired);
  }

  private void addHold(TemplateLock lock, LockedCall call, @Nullable Lease acquired) {
    for (Lease reentered : call.reentered().values()) {
      if (reentered instanceof ManagedLease managed) {
        call.options().lease().ifPresent(managed::extend);
      }
    }
    call.reentered().values().forEach(CommitsUnderLock::requireHeld);
    try (ThreadScope scope = new ThreadScope(call, acquired)) {
      // The refresh reads, so the fence must begin first.
      Map<LockId, Grant> grants = scope.hold.grants();
      Runnable onAbandoned = afterSkippedUnlock(lock, call, acquired);
      FencedHolds.add(
          call,
          lock,
          grants,
          () -> {
            HeldEntities entities = scope.useEntitiesUntilUnlock(onAbandoned);
            ExplicitHolds.add(call, grants, entities);
            return entities;
          });
    }
  }

  /** An unlock that throws can skip the next one. A lock without a lease time would then leak. */
  @SuppressWarnings("ReferenceEquality") // A thread has no other identity.
  private Runnable afterSkippedUnlock(
      TemplateLock lock, LockedCall call, @Nullable Lease acquired) {
    if (acquired == null || call.options().lease().isPresent()) {
      return () -> {};
    }
    Thread holder = Thread.currentThread();
    return () -> {
      if (Thread.currentThread() == holder) {
        holdsOf(lock).endAll();
      } else {
        var _ = acquired.closeAfter(GRACE_AFTER_REQUEST);
      }
    };
  }

  @Override
  public void unlock(TemplateLock lock) {
    holdsOf(lock).unlock();
  }

  @Override
  public boolean isHeldByCurrentThread(TemplateLock lock) {
    return holdsOf(lock).isHeld();
  }

  @Override
  public boolean isLocked(TemplateLock lock) {
    return holdsOf(lock).isLocked();
  }

  @Override
  public long holdCount(TemplateLock lock) {
    return holdsOf(lock).count();
  }

  @Override
  public long remainTimeToLive(TemplateLock lock) {
    return holdsOf(lock).remainTimeToLive();
  }

  @Override
  public boolean forceUnlock(TemplateLock lock) {
    return holdsOf(lock).forceUnlock();
  }

  @Override
  public Optional<Lease> currentLease(TemplateLock lock) {
    return holdsOf(lock).currentLease();
  }

  @Override
  public Plan plan(TemplatePartitions group, PartitionWorker worker) {
    Caller caller = Caller.ofTemplate().orElse(UNKNOWN_CALLER);
    LockedMethod method = resolver.ofWorker(caller, group.isFenced());
    String name = resolver.fullName(group.name());
    Supplier<LockClient> client = SingletonSupplier.of(() -> resolver.client(""));
    Supplier<PartitionGroup> prepared =
        () -> {
          FencedMethod fenced = method.fenced();
          if (fenced != null) {
            FencedLease.prepare(fenced);
          }
          return client.get().partitions(name, group.count());
        };
    return new Plan(name, prepared, new LockedWorker(method, client, worker));
  }

  private LockNames namesOf(TemplateLock lock) {
    return new LockNames(
        resolver.client(""), resolver.fullNames(lock.names()), lock.mode() != Mode.READ);
  }

  private OwnHolds holdsOf(TemplateLock lock) {
    return new OwnHolds(lock, namesOf(lock));
  }
}
