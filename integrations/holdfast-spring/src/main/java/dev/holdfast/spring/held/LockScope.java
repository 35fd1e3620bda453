package dev.holdfast.spring.held;

import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.Partition;
import dev.holdfast.PartitionWorker;
import dev.holdfast.guard.fence.lease.GuardedLease.Policy;
import dev.holdfast.spring.Locked.OnLost;
import dev.holdfast.spring.declaration.LockOptions;
import dev.holdfast.spring.declaration.ResultKind;
import dev.holdfast.spring.fence.CallScope;
import dev.holdfast.spring.fence.FencedLease;
import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.fence.TransactionProtection;
import dev.holdfast.spring.support.Steps;
import dev.holdfast.spring.support.ThreadTransaction;
import dev.holdfast.spring.support.Work;
import dev.holdfast.store.support.CombinedLease;
import dev.holdfast.store.support.KeepableLease;
import dev.holdfast.store.support.ManagedLease;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A running call's use of its locks. It enters them into the {@link ThreadLocks}, so that nested
 * calls reenter them, hands them to the transaction, and runs the work under their protection.
 * Confined to the calling thread.
 */
public final class LockScope implements AutoCloseable {
  private static final int MAX_WRAPPERS = 8;
  private static final Pattern DATA_ACCESS =
      Pattern.compile(
          "org\\.springframework\\.(dao|data|jdbc|orm|transaction)\\.|jakarta\\.persistence\\."
              + "|org\\.(apache\\.ibatis|eclipse\\.persistence|hibernate|jooq|mybatis)\\.");

  final ThreadLocks table = ThreadLocks.current();
  final @Nullable LockScope outer = table.scope;
  final LockedCall call;

  /** Sorted by name. */
  final List<HeldLock> locks;

  private final Lease lease;
  private final @Nullable CallRelease release;
  private final boolean beginsProtection;
  private final @Nullable InterruptOnLoss interrupt;

  /** Those whose release would report a loss too late, or never. */
  private final List<Lease> checkedAtReturn = new ArrayList<>(0);

  /** Whether {@link #hold} has failed because the lease ended, or an earlier holder blocks it. */
  boolean unusable;

  /**
   * Enters the locks.
   *
   * @param acquired null if the thread already holds all of the names
   * @param release takes the lease when nothing needs it; null if the caller releases it
   */
  public LockScope(LockedCall call, @Nullable Lease acquired, @Nullable CallRelease release) {
    this(call, acquired, release, /* mayBeCooldown= */ false);
  }

  /** The flag tells whether the code may never unlock, and let the lease time run out. */
  LockScope(
      LockedCall call,
      @Nullable Lease acquired,
      @Nullable CallRelease release,
      boolean mayBeCooldown) {
    this.call = call;
    this.release = release;
    List<Lease> members = call.members(acquired);
    lease =
        acquired != null && call.reentered().isEmpty()
            ? acquired
            : CombinedLease.of(call.name(), members);
    interrupt = call.options().onLost() == OnLost.INTERRUPT ? new InterruptOnLoss() : null;
    locks = new ArrayList<>(members.size());
    boolean stale = false;
    for (int i = 0; i < members.size(); i++) {
      String name = call.names().get(i);
      HeldLock lock = table.enter(call, name, members.get(i), release);
      stale |= beginsProtection(lock);
      use(lock, call.reentered().containsKey(name));
      guard(lock, mayBeCooldown);
      locks.add(lock);
    }
    if (mayBeCooldown && release != null && call.fenced() == null) {
      table.holdGuards.addCooldown(release, guards());
    }
    // A publisher's method may run on any thread, whose persistence context is not the caller's.
    ResultKind result = call.method().result();
    beginsProtection = stale && (result == ResultKind.VALUE || result == ResultKind.STAGE);
    table.scope = this;
    table.bind();
  }

  /**
   * Whether cached entities may be stale. Code that has left the lock to a transaction may not have
   * reloaded them, and an earlier holder can commit until the token is recorded.
   */
  private boolean beginsProtection(HeldLock lock) {
    return !lock.isInUse()
        || (call.fenced() != null && !table.fence().covers(lock.lease, call.method().exclusive()));
  }

  private void use(HeldLock lock, boolean reentered) {
    LockOptions options = call.options();
    Duration time = options.lease().orElse(HeldLock.KEEP_MAX);
    if (lock.lease instanceof KeepableLease keepable) {
      if (options.hardLimit()) {
        keepable.limitKeeping(reentered ? time : Duration.ZERO);
      } else if (!reentered && !call.failsOnLoss() && !options.fenced()) {
        // Its transaction commits without the lock, so the code may rely on the expiry.
        keepable.limitKeeping(Duration.ZERO);
      }
    }
    // Without the transaction, this call would have got a new lease with its own time.
    lock.extendIfOnlyKept(time);
    // A lease that an enclosing call uses is left to that call's own policy.
    if (interrupt != null && lock.calls == 0) {
      lock.lease.onLost(interrupt::onLost);
    }
    lock.calls++;
    lock.fencedCalls += options.fenced() ? 1 : 0;
  }

