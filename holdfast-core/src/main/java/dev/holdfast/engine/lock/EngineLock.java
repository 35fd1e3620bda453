package dev.holdfast.engine.lock;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockView;
import dev.holdfast.ReentrantWaitException;
import dev.holdfast.engine.lease.AcquireFailures;
import dev.holdfast.engine.lease.AsyncAcquisition;
import dev.holdfast.engine.lease.BlockingAcquisition;
import dev.holdfast.engine.lease.LeaseHandle;
import dev.holdfast.engine.lease.LeaseServices;
import dev.holdfast.engine.lease.UncloseableLease;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.CachedGrant;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.GrantCache;
import dev.holdfast.engine.queue.LeaseExtension;
import dev.holdfast.engine.queue.LocalQueue;
import dev.holdfast.engine.queue.LockMode;
import dev.holdfast.engine.queue.LockOptions;
import dev.holdfast.engine.queue.RetryLoops;
import dev.holdfast.engine.queue.Waiter;
import dev.holdfast.engine.request.FailureDetails;
import dev.holdfast.engine.request.StoreQueries;
import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.support.CallerObserver;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An exclusive or read lock with its options. Immutable. */
public final class EngineLock extends AbstractLock {

  private static final int READER_UNITS = 1;

  private final ResourceId resource;
  private final LockMode mode;
  private final LockOptions options;
  private final ThreadOwnership ownership;

  public EngineLock(LeaseServices client, ResourceId resource, LockMode mode, LockOptions options) {
    super(client);
    this.resource = resource;
    this.mode = mode;
    this.options = options;
    this.ownership = new ThreadOwnership(client, resource, mode);
  }

  @Override
  public String name() {
    return resource.name();
  }

  @Override
  public boolean isReadLock() {
    return mode == LockMode.READ;
  }

  @Override
  public DistributedLock fair() {
    return with(options.withFair(true));
  }

  @Override
  public DistributedLock leaseTime(Duration leaseTime) {
    Optional<Duration> fixedLeaseTime = Optional.of(Objects.requireNonNull(leaseTime, "leaseTime"));
    return with(options.withLeaseTime(fixedLeaseTime));
  }

  @Override
  public DistributedLock atLeast(Duration minimum) {
    return with(options.withAtLeast(minimum));
  }

  @Override
  public DistributedLock cached(Duration time) {
    LockStore store = client.context().store();
    if (!GrantCache.checkedTime(time).isZero() && !store.notifiesHolders()) {
      throw new UnsupportedOperationException(GrantCache.unsupportedMessage(store));
    }
    return with(options.withCacheTime(time));
  }

  @Override
  public DistributedLock note(String note) {
    return with(options.withNote(note));
  }

  private DistributedLock with(LockOptions changed) {
    return new EngineLock(client, resource, mode, changed);
  }

  // ---- thread-owned locking -------------------------------------------------------------------

  @Override
  protected boolean lockForThread(
      long waitNanos, Optional<Duration> leaseTime, boolean interruptible)
      throws InterruptedException {
    AcquireSpec spec =
        spec(waitNanos, leaseTime.isEmpty() ? options : options.withLeaseTime(leaseTime), true);
    if (interruptible && Thread.interrupted()) {
      throw new InterruptedException("Interrupted before acquiring '" + name() + "'");
    }
    ThreadOwnership.ReentryResult reentry = ownership.tryReenter(spec);
    while (reentry == ThreadOwnership.ReentryResult.REENTERED
        && leaseTime.isPresent()
        && !extendOrUndoReentry(leaseTime.get())) {
      // The lease has ended meanwhile, so this reports the loss or asks for a new lease.
      reentry = ownership.tryReenter(spec);
    }
    if (reentry != ThreadOwnership.ReentryResult.NEEDS_LEASE) {
      return reentry == ThreadOwnership.ReentryResult.REENTERED;
    }
    return await(spec, interruptible).state() == Waiter.State.GRANTED;
  }

  @Override
  protected void checkEndlessWait() {
    ownership.checkEndlessWait();
  }

  private boolean extendOrUndoReentry(Duration leaseTime) {
    boolean extended = false;
    try {
      extended = ownership.beginExtension(leaseTime).map(LeaseExtension::await).orElse(false);
      return extended;
    } finally {
      if (!extended) {
        ownership.undoReentry();
      }
    }
  }

  private Waiter await(AcquireSpec spec, boolean interruptible) throws InterruptedException {
    ownership.warnBeforeWait(spec);
    RetryLoops loops = client.retryLoops();
    loops.onAttempt(name(), spec);
    Waiter waiter;
    try {
      waiter = new BlockingAcquisition(client, resource, spec).await(interruptible);
    } catch (InterruptedException | RuntimeException failure) {
      loops.onEnd(name(), spec, null);
      throw failure;
    }
    if (waiter.state() == Waiter.State.GRANTED) {
      loops.onEnd(name(), spec, waiter.lease());
    } else {
      loops.onBusy(name(), spec);
      ownership.warnAfterTimeout(spec);
    }
    return waiter;
  }

  @Override
  public void unlock() {
    ownership.unlock();
  }

