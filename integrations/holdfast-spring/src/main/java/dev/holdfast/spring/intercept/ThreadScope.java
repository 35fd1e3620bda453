package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.spring.Locked.OnLost;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.declaration.ResultKind;
import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.held.CommitsUnderLock;
import dev.holdfast.spring.held.ExplicitHolds;
import dev.holdfast.spring.held.HeldEntities;
import dev.holdfast.spring.held.HeldLocks;
import dev.holdfast.spring.held.HeldLocks.Hold;
import dev.holdfast.spring.held.KeptLeases;
import dev.holdfast.spring.held.KeptLocks;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.spring.jpa.EntityWatch;
import dev.holdfast.spring.jpa.PersistenceContexts;
import dev.holdfast.spring.jpa.PersistenceContexts.AfterCall;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Makes a call's locks those of the current thread, so that nested calls reenter them and its
 * transaction can keep them. Confined to that thread.
 */
public final class ThreadScope implements AutoCloseable {

  public final Hold hold;
  private final LockedMethod method;
  private final boolean refresh;
  private final boolean watch;
  private final @Nullable InterruptOnLoss interrupt;
  private final List<Lease> kept;
  private final List<Lease> explicit;

  /** Enters the scope. The lease is null if enclosing calls or transactions hold all the names. */
  public ThreadScope(LockedCall call, @Nullable Lease acquired) {
    method = call.method();
    boolean beginsProtection = mayHaveStaleEntities(call, acquired);
    refresh = beginsProtection && call.options().refreshEntities();
    // The holders of permits run concurrently, so a write after the release is no worse.
    watch = beginsProtection && !method.usesPermits();
    hold = Hold.of(call, acquired);
    explicit = ExplicitHolds.leasesOf(call.ids());
    OnLost onLost = call.options().onLost();
    interrupt = onLost == OnLost.INTERRUPT ? new InterruptOnLoss(call, acquired) : null;
    KeptLeases.beforeUse(call, hold.grants());
    HeldLocks.enter(hold);
    try {
      kept = KeptLocks.handOver(hold.grants(), call.keepsLocks(), onLost != OnLost.LOG);
    } catch (Throwable failure) {
      close();
      throw failure;
    }
  }

  private boolean mayHaveStaleEntities(LockedCall call, @Nullable Lease acquired) {
    if (acquired != null) {
      // Do not reload JPA entities for a method that returns a publisher. It may run on any thread,
      // and that thread's persistence context would not be the caller's.
      return method.result() == ResultKind.VALUE || method.result() == ResultKind.STAGE;
    }
    // A reentrant call reloads them in two cases. (1) A lock is held only by a transaction, not by
    // running code: the acquiring code may not have reloaded them. (2) This method is fenced
    // (its commits check the fencing token) and the outer call is not: an earlier holder can still
    // commit until this call records its token in the database.
    return !call.ids().stream().allMatch(HeldLocks::isInUse)
        || (method.fenced() != null
            && !call.reentered().values().stream()
                .allMatch(lease -> FencedMethod.isFenced(lease, method.exclusive())));
  }

  /** Reloads the thread's cached entities if they may be stale, and watches them for changes. */
  LockedEntities useEntities(@Nullable Object[] args) {
    return useEntities(args, /* endsAtReturn= */ method.result() == ResultKind.VALUE, () -> {});
  }

  private LockedEntities useEntities(
      @Nullable Object[] args, boolean endsAtReturn, Runnable onAbandoned) {
    boolean suspends = method.suspendsTransaction();
    AfterCall endRefresh =
        refresh
            ? PersistenceContexts.refresh(
                method.methodName(), args, suspends, endsAtReturn, method.reporter())
            : returned -> {};
    EntityWatch changes = watch ? PersistenceContexts.watch(suspends, onAbandoned) : null;
    return new LockedEntities(hold, changes, endRefresh);
  }

  /**
   * Like {@link #useEntities}, for work that begins after this scope.
   *
   * @param onAbandoned see {@link PersistenceContexts#watch}
   */
  public HeldEntities useEntitiesUntilUnlock(Runnable onAbandoned) {
    return useEntities(new Object[0], /* endsAtReturn= */ false, onAbandoned).untilUnlock();
  }

  /**
   * Throws if a lock that a transaction or an explicit hold keeps is lost. Its release would report
   * that too late, or never.
   */
  void checkKept() {
    kept.forEach(CommitsUnderLock::requireHeld);
    if (method.fenced() == null && method.options().onLost() != OnLost.LOG) {
      explicit.forEach(CommitsUnderLock::requireHeld);
    }
  }

  @Override
  public void close() {
    HeldLocks.exit(hold);
    if (interrupt != null) {
      interrupt.end();
    }
    KeptLeases.afterUse(hold.grants().keySet());
    hold.releaseInherited();
  }
}
