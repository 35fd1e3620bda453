package dev.holdfast.spring.jpa;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.hibernate.CacheMode;
import org.hibernate.FlushMode;
import org.hibernate.Hibernate;
import org.hibernate.HibernateException;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.engine.spi.Status;
import org.hibernate.resource.transaction.spi.TransactionStatus;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Refreshes the entities of one Hibernate session by a three-way merge of their state when loaded,
 * their state in memory and their state in the database. A {@code providerSession} parameter is the
 * JPA provider's session behind an {@code EntityManager}.
 *
 * <p>Hibernate's own refresh is not used, because it would cost a query for each entity, discard
 * unflushed changes, and cascade to children that are changed or not yet inserted.
 */
final class SessionRefresh {

  private SessionRefresh() {}

  static boolean supports(Object providerSession) {
    return providerSession instanceof SessionImplementor;
  }

  static int managedEntityCount(Object providerSession) {
    return ((SessionImplementor) providerSession)
        .getPersistenceContextInternal()
        .getNumberOfManagedEntities();
  }

  /**
   * Discards a connection that the database has closed. Open-in-view would otherwise keep it, and a
   * retry would fail.
   */
  static void dropClosedConnection(Object providerSession) {
    SessionImplementor session = (SessionImplementor) providerSession;
    var logicalConnection = session.getJdbcCoordinator().getLogicalConnection();
    try {
      if (logicalConnection.isPhysicallyConnected()
          && !TransactionSynchronizationManager.isActualTransactionActive()
          && logicalConnection.getPhysicalConnection().isClosed()) {
        logicalConnection.manualDisconnect();
      }
    } catch (SQLException | HibernateException ignored) {
      // Hibernate either releases the connection anyway, or reports the failure on its next use.
    }
  }

  static void refresh(Object providerSession, @Nullable Object[] arguments)
      throws MergeConflictException {
    SessionImplementor session = (SessionImplementor) providerSession;
    PersistenceContext context = session.getPersistenceContextInternal();
    if (context.getNumberOfManagedEntities() == 0
        || isInsideHibernateOperation(context)
        || isRollbackOnly(session)) {
      return;
    }
    List<ManagedEntity> entities = entities(session);
    if (entities.isEmpty()) {
      return;
    }
    FlushMode flushMode = session.getHibernateFlushMode();
    CacheMode cacheMode = session.getCacheMode();
    session.setHibernateFlushMode(FlushMode.MANUAL);
    session.setCacheMode(CacheMode.IGNORE);
    try (ReadTransaction transaction = new ReadTransaction(session);
        StoredState stored = new StoredState(session, transaction.connection())) {
      merge(session, entities, stored, new Arguments(arguments));
    } catch (SQLException failure) {
      throw session
          .getJdbcServices()
          .getSqlExceptionHelper()
          .convert(failure, "Could not refresh the persistence context");
    } finally {
      session.setHibernateFlushMode(flushMode);
      session.setCacheMode(cacheMode);
    }
  }

  /** Whether the call comes from an entity listener, while Hibernate works on the context. */
  private static boolean isInsideHibernateOperation(PersistenceContext context) {
    return context.isFlushing() || !context.isLoadFinished() || context.getCascadeLevel() > 0;
  }

  /**
   * A rollback-only transaction needs no refresh: it cannot overwrite anything, and the database
   * may refuse its queries.
   */
  private static boolean isRollbackOnly(SessionImplementor session) {
    return session.isTransactionInProgress()
        && session.getTransactionCoordinator().getTransactionDriverControl().getStatus()
            == TransactionStatus.MARKED_ROLLBACK;
  }

  /** Returns the entities that were read from, or written to, the database. */
  private static List<ManagedEntity> entities(SessionImplementor session) {
    PersistenceContext context = session.getPersistenceContextInternal();
    List<ManagedEntity> entities = new ArrayList<>();
    for (Map.Entry<Object, EntityEntry> managed : context.reentrantSafeEntityEntries()) {
      EntityEntry entry = managed.getValue();
      Status status = entry.getStatus();
      if (entry.isExistsInDatabase()
          && (status == Status.MANAGED || status == Status.READ_ONLY || status == Status.DELETED)
          && Hibernate.isInitialized(managed.getKey())) {
        entities.add(new ManagedEntity(session, managed.getKey(), entry));
      }
    }
    ManagedCollection.assignToOwners(session, entities);
    return entities;
  }

  private static void merge(
      SessionImplementor session,
      List<ManagedEntity> entities,
      StoredState stored,
      Arguments arguments)
      throws MergeConflictException {
    stored.read(entities);
    Values values = new Values(session, stored);
    // Constructing a merge detects its conflicts, so all conflicts are found before any entity is
    // changed.
    List<EntityMerge> merges = new ArrayList<>();
    for (ManagedEntity entity : entities) {
      merges.add(new EntityMerge(entity, stored, values, arguments));
    }
    merges.forEach(EntityMerge::detachIfDeleted);
    merges.forEach(EntityMerge::applyToAttributes);
    // Collections come after attributes, because a Set hashes its elements, whose hash codes may
    // depend on their attributes.
    merges.forEach(EntityMerge::applyToCollections);
    merges.forEach(EntityMerge::notifyListeners);
  }
}