  @Override
  public boolean forceUnlock() {
    return ownership.unlockFully()
        || new Revocations(client, name())
            .revokeAll(mode, () -> holders(() -> StoreQueries.allHolders(client, resource)));
  }

  @Override
  public boolean isHeldByCurrentThread() {
    return ownership.observeHeld();
  }

  @Override
  public int getHoldCount() {
    return ownership.holdCount();
  }

  @Override
  public Optional<Lease> currentLease() {
    return ownership.lease().map(UncloseableLease::ofThread);
  }

  // ---- lease handles --------------------------------------------------------------------------

  @Override
  public Lease acquire(Duration wait) throws InterruptedException {
    AcquireSpec spec = spec(Waits.checkedNanos(wait), options, false);
    Waiter waiter = acquireHandle(spec);
    if (waiter.state() != Waiter.State.GRANTED) {
      throw AcquireFailures.failure(client, resource, spec);
    }
    return new LeaseHandle(client, waiter.lease());
  }

  @Override
  public Optional<Lease> tryAcquire(Duration wait) throws InterruptedException {
    Waiter waiter = acquireHandle(spec(Waits.checkedNanos(wait), options, false));
    return waiter.state() == Waiter.State.GRANTED
        ? Optional.of(new LeaseHandle(client, waiter.lease()))
        : Optional.empty();
  }

  private Waiter acquireHandle(AcquireSpec spec) throws InterruptedException {
    if (spec.mayWait()) {
      ownership.checkSelfDeadlock();
    }
    return await(spec, true);
  }

  @Override
  public CompletableFuture<Lease> acquireAsync(Duration wait) {
    AcquireSpec spec = spec(Waits.checkedNanos(wait), options, false);
    ReentrantWaitException selfDeadlock = spec.mayWait() ? ownership.selfDeadlockFailure() : null;
    return selfDeadlock == null
        ? new AsyncAcquisition<Lease>(
                client, resource, spec, lease -> new LeaseHandle(client, lease))
            .start()
        : CompletableFuture.failedFuture(selfDeadlock);
  }

  @Override
  public void discard(Lease lease) {
    ((LeaseHandle) lease).discard();
  }

  // ---- queries --------------------------------------------------------------------------------

  @Override
  public boolean isLocked() {
    return localLease() != null
        || holders(() -> StoreQueries.anyHolder(client, resource)).findAny().isPresent();
  }

  @Override
  public Duration remaining() {
    EngineLease local = localLease();
    if (local != null) {
      return Duration.ofNanos(local.remainingNanos(client.nanos()));
    }
    return holders(() -> StoreQueries.allHolders(client, resource))
        .map(LockView.Holder::remaining)
        .reduce((a, b) -> a.compareTo(b) > 0 ? a : b)
        .orElse(Duration.ZERO);
  }

  @Override
  public LockView inspect() {
    return StoreQueries.inspect(client, resource);
  }

  @Override
  public Optional<QueueHead> tryInspectHead() {
    return FailureDetails.head(client, resource);
  }

  /**
   * For the read lock, both readers and writers count as holders. For the write lock, only writers
   * count. This client does not count if it only has the lock cached after a release.
   */
  private Stream<LockView.Holder> holders(Supplier<LockView> query) {
    // Check the cache before and after the query, because a grant may enter or leave it meanwhile.
    LongPredicate cachedBefore = CachedGrant.tokensOf(client.queue(resource));
    LockView view = query.get();
    LongPredicate cached = cachedBefore.or(CachedGrant.tokensOf(client.queue(resource)));
    return view.holders().stream()
        .filter(holder -> mode == LockMode.READ || holder.units() == LockView.ALL_UNITS)
        .filter(holder -> !cached.test(holder.fencingToken()));
  }

  private @Nullable EngineLease localLease() {
    if (mode == LockMode.READ) {
      // A thread that holds the read lock need not query the store.
      return ownership.heldLease();
    }
    LocalQueue queue = client.queue(resource);
    EngineLease lease = queue == null ? null : queue.exclusiveLease();
    return lease != null && lease.held(client.nanos()) ? lease : null;
  }

  // ---- acquisition parameters -----------------------------------------------------------------

  public AcquireSpec spec(long waitNanos, LockOptions effectiveOptions, boolean threadOwned) {
    CallerObserver observer = client.callerObserver();
    if (observer != null) {
      observer.observeThread();
    }
    int units = mode == LockMode.WRITE ? Request.ALL : READER_UNITS;
    return AcquireSpec.of(units, waitNanos, client.nanos(), effectiveOptions, threadOwned);
  }

  // ---- multi-lock support ---------------------------------------------------------------------

  public LeaseServices client() {
    return client;
  }

  public ResourceId resource() {
    return resource;
  }

  public LockMode mode() {
    return mode;
  }

  public LockOptions options() {
    return options;
  }

  public ThreadOwnership ownership() {
    return ownership;
  }

  @Override
  public String toString() {
    return "DistributedLock["
        + name()
        + (mode == LockMode.READ ? ", read" : "")
        + " in "
        + client.store()
        + options.describe()
        + "]";
  }
}