  /** The holders of permits run concurrently, so there is no order of commits to protect. */
  private void guard(HeldLock lock, boolean mayBeCooldown) {
    if (lock.guard != null) {
      lock.guard.reclaim();
    }
    if (call.fenced() == null && !call.method().usesPermits()) {
      Policy strict = mayBeCooldown ? Policy.MAY_EXPIRE : Policy.REQUIRED;
      Policy policy = call.failsOnLoss() ? strict : Policy.OPTIONAL;
      if (lock.guard == null) {
        lock.guard = new LockGuard(table, lock, call, policy);
      }
      lock.guard.use(policy);
    }
  }

  private List<LockGuard> guards() {
    return locks.stream().flatMap(it -> Stream.ofNullable(it.guard)).toList();
  }

  /** Hands the locks to the transaction if the call asks for that. Throws if a kept one is lost. */
  public void keep() {
    LockedTransaction transaction = call.keepsLocks() ? LockedTransaction.of(table) : null;
    List<Lease> required = new ArrayList<>(0);
    for (HeldLock lock : locks) {
      if (transaction != null) {
        transaction.keep(lock, call.failsOnLoss());
      }
      if ((call.failsOnLoss() && lock.transaction != null && !lock.isFenced())
          || (lock.guard != null && lock.guard.isAbandoned())) {
        required.add(lock.lease);
      } else if (call.failsOnLoss() && !lock.holds.isEmpty() && call.fenced() == null) {
        checkedAtReturn.add(lock.lease);
      }
    }
    checkedAtReturn.addAll(required);
    required.forEach(CommitsUnderLock::requireHeld);
  }

  /** Like {@link #keep}, for locks under which the rest of the transaction runs. */
  public void keepForRestOfTransaction() {
    guards().forEach(it -> it.isUsedByTransaction = true);
    keep();
  }

  /** Returns the lease for the application, which may close it on any thread. */
  public Lease exposeLease() {
    for (HeldLock lock : locks) {
      if (lock.lease instanceof ManagedLease managed) {
        managed.markExposed();
      }
    }
    return lease;
  }

  /** Runs a method or a template call. The arguments may be entities. */
  public @Nullable Object run(@Nullable Object[] arguments, Work work) throws Throwable {
    // The refresh reads from the database, so it needs the same fence as the work.
    Work watched = mayDeferWrites() ? () -> watchDeferredWrites(work) : work;
    Work refreshed =
        beginsProtection ? () -> LockedEntities.around(this, arguments, watched) : watched;
    FencedMethod fenced = call.fenced();
    TransactionProtection open = fenced == null ? null : table.joinable();
    if (fenced != null && open == null && beginsProtection && ThreadTransaction.isOpen()) {
      // A commit callback is fenced already, but JPA would still drop the changes.
      fenced.checkCallersTransaction(null, call.keepsLocks());
    }
    Object result =
        fenced == null
            ? runGuarded(refreshed)
            : new CallScope(table.fence(), fenced)
                .run(leases(), open, call.keepsLocks(), refreshed);
    checkedAtReturn.forEach(CommitsUnderLock::requireHeld);
    return result;
  }

  private boolean mayDeferWrites() {
    return release != null
        && call.keepsWrites()
        && !call.keepsLocks()
        && !call.method().suspendsTransaction()
        && ThreadTransaction.isOpen()
        && !ThreadTransaction.isReadOnly()
        && !guards().isEmpty();
  }

  private @Nullable Object watchDeferredWrites(Work work) throws Throwable {
    DeferredWrites deferred = new DeferredWrites(LockedTransaction.of(table));
    try {
      return work.run();
    } finally {
      List<LockGuard> guards = guards();
      LockGuard first = guards.getFirst();
      if ((!first.hasWriter() || table.guards.hasReadOldSnapshot(first)) && deferred.mayExist()) {
        for (LockGuard guard : guards) {
          guard.hasDeferredWrite = true;
          guard.markWriter();
        }
      }
      deferred.end();
    }
  }

