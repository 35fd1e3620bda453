package dev.holdfast.spring.jpa;

import jakarta.persistence.EntityManager;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.hibernate.CacheMode;
import org.hibernate.Filter;
import org.hibernate.FlushMode;
import org.hibernate.Hibernate;
import org.hibernate.SessionBuilder;
import org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.CollectionKey;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.engine.spi.LoadQueryInfluencers;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.persister.entity.EntityPersister;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/**
 * The current database state of the entities in a caller's Hibernate session. The rows are loaded
 * as separate entity instances ("copies") into a temporary session on the caller's connection.
 * Costs one query for each entity type, and one for each collection attribute (a "role" in
 * Hibernate) that the caller has initialized.
 */
final class StoredState implements AutoCloseable {

  /** Oracle's limit for an IN list; SQL Server's parameter limit is not much higher. */
  private static final int MAX_PARAMETERS = 1000;

  /**
   * The batch size for loading the copies' eager collections. Hibernate pads each batch's parameter
   * list to this length.
   */
  private static final int FETCH_BATCH_SIZE = 250;

  /**
   * Hibernate 7's replacement for {@code LoadQueryInfluencers.getFilterParameterValue}; null in
   * Hibernate 6.
   */
  private static final @Nullable Method FILTER_PARAMETER =
      ReflectionUtils.findMethod(Filter.class, "getParameterValue", String.class);

  private final SessionImplementor callerSession;
  private final SessionImplementor temporarySession;
  private final PersistenceContext context;

  StoredState(SessionImplementor callerSession, Connection connection) {
    this.callerSession = callerSession;
    // Share only the connection. Sharing the caller's transaction would keep this session open
    // until that transaction ends.
    SessionBuilder builder = callerSession.sessionWithOptions();
    temporarySession =
        (SessionImplementor)
            builder
                .connection(connection)
                .interceptor(callerSession.getInterceptor())
                .jdbcTimeZone(callerSession.getJdbcTimeZone())
                .autoJoinTransactions(false)
                .flushMode(FlushMode.MANUAL)
                .openSession();
    context = temporarySession.getPersistenceContextInternal();
  }

  void read(List<ManagedEntity> entities) {
    temporarySession.setCacheMode(CacheMode.IGNORE);
    temporarySession.setFetchBatchSize(FETCH_BATCH_SIZE);
    // Load the copies as writable, because Hibernate keeps no loaded state for read-only entities.
    // The merge needs that state: it has the column values before any @PostLoad method changed
    // them.
    temporarySession.setDefaultReadOnly(false);
    boolean filtered = copyFilters();
    readEntities(entities);
    readCollections(entities);
    if (filtered) {
      // Query again without filters, so that a hidden row is not mistaken for a deleted one.
      disableFilters();
      readEntities(entities);
      copyFilters();
      readCollections(entities);
    }
  }

  /** Returns the entry of the entity's stored copy, or null if its row has been deleted. */
  @Nullable EntityEntry entry(ManagedEntity entity) {
    Object copy = findEntityCopy(entity.entry.getEntityKey());
    EntityEntry entry = copy == null ? null : context.getEntry(copy);
    // If the copy has a different class, the row was deleted and its id was reused for another
    // class of the same hierarchy. Treat the entity as deleted.
    return entry != null && entry.getPersister() == entity.persister ? entry : null;
  }

  /**
   * Returns the stored attribute values of an entity whose row exists, including the lazy
   * attributes that the caller's instance has loaded.
   */
  Object[] attributes(ManagedEntity entity, EntityEntry entry, Object[] loaded) {
    Object copy = context.getEntity(entry.getEntityKey());
    EntityPersister persister = entity.persister;
    Object[] state =
        entry.getLoadedState() == null ? persister.getValues(copy) : entry.getLoadedState().clone();
    for (int i = 0; i < state.length; i++) {
      if (Values.isUnfetched(state[i])
          && !Values.isUnfetched(loaded[i])
          && !persister.getPropertyTypes()[i].isCollectionType()) {
        state[i] =
            ((LazyPropertyInitializer) persister)
                .initializeLazyProperty(persister.getPropertyNames()[i], copy, temporarySession);
      }
    }
    return state;
  }

  /** The copy of an initialized collection whose owner's row exists. */
  PersistentCollection<?> collection(ManagedCollection collection) {
    PersistentCollection<?> copy = findCollectionCopy(collection);
    if (copy == null) {
      // A bytecode-enhanced entity creates a lazy collection only at its first access, so create
      // the copy explicitly.
      Object owner = context.getEntity(collection.owner().entry.getEntityKey());
      collection.type().getCollection(collection.key(), temporarySession, owner, false);
      copy = context.getCollection(new CollectionKey(collection.persister(), collection.key()));
    }
    copy.forceInitialization();
    return copy;
  }

