package dev.holdfast.spring.jpa;

import dev.holdfast.spring.support.ThreadTransaction;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityNotFoundException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.hibernate.CacheMode;
import org.hibernate.Filter;
import org.hibernate.FlushMode;
import org.hibernate.Hibernate;
import org.hibernate.HibernateException;
import org.hibernate.SessionBuilder;
import org.hibernate.UnresolvableObjectException;
import org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.dialect.PostgreSQLDialect;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.persister.entity.EntityPersister;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;

/**
 * The rows of some entities, loaded as copies into a temporary session on the caller's connection.
 * Costs one query for each entity type and each initialized collection attribute. Reads in the
 * caller's transaction or in a short one of its own, because PostgreSQL needs one for a LOB.
 */
final class StoredState implements AutoCloseable {

  /** Oracle's limit for an IN list; SQL Server's parameter limit is not much higher. */
  private static final int MAX_PARAMETERS = 1000;

  /** For the copies' eager associations. Hibernate pads each batch to this length. */
  private static final int FETCH_BATCH_SIZE = 250;

  private final SessionImplementor caller;
  private final SessionImplementor copies;
  private final PersistenceContext context;
  private final Connection connection;
  private final boolean postgres;
  private final boolean restoreAutoCommit;
  private final boolean ownsTransaction;
  private final Set<EntityPersister> unreadable = new HashSet<>();
  private final Set<EntityKey> deleted = new HashSet<>();
  private final Map<String, Boolean> hidingTables = new HashMap<>();

  StoredState(Values values) throws SQLException {
    caller = values.session;
    postgres = caller.getJdbcServices().getDialect() instanceof PostgreSQLDialect;
    connection = caller.getJdbcCoordinator().getLogicalConnection().getPhysicalConnection();
    boolean joined = caller.isTransactionInProgress();
    restoreAutoCommit = !joined && connection.getAutoCommit();
    ownsTransaction = restoreAutoCommit || !(joined || ThreadTransaction.isActive());
    // Share only the connection: a shared transaction would keep this session open until it ends.
    SessionBuilder builder = caller.sessionWithOptions();
    copies =
        (SessionImplementor)
            builder
                .connection(connection)
                .interceptor(caller.getInterceptor())
                .jdbcTimeZone(caller.getJdbcTimeZone())
                .autoJoinTransactions(false)
                .flushMode(FlushMode.MANUAL)
                .openSession();
    context = copies.getPersistenceContextInternal();
    values.copies = context;
  }

  /** Open-in-view would keep a connection that the database has closed, and a retry would fail. */
  static void dropClosedConnection(SessionImplementor session) {
    var connection = session.getJdbcCoordinator().getLogicalConnection();
    try {
      if (connection.isPhysicallyConnected()
          && !ThreadTransaction.isActive()
          && connection.getPhysicalConnection().isClosed()) {
        connection.manualDisconnect();
      }
    } catch (SQLException | HibernateException ignored) {
      // Hibernate either releases the connection anyway, or reports the failure on its next use.
    }
  }

  void read(List<EntityMerge> entities) throws SQLException {
    if (restoreAutoCommit) {
      connection.setAutoCommit(false);
    } else if (ownsTransaction) {
      // An earlier lazy load may have left a transaction open, with an old snapshot.
      connection.rollback();
    }
    copies.setCacheMode(CacheMode.IGNORE);
    copies.setFetchBatchSize(FETCH_BATCH_SIZE);
    // Only a writable entity has a loaded state, with the values before any @PostLoad method.
    copies.setDefaultReadOnly(false);
    copyFilters();
    Map<EntityPersister, List<EntityMerge>> types = new LinkedHashMap<>();
    entities.forEach(it -> types.computeIfAbsent(it.persister, type -> new ArrayList<>()).add(it));
    // On PostgreSQL, a failed query would abort the caller's transaction.
    Savepoint savepoint = postgres && !ownsTransaction ? connection.setSavepoint() : null;
    while (!readAll(types)) {
      copies.clear();
      types.keySet().removeAll(unreadable);
      if (savepoint != null) {
        connection.rollback(savepoint);
      } else if (ownsTransaction) {
        connection.rollback();
      }
    }
    if (savepoint != null) {
      connection.releaseSavepoint(savepoint);
    }
    for (EntityMerge entity : entities) {
      if (types.containsKey(entity.persister) && entry(entity) == null && isGone(entity)) {
        deleted.add(entity.entry.getEntityKey());
      }
    }
  }

  /** Returns false after adding a type to the unreadable ones. */
  private boolean readAll(Map<EntityPersister, List<EntityMerge>> types) {
    for (var type : types.entrySet()) {
      try {
        read(type.getKey(), type.getValue());
      } catch (EntityNotFoundException | UnresolvableObjectException hiddenAssociation) {
        return !unreadable.add(type.getKey());
      } catch (RuntimeException failure) {
        // A missing table or privilege, or a policy that fails without the transaction's settings.
        if (NestedExceptionUtils.getMostSpecificCause(failure) instanceof SQLException cause
            && String.valueOf(cause.getSQLState()).matches("(42|22|P0)...")) {
          return !unreadable.add(type.getKey());
        }
        throw failure;
      }
    }
    return true;
  }