  /** Lets the caller catch a guard's exception by its type, although a library has wrapped it. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private @Nullable Object runGuarded(Work work) throws Throwable {
    try {
      return work.run();
    } catch (RuntimeException failure) {
      RuntimeException rejection = table.rejection;
      Throwable cause = failure;
      for (int i = 0; i < MAX_WRAPPERS && cause != null && isDataAccess(cause); i++) {
        cause = cause.getCause();
      }
      throw rejection != null && cause == rejection ? rejection : failure;
    }
  }

  private static boolean isDataAccess(Throwable failure) {
    return DATA_ACCESS.matcher(failure.getClass().getName()).lookingAt();
  }

  /** Runs a partition's worker. Its transactions are fenced like those under a hold. */
  public void runWorker(PartitionWorker worker, Partition partition) throws Exception {
    List<FencedLease> fences = new ArrayList<>(1);
    fence(fences);
    if (fences.isEmpty()) {
      worker.run(partition);
    } else {
      fences.get(0).runWorker(worker, partition);
    }
  }

  /** Whether the thread's statements fail, because this or a nested lock was rejected. */
  public boolean isRejected() {
    return table.fence().rejection() != null;
  }

  /** Adds a hold of each lock, which lasts beyond this scope, until the unlock. */
  void hold(LockNames names, Object lockObject, Runnable onAbandoned) {
    List<FencedLease> fences = new ArrayList<>(0);
    LockedEntities entities;
    try {
      fence(fences);
      boolean excluded = !fences.isEmpty() && fences.getLast().excludesCaller();
      entities = beginsProtection ? LockedEntities.ofHold(this, excluded, onAbandoned) : null;
      if (call.keepsLocks()) {
        locks.forEach(it -> CommitsUnderLock.requireHeld(it.lease));
      }
    } catch (RuntimeException failure) {
      fences.reversed().forEach(FencedLease::withdraw);
      unusable =
          (release != null && !release.lease().isHeld())
              || fences.stream().anyMatch(it -> it.rejection() instanceof LockNotAcquiredException);
      throw failure;
    }
    keep();
    Object task = Task.current();

    for (HeldLock lock : locks) {
      lock.addHold(names, lockObject, task);
      table.heldByTasks.add(lock);
      table.losses.markObserved(lock.id);
      if (entities != null) {
        entities.addTo(lock);
      }
    }
  }

  /** Fences the thread with those of a fenced call's locks that do not fence it yet. */
  private void fence(List<FencedLease> added) {
    FencedMethod fenced = call.fenced();
    if (fenced == null || fenced.isInTestTransaction()) {
      return;
    }
    TransactionProtection open = table.joinable();
    for (HeldLock lock : locks) {
      if (lock.fence == null) {
        lock.fence = new FencedLease(table.fence(), fenced, lock.lease, lock.exclusive, open);
        added.add(lock.fence);
        lock.holdsOutsideFence = fencesEnclosingCode(lock, lock.fence) ? -1 : lock.taskHolds;
        lock.fence.prepare();
      }
    }
    if (open != null && release != null) {
      open.proveJoined();
    }
  }

  /**
   * Whether a new fence lasts until the enclosing calls and holds of its lock end. It would refuse
   * the work of a transaction that it has not joined, and a thread's later work after a cooldown. A
   * partition's worker, which may never end, has a setting of its own.
   */
  private boolean fencesEnclosingCode(HeldLock lock, FencedLease fence) {
    boolean enclosed = lock.calls + lock.taskHolds > 1;
    boolean missesTransaction =
        fence.excludesCaller()
            || (table.transaction != null && table.transaction.hasSuspendedWork());
    return !enclosed || !(missesTransaction || lock.mayHaveCooldown() || lock.release == null);
  }

  List<Lease> leases() {
    return locks.stream().map(it -> it.lease).toList();
  }

  /** Leaves the locks, which releases those that nothing else needs. */
  @Override
  public void close() {
    table.scope = outer;
    if (interrupt != null) {
      interrupt.end();
    }
    for (HeldLock lock : locks) {
      lock.calls--;
      lock.fencedCalls -= call.options().fenced() ? 1 : 0;
    }
    try (Steps steps = new Steps()) {
      if (release != null) {
        steps.run(() -> beforeLeaving(release));
      }
      steps.run(() -> table.leave(locks));
    }
  }

  /** A transaction that keeps one of the locks that the call has acquired keeps all of them. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private void beforeLeaving(CallRelease own) {
    LockedTransaction owner = null;

    for (HeldLock lock : locks) {
      if (lock.release == own) {

        owner = lock.transaction == null ? owner : lock.transaction.orIfOuter(owner);
      }
    }
    if (owner != null && !call.keepsLocks()) {
      for (HeldLock lock : locks) {
        if (lock.release == own) {
          owner.keep(lock, call.failsOnLoss() && call.fenced() == null);
        }
      }
    }
  }
}
