package dev.holdfast.spring.jpa;

import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * The entry point, which loads without any JPA library.
 *
 * <p>A persistence context that was opened before a lock, by open-in-view or by the caller's
 * transaction, answers with the entities that it already has. A locked method would then overwrite
 * what the previous holder wrote.
 */
public final class PersistenceContexts {

  private static final boolean JPA =
      isPresent("jakarta.persistence.EntityManager")
          && isPresent("org.springframework.orm.jpa.EntityManagerHolder");

  private static final boolean MYBATIS =
      isPresent("org.mybatis.spring.SqlSessionHolder")
          && isPresent("org.springframework.transaction.support.ResourceHolder");

  private PersistenceContexts() {}

  /**
   * Updates the entities in the calling thread's persistence contexts to what the database has now.
   * They stay managed and keep their unflushed changes. Also clears MyBatis's session caches.
   * Writes nothing.
   *
   * @param methodName the locked method, for messages
   * @param arguments the arguments of the call; an entity that a failed call left detached is
   *     replaced
   * @param suspendsTransaction whether the method suspends a transaction of its caller, and with it
   *     that transaction's context
   * @return what to run on this thread when the method has ended
   * @throws org.springframework.dao.OptimisticLockingFailureException if an unflushed change
   *     conflicts with what the database has now
   */
  public static Runnable refresh(
      String methodName, @Nullable Object[] arguments, boolean suspendsTransaction) {
    if (MYBATIS) {
      MyBatisSessions.clearCaches();
    }
    return JPA ? BoundContexts.refresh(methodName, arguments, suspendsTransaction) : () -> {};
  }

  static boolean isPresent(String className) {
    return ClassUtils.isPresent(className, PersistenceContexts.class.getClassLoader());
  }
}