  private void read(EntityPersister type, List<EntityMerge> entities) {
    int batch = MAX_PARAMETERS / type.getIdentifierMapping().getJdbcTypeCount();
    // The joins of an earlier query may have loaded some of them.
    List<Object> ids =
        entities.stream().filter(it -> entry(it) == null).map(it -> it.entry.getId()).toList();
    if (!ids.isEmpty()) {
      copies
          .byMultipleIds(type.getEntityName())
          .with(CacheMode.IGNORE)
          .withBatchSize(Math.min(batch, ids.size()))
          .multiLoad(ids);
    }
    Map<String, List<Object>> owners = new LinkedHashMap<>();
    for (EntityMerge entity : entities) {
      for (CollectionMerge it : entity.collections) {
        PersistentCollection<?> copy = context.getCollection(it.key);
        if (it.needsCopy() && entry(entity) != null && (copy == null || !copy.wasInitialized())) {
          owners.computeIfAbsent(it.path(), path -> new ArrayList<>()).add(entity.entry.getId());
        }
      }
    }
    EntityManager manager = copies;
    String query = "select e from %s e left join fetch e.%s where id(e) in :ids";
    owners.forEach((path, all) -> {
      for (int from = 0; from < all.size(); from += batch) {
        manager
            .createQuery(query.formatted(type.getEntityName(), path), Object.class)
            .setParameter("ids", all.subList(from, Math.min(all.size(), from + batch)))
            .getResultList();
      }
    });
  }

  /** Whether a row that was not found has been deleted, and is not merely hidden from the query. */
  private boolean isGone(EntityMerge entity) throws SQLException {
    // A snapshot ignores restrictions. A hidden row that has changed was soft-deleted meanwhile.
    Object[] row = entity.persister.getDatabaseSnapshot(entity.entry.getId(), copies);
    return row == null
        ? !mayHideRows(tables(entity.persister))
        : entity.persister.findModified(row, entity.loaded, entity.instance, caller) != null;
  }

  /** Whether a table's visible rows can depend on settings that the method's transaction makes. */
  boolean mayHideRows(Stream<String> tables) throws SQLException {
    String query =
        "SELECT 1 FROM pg_class WHERE oid = to_regclass(?)"
            + " AND (relkind = 'v' OR row_security_active(oid))";
    for (String table : tables.filter(it -> postgres && !it.contains("(")).toList()) {
      if (!hidingTables.containsKey(table)) {
        try (PreparedStatement statement = connection.prepareStatement(query)) {
          statement.setString(1, table);
          try (ResultSet found = statement.executeQuery()) {
            hidingTables.put(table, found.next());
          }
        }
      }
      if (hidingTables.getOrDefault(table, false)) {
        return true;
      }
    }
    return false;
  }

  static Stream<String> tables(EntityPersister type) {
    return Arrays.stream(type.getQuerySpaces()).map(String::valueOf);
  }

  /** Whether the entity's row could be neither read nor shown to be deleted. */
  boolean isUnknown(EntityMerge entity) {
    return unreadable.contains(entity.persister)
        || (entry(entity) == null && !isDeleted(entity.entry.getEntityKey()));
  }

  boolean isDeleted(@Nullable EntityKey key) {
    return deleted.contains(key);
  }

  /** Returns the entry of the entity's copy, or null if its row was not found. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  @Nullable EntityEntry entry(EntityMerge entity) {
    Object copy = context.getEntity(entity.entry.getEntityKey());
    EntityEntry entry =
        copy != null && Hibernate.isInitialized(copy) ? context.getEntry(copy) : null;
    // Another class of the same hierarchy may have reused the id.
    return entry != null && entry.getPersister() == entity.persister ? entry : null;
  }

  /** Returns a copy's values, including the lazy attributes that the caller has loaded. */
  Object[] attributes(EntityEntry entry, Object[] loaded) {
    Object copy = context.getEntity(entry.getEntityKey());
    EntityPersister persister = entry.getPersister();
    Object[] state =
        entry.getLoadedState() == null ? persister.getValues(copy) : entry.getLoadedState().clone();
    for (int i = 0; i < state.length; i++) {
      if (Values.isUnfetched(state[i])
          && !Values.isUnfetched(loaded[i])
          && !persister.getPropertyTypes()[i].isCollectionType()) {
        state[i] =
            ((LazyPropertyInitializer) persister)
                .initializeLazyProperty(persister.getPropertyNames()[i], copy, copies);
      }
    }
    return state;
  }

  /** Returns the copy of a collection whose owner's row was found. */
  PersistentCollection<?> collection(CollectionMerge collection) {
    if (context.getCollection(collection.key) == null) {
      // A bytecode-enhanced entity creates a lazy collection only at its first access.
      collection.load(copies, context.getEntity(collection.owner.entry.getEntityKey()));
    }
    PersistentCollection<?> copy = context.getCollection(collection.key);
    copy.forceInitialization();
    return copy;
  }

  /** The caller's filters determine the contents of its collections. */
  private void copyFilters() {
    List.copyOf(copies.getLoadQueryInfluencers().getEnabledFilterNames())
        .forEach(copies::disableFilter);
    for (String name : caller.getLoadQueryInfluencers().getEnabledFilterNames()) {
      Filter filter = copies.enableFilter(name);
      for (String parameter : caller.getFactory().getFilterDefinition(name).getParameterNames()) {
        Object value = HibernateVersions.filterParameter(caller, name, parameter);
        if (value instanceof Collection<?> list) {
          filter.setParameterList(parameter, list);
        } else if (value != null) {
          filter.setParameter(parameter, value);
        }
      }
    }
  }

  @Override
  public void close() throws SQLException {
    try {
      copies.close();
      // Depending on its configuration, the caller's session has released the connection by now.
      if (ownsTransaction && !connection.isClosed()) {
        connection.rollback();
        if (restoreAutoCommit) {
          connection.setAutoCommit(true);
        }
      }
    } finally {
      if (!caller.isTransactionInProgress()) {
        // As after any query outside a transaction, this may release the connection.
        caller.getJdbcCoordinator().afterTransaction();
      }
    }
  }
}
