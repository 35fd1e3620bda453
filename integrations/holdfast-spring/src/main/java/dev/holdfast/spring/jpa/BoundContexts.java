package dev.holdfast.spring.jpa;

import jakarta.persistence.EntityManager;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.support.DataAccessUtils;
import org.springframework.dao.support.PersistenceExceptionTranslator;
import org.springframework.orm.ObjectOptimisticLockingFailureException;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Reloads the entities of the entity managers that Spring has bound to the thread. Runs after a
 * {@code @Locked} method has acquired its lock, so that the method does not see data that was
 * loaded before the lock.
 */
final class BoundContexts {

  private static final Logger LOGGER = System.getLogger(PersistenceContexts.class.getName());
  private static final boolean HIBERNATE_PRESENT =
      PersistenceContexts.isPresent("org.hibernate.Session");
  private static final int LARGE_CONTEXT_SIZE = 500;
  private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

  /** Prevents recursion: a refresh loads entities, whose listeners may call locked methods. */
  private static final ThreadLocal<Boolean> REFRESHING = new ThreadLocal<>();

  private BoundContexts() {}

  /**
   * Refreshes the entity managers. Returns an action to run when the {@code @Locked} method has
   * ended.
   */
  static Runnable refresh(
      String methodName, @Nullable Object[] arguments, boolean suspendsTransaction) {
    if (REFRESHING.get() != null) {
      return () -> {};
    }
    boolean suspendsActiveTransaction =
        suspendsTransaction && TransactionSynchronizationManager.isActualTransactionActive();
    List<EntityManager> contexts = new ArrayList<>();
    List<Runnable> afterCall = new ArrayList<>();
    REFRESHING.set(true);
    try {
      // Iterate over a copy, because entity listeners may bind resources during the refresh.
      for (Map.Entry<Object, Object> resource :
          List.copyOf(TransactionSynchronizationManager.getResourceMap().entrySet())) {
        EntityManager manager =
            resource.getValue() instanceof EntityManagerHolder holder
                    && !(suspendsActiveTransaction && holder.isSynchronizedWithTransaction())
                ? openManager(holder)
                : null;
        if (manager != null) {
          contexts.add(manager);
          refresh(resource.getKey(), manager, methodName, arguments, afterCall);
        }
      }
    } finally {
      REFRESHING.remove();
    }
    warnIfDetached(methodName, DetachedArguments.find(arguments, contexts));
    return () -> afterCall.forEach(Runnable::run);
  }

  private static void refresh(
      Object factory,
      EntityManager manager,
      String methodName,
      @Nullable Object[] arguments,
      List<Runnable> afterCall) {
    // Unlike unwrap, getDelegate does not fail if the JPA provider is not Hibernate.
    Object provider = manager.getDelegate();
    try {
      if (!HIBERNATE_PRESENT || !SessionRefresh.supports(provider)) {
        // The JPA API can neither list a context's entities nor detect which of them are dirty.
        warnCannotRefresh(methodName, provider, "only Hibernate is supported");
      } else {
        warnIfLarge(methodName, SessionRefresh.managedEntityCount(provider));
        SessionRefresh.dropClosedConnection(provider);
        SessionRefresh.refresh(provider, arguments);
        RolledBackArguments.reloadDetached(provider, arguments);
        afterCall.add(RolledBackArguments.trackDetachment(provider, arguments));
      }
    } catch (NoSuchMethodError | NoClassDefFoundError incompatible) {
      warnCannotRefresh(
          methodName, provider, "this version of Hibernate is not supported: " + incompatible);
    } catch (MergeConflictException conflict) {
      throw new ObjectOptimisticLockingFailureException(
          conflict.entityName(),
          conflict.id(),
          methodName
              + " was not run: "
              + conflict.getMessage()
              + ". Load and change the entity inside the locked method",
          null);
    } catch (RuntimeException failure) {
      throw DataAccessUtils.translateIfNecessary(failure, translator(factory));
    }
  }

  private static @Nullable EntityManager openManager(EntityManagerHolder holder) {
    try {
      EntityManager manager = holder.getEntityManager();
      return manager.isOpen() ? manager : null;
    } catch (IllegalStateException onlyAStatelessSession) {
      return null;
    }
  }

  private static PersistenceExceptionTranslator translator(Object factory) {
    PersistenceExceptionTranslator dialect =
        factory instanceof EntityManagerFactoryInfo info ? info.getJpaDialect() : null;
    return dialect != null
        ? dialect
        : EntityManagerFactoryUtils::convertJpaAccessExceptionIfPossible;
  }

  private static void warnIfDetached(String methodName, @Nullable Class<?> entity) {
    if (entity != null && WARNED.add(methodName + " " + entity.getName())) {
      LOGGER.log(
          Level.WARNING,
          "{0} receives a {1} that is not managed and has no @Version. If it was loaded before the"
              + " lock, saving it overwrites what other holders have written since. Pass its id,"
              + " and load it in the method",
          methodName,
          entity.getSimpleName());
    }
  }

  private static void warnIfLarge(String methodName, int entities) {
    if (entities > LARGE_CONTEXT_SIZE && WARNED.add(methodName)) {
      LOGGER.log(
          Level.WARNING,
          "{0} rereads the {1} entities of its caller''s persistence context at every call. In a"
              + " loop, load only ids beforehand or clear the EntityManager. If the method uses no"
              + " entities, declare @Locked(refreshEntities = false)",
          methodName,
          entities);
    }
  }

  private static void warnCannotRefresh(String methodName, Object provider, String reason) {
    String type = provider.getClass().getName();
    if (WARNED.add(type)) {
      LOGGER.log(
          Level.WARNING,
          "{0} is called with an open persistence context ({1}) that cannot be refreshed: {2}."
              + " Entities loaded before the lock may be stale, and updates may be lost. Set"
              + " spring.jpa.open-in-view=false and acquire the lock outside the transaction, or"
              + " call EntityManager.refresh in the method",
          methodName,
          type,
          reason);
    }
  }
}
