package dev.holdfast.spring.template;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.PartitionGroup;
import dev.holdfast.PartitionWorker;
import dev.holdfast.spring.Locked.Mode;
import dev.holdfast.spring.declaration.LockOptions;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.held.CallRelease;
import dev.holdfast.spring.held.LockNames;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.spring.held.OpenTransactions;
import dev.holdfast.spring.held.OwnHolds;
import dev.holdfast.spring.intercept.Acquisition;
import dev.holdfast.spring.intercept.CallResolver;
import dev.holdfast.spring.intercept.LifeCycle;
import dev.holdfast.spring.partition.LockedWorker;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.Place;
import dev.holdfast.spring.support.ThreadTransaction;
import dev.holdfast.store.support.SharedThreads;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives the template's calls and locks the steps of a {@code @Locked} method. Acquiring a lock is a
 * call whose only work is to add a {@linkplain OwnHolds hold}.
 */
public record TemplateLocking(CallResolver resolver, Acquisition acquisition) implements Locking {

  /** MySQL's default timeout for a row lock. It outlasts a crashed holder's default TTL. */
  private static final Duration MIN_WAIT_IN_TRANSACTION = Duration.ofSeconds(50);

  private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();

  @Override
  public @Nullable Object run(TemplateCall call) throws Throwable {
    var method =
        LockedMethod.ofTemplate(Place.ofCaller(), call.options.build(), call.propagation());
    LockedCall resolved = resolver.ofTemplate(method, call.client, call.names);
    return new LifeCycle(resolved, call, acquisition).start();
  }

  @Override
  public boolean acquire(TemplateLock lock, Optional<Duration> wait, Optional<Duration> leaseTime)
      throws InterruptedException {
    LockOptions options = lock.options(wait.orElseGet(this::waitOfUntimedLock), leaseTime);
    var method = LockedMethod.ofTemplate(new Place(), options, null);
    try {
      return acquireOrReenter(method, lock, wait.isPresent());
    } catch (LockLostException lost) {
      holdsOf(lock).onFailedReentry();
      throw lost;
    } finally {
      method.place().stopLooking();
    }
  }

  private boolean acquireOrReenter(LockedMethod method, TemplateLock lock, boolean mayDecline)
      throws InterruptedException {
    if (lock.isFenced()) {
      OwnHolds.beforeFencedLock();
    }
    LockedCall call = resolver.ofTemplate(method, null, lock.names());
    if (SharedThreads.isCurrent()) {
      String thread = Thread.currentThread().getName();
      call.reporter().report(Warning.SHARED_THREAD, SharedThreads.callingMethod(), thread);
    }
    CallRelease release = null;
    if (!call.namesToAcquire().isEmpty()) {
      OpenTransactions.checkHold(call);
      Lease lease;
      try {
        lease = acquisition.await(call, /* required= */ !mayDecline).orElse(null);
      } catch (LockNotAcquiredException busy) {
        throw untimedLockFailure(busy);
      }
      if (lease == null) {
        return false;
      }
      release = new CallRelease(acquisition.calls(), call).begin(lease);
      lease.onLost(release::end); // A lost lock may never be unlocked.
    }
    var holds = new OwnHolds(lock, new LockNames(call.client(), call.names(), method.exclusive()));
    try {
      return holds.add(call, release, mayDecline);
    } catch (LockLostException lost) {
      // The next attempt ends a hold that has just expired, so there is at most one per name.
      if (holds.hasExpired()) {
        return acquireOrReenter(method, lock, mayDecline);
      }
      throw lost;
    }
  }

  /**
   * Kept locks can deadlock with each other or with rows, although the code holds one at a time.
   */
  private Duration waitOfUntimedLock() {
    return ThreadTransaction.isActive()
        ? Collections.max(List.of(MIN_WAIT_IN_TRANSACTION, resolver.defaultWait()))
        : FOREVER;
  }

  private static LockNotAcquiredException untimedLockFailure(LockNotAcquiredException busy) {
    String message =
        busy.getMessage()
            + " Inside a transaction, lock() has this timeout, because locks that are kept until"
            + " the commit can deadlock. Acquire them in one order, or together with getMultiLock."
            + " For a longer wait, use tryLock";
    return new LockNotAcquiredException(
        message, busy.lockName(), busy.store(), busy.view().orElse(null));
  }

  @Override
  public TemplatePartitions.Plan plan(TemplatePartitions group, PartitionWorker worker) {
    var options = new LockOptions.Builder();
    options.fenced = group.isFenced();
    // As for lock(), only holdfast.fencing.max-wait limits the fence's waits.
    options.waitFor = Optional.of(FOREVER);
    var method = LockedMethod.ofTemplate(Place.ofCaller(), options.build(), null);
    Function<String, LockedCall> calls = resolver.ofWorker(method);
    String name = resolver.fullName(group.name());
    Supplier<PartitionGroup> prepared =
        () -> {
          LockedCall call = calls.apply(name);
          Optional.ofNullable(call.fenced()).ifPresent(it -> it.prepareWorkers());
          return call.client().partitions(name, group.count());
        };
    return new TemplatePartitions.Plan(name, prepared, new LockedWorker(calls, worker));
  }

  @Override
  public OwnHolds holdsOf(TemplateLock lock) {
    List<String> names = resolver.fullNames(lock.names());
    return new OwnHolds(lock, new LockNames(resolver.client(""), names, lock.mode() != Mode.READ));
  }
}
