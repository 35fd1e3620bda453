package dev.holdfast.spring.jpa;

import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.support.Libraries;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.mybatis.spring.SqlSessionHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Refreshes open persistence contexts after a lock is acquired. This class loads without any JPA
 * library.
 *
 * <p>A persistence context that was opened before the lock, by open-in-view or by the caller's
 * transaction, returns its cached entities. A locked method would then overwrite what the previous
 * holder wrote.
 */
public final class PersistenceContexts {

  private static final boolean INTEGRATOR_PRESENT =
      Libraries.JPA && Libraries.hasClass("org.hibernate.integrator.spi.Integrator");

  private static final boolean MYBATIS_PRESENT =
      Libraries.hasClass(
          "org.mybatis.spring.SqlSessionHolder",
          "org.springframework.transaction.support.ResourceHolder");

  /** Runs on the method's thread when the method has ended. */
  public interface AfterCall {
    /** Receives whether the method has returned, rather than thrown. */
    void run(boolean returned);
  }

  private PersistenceContexts() {}

  /**
   * Starts to observe Hibernate. Call this as soon as a refresh is foreseeable, because that needs
   * to know which entities earlier native queries have computed.
   *
   * @param needed whether the application has a locked method; not asked without Hibernate
   */
  public static void observeIf(BooleanSupplier needed) {
    if (INTEGRATOR_PRESENT && needed.getAsBoolean()) {
      HibernateIntegrator.activate();
    }
  }

  /**
   * Updates the entities in the calling thread's persistence contexts to the current database
   * state, now or when the method uses them. They stay managed and keep their unflushed changes.
   * Also clears MyBatis's session caches. Writes nothing.
   *
   * @param methodName the locked method, for messages
   * @param arguments the arguments of the call; an entity that a failed call left detached is
   *     replaced
   * @param suspendsTransaction whether the method suspends a transaction of its caller, and with it
   *     that transaction's context
   * @param endsAtReturn false if work continues after the method, and may still save an entity
   * @return an action to run on this thread when the method has ended
   * @throws org.springframework.dao.OptimisticLockingFailureException if an unflushed change
   *     conflicts with the current database state
   */
  public static AfterCall refresh(
      String methodName,
      @Nullable Object[] arguments,
      boolean suspendsTransaction,
      boolean endsAtReturn,
      Reporter reporter) {
    // A lock that is tied to a transaction by hand has no annotation to announce it.
    observeIf(() -> true);
    clearSessionCaches();
    return Libraries.JPA
        ? BoundContexts.refresh(methodName, arguments, suspendsTransaction, endsAtReturn, reporter)
        : returned -> {};
  }

  /** Whether the calling thread has a persistence context. */
  public static boolean isAnyOpen() {
    return Libraries.JPA && !BoundContexts.contexts(false).isEmpty();
  }

  /** How many entities the contexts of the thread's transaction have, as far as that is known. */
  public static int countEntities() {
    return Libraries.JPA ? BoundContexts.countEntities() : 0;
  }

  /** Whether the contexts of the thread's transaction are known to have something to flush. */
  public static boolean hasChanges() {
    return Libraries.JPA && BoundContexts.hasChanges(/* ifUnknown= */ false);
  }

  /** Like {@link #hasChanges}, but also true if the JPA provider cannot tell. */
  public static boolean mayHaveChanges() {
    return Libraries.JPA && BoundContexts.hasChanges(/* ifUnknown= */ true);
  }

  /** The part of {@link #refresh} that needs no persistence context. */
  public static void clearSessionCaches() {
    if (MYBATIS_PRESENT) {
      for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
        if (resource instanceof SqlSessionHolder holder) {
          holder.getSqlSession().clearCache();
        }
      }
    }
  }

  /**
   * Starts to watch the thread's persistence contexts for changes. Call this after the refresh.
   *
   * @param suspendsTransaction as for {@link #refresh}
   * @param onAbandoned runs on the closing thread if a context is closed before the watch has
   *     ended, and after it has discarded a change
   * @return null if the thread has no persistence context
   */
  public static @Nullable EntityWatch watch(boolean suspendsTransaction, Runnable onAbandoned) {
    return Libraries.JPA
        ? EntityWatch.begin(
            BoundContexts.contexts(suspendsTransaction).values(),
            /* includesTransaction= */ false,
            onAbandoned)
        : null;
  }

  /** Watches the contexts of the thread's transaction, also for changes that it would flush. */
  public static @Nullable EntityWatch watchTransaction() {
    return Libraries.JPA
        ? EntityWatch.begin(
            BoundContexts.ofTransaction(), /* includesTransaction= */ true, () -> {})
        : null;
  }
}
