package dev.holdfast.spring.jpa;

import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.jpa.PersistenceContexts.AfterCall;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.Libraries;
import dev.holdfast.spring.support.ThreadTransaction;
import jakarta.persistence.EntityManager;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.hibernate.Version;
import org.hibernate.engine.spi.SessionImplementor;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.support.DataAccessUtils;
import org.springframework.dao.support.PersistenceExceptionTranslator;
import org.springframework.orm.ObjectOptimisticLockingFailureException;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Finds the entity managers that Spring has bound to the thread, and refreshes them. */
final class BoundContexts {

  private static final boolean HIBERNATE_PRESENT = Libraries.hasClass("org.hibernate.Session");
  private static final boolean HIBERNATE_SUPPORTED =
      HIBERNATE_PRESENT && HibernateIntegrator.isSupported(Version.getVersionString());

  private BoundContexts() {}

  static AfterCall refresh(
      String methodName,
      @Nullable Object[] arguments,
      boolean suspendsTransaction,
      boolean endsAtReturn,
      Reporter reporter) {
    Map<Object, EntityManager> contexts = contexts(suspendsTransaction);
    List<AfterCall> actions = new ArrayList<>();
    // A bound context has an EntityWatch instead.
    if (HIBERNATE_SUPPORTED
        && endsAtReturn
        && contexts.isEmpty()
        && !ThreadTransaction.isActive()) {
      actions.add(new UnsavedEntities(methodName, reporter));
    }
    AfterCall afterCall = returned -> actions.forEach(it -> it.run(returned));
    try {
      contexts.forEach(
          (key, manager) -> actions.add(refresh(key, manager, methodName, arguments, reporter)));
      DetachedArguments.warn(methodName, arguments, List.copyOf(contexts.values()), reporter);
    } catch (RuntimeException | Error failure) {
      afterCall.run(false);
      throw failure;
    }
    return afterCall;
  }

  /** The contexts that are suspended with the thread's transaction. */
  static Collection<EntityManager> ofTransaction() {
    Map<Object, EntityManager> contexts = contexts(false);
    contexts.keySet().removeAll(contexts(true).keySet());
    return contexts.values();
  }

  static int countEntities() {
    int count = 0;
    for (EntityManager manager : ofTransaction()) {
      SessionWrites writes = writes(manager);
      count += writes == null ? 0 : writes.countEntities();
    }
    return count;
  }

  static boolean hasChanges(boolean ifUnknown) {
    for (EntityManager manager : ofTransaction()) {
      SessionWrites writes = writes(manager);
      if (writes == null ? ifUnknown : writes.hasAnyChange()) {
        return true;
      }
    }
    return false;
  }

  /** Null for an unsupported provider. */
  static @Nullable SessionWrites writes(EntityManager manager) {
    return HIBERNATE_SUPPORTED && manager.getDelegate() instanceof SessionImplementor session
        ? SessionRefresh.of(session).writes
        : null;
  }

  /** The open entity managers by their resource keys. Entity listeners may bind further ones. */
  static Map<Object, EntityManager> contexts(boolean suspendsTransaction) {
    boolean suspends = suspendsTransaction && ThreadTransaction.isActive();
    Map<Object, EntityManager> contexts = new HashMap<>(2);
    for (var resource : TransactionSynchronizationManager.getResourceMap().entrySet()) {
      EntityManager manager = entityManager(resource, suspends);
      if (manager != null && manager.isOpen()) {
        contexts.put(resource.getKey(), manager);
      }
    }
    return contexts;
  }

  private static @Nullable EntityManager entityManager(
      Map.Entry<Object, Object> resource, boolean suspends) {
    if (resource.getValue() instanceof EntityManagerHolder holder) {
      try {
        return suspends && holder.isSynchronizedWithTransaction()
            ? null
            : holder.getEntityManager();
      } catch (IllegalStateException onlyAStatelessSession) {
        return null;
      }
    }
    // An extended or application-managed entity manager is a key while it is in a transaction.
    return resource.getKey() instanceof EntityManager manager && !suspends ? manager : null;
  }

  private static AfterCall refresh(
      Object factory,
      EntityManager manager,
      String methodName,
      @Nullable Object[] arguments,
      Reporter reporter) {
    // Unlike unwrap, getDelegate does not fail with another provider.
    Object provider = manager.getDelegate();
    boolean hibernate = HIBERNATE_PRESENT && provider instanceof SessionImplementor;
    if (!hibernate || !HIBERNATE_SUPPORTED) {
      // The JPA API can neither list a context's entities nor tell which of them are dirty.
      String name =
          hibernate ? "Hibernate " + Version.getVersionString() : provider.getClass().getName();
      reporter.report(Warning.UNSUPPORTED_JPA_PROVIDER, methodName, name);
      return returned -> {};
    }
    try {
      return SessionRefresh.of((SessionImplementor) provider)
          .afterLock(methodName, arguments, reporter);
    } catch (LinkageError incompatible) {
      throw new IllegalStateException(
          Warning.UNSUPPORTED_JPA_PROVIDER.format(
              methodName, "Hibernate " + Version.getVersionString()),
          incompatible);
    } catch (EntityMerge.Conflict conflict) {
      throw new ObjectOptimisticLockingFailureException(
          conflict.entry.getEntityName(),
          conflict.entry.getId(),
          "%s was not run: %s. Load and change the entity inside the locked method"
              .formatted(methodName, conflict.getMessage()),
          null);
    } catch (LockedDeclarationException strictFailure) {
      throw strictFailure;
    } catch (RuntimeException failure) {
      throw DataAccessUtils.translateIfNecessary(failure, translator(factory));
    }
  }

  private static PersistenceExceptionTranslator translator(Object factory) {
    PersistenceExceptionTranslator dialect =
        factory instanceof EntityManagerFactoryInfo info ? info.getJpaDialect() : null;
    return dialect != null
        ? dialect
        : EntityManagerFactoryUtils::convertJpaAccessExceptionIfPossible;
  }
}