  /**
   * Returns the object's entry in the temporary session, or null if it is not one of the copies.
   */
  @Nullable EntityEntry entryOfCopy(Object object) {
    return context.getEntry(object);
  }

  /** Whether the row of a queried entity exists. */
  boolean rowExists(EntityKey key) {
    return findEntityCopy(key) != null;
  }

  private @Nullable Object findEntityCopy(EntityKey key) {
    Object copy = context.getEntity(key);
    return copy != null && Hibernate.isInitialized(copy) ? copy : null;
  }

  private @Nullable PersistentCollection<?> findCollectionCopy(ManagedCollection collection) {
    return context.getCollection(new CollectionKey(collection.persister(), collection.key()));
  }

  private void readEntities(List<ManagedEntity> entities) {
    Map<EntityPersister, List<ManagedEntity>> types = new LinkedHashMap<>();
    for (ManagedEntity entity : entities) {
      types.computeIfAbsent(entity.persister, type -> new ArrayList<>()).add(entity);
    }
    types.forEach(
        (type, entitiesOfType) -> {
          // Skip the entities that the fetch joins of an earlier query have already loaded.
          entitiesOfType.removeIf(entity -> rowExists(entity.entry.getEntityKey()));
          select(type, EagerJoins.of(type), entitiesOfType);
        });
  }

  private void readCollections(List<ManagedEntity> entities) {
    Map<String, List<ManagedCollection>> roles = new LinkedHashMap<>();
    for (ManagedEntity entity : entities) {
      for (ManagedCollection collection : entity.collections) {
        if (collection.instance().wasInitialized()
            && !entity.isRemoved()
            && entry(entity) != null) {
          roles
              .computeIfAbsent(collection.persister().getRole(), role -> new ArrayList<>())
              .add(collection);
        }
      }
    }
    for (List<ManagedCollection> role : roles.values()) {
      ManagedCollection first = role.get(0);
      select(
          first.persister().getOwnerEntityPersister(),
          " left join fetch e." + first.path(),
          role.stream()
              .filter(it -> !isCopyInitialized(it))
              .map(ManagedCollection::owner)
              .toList());
    }
  }

  private boolean isCopyInitialized(ManagedCollection collection) {
    PersistentCollection<?> copy = findCollectionCopy(collection);
    return copy != null && copy.wasInitialized();
  }

  private void select(EntityPersister type, String joins, List<ManagedEntity> entities) {
    String query = "select e from " + type.getEntityName() + " e" + joins + " where id(e) in :ids";
    List<Object> ids = entities.stream().map(entity -> entity.entry.getId()).toList();
    int idsPerQuery = MAX_PARAMETERS / type.getIdentifierMapping().getJdbcTypeCount();
    EntityManager manager = temporarySession;
    for (int from = 0; from < ids.size(); from += idsPerQuery) {
      manager
          .createQuery(query, Object.class)
          .setParameter("ids", ids.subList(from, Math.min(ids.size(), from + idsPerQuery)))
          .getResultList();
    }
  }

  /**
   * Applies the caller's filters, which determine the contents of its collections. Returns whether
   * any filter is enabled.
   */
  private boolean copyFilters() {
    disableFilters();
    LoadQueryInfluencers influencers = callerSession.getLoadQueryInfluencers();
    for (String name : influencers.getEnabledFilterNames()) {
      Filter filter = temporarySession.enableFilter(name);
      for (String parameter :
          callerSession.getFactory().getFilterDefinition(name).getParameterNames()) {
        Object value =
            FILTER_PARAMETER == null
                ? influencers.getFilterParameterValue(name + "." + parameter)
                : ReflectionUtils.invokeMethod(
                    FILTER_PARAMETER, callerSession.getEnabledFilter(name), parameter);
        if (value instanceof Collection<?> list) {
          filter.setParameterList(parameter, list);
        } else if (value != null) {
          filter.setParameter(parameter, value);
        }
      }
    }
    return influencers.hasEnabledFilters();
  }

  private void disableFilters() {
    List.copyOf(temporarySession.getLoadQueryInfluencers().getEnabledFilterNames())
        .forEach(temporarySession::disableFilter);
  }

  @Override
  public void close() {
    temporarySession.close();
  }
}
