package dev.holdfast.spring.jpa;

import java.util.ArrayList;
import java.util.List;
import org.hibernate.cache.spi.access.EntityDataAccess;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.engine.spi.Status;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.PostLoadEvent;
import org.hibernate.event.spi.PostLoadEventListener;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.type.ComponentType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

/**
 * A JPA entity in the Hibernate session of a locked method's caller, with Hibernate's bookkeeping
 * for it. Used to update the entity to the current database state after the lock is acquired.
 */
final class ManagedEntity {

  final SessionImplementor session;
  final Object instance;
  final EntityEntry entry;
  final EntityPersister persister;
  final List<ManagedCollection> collections = new ArrayList<>();

  ManagedEntity(SessionImplementor session, Object instance, EntityEntry entry) {
    this.session = session;
    this.instance = instance;
    this.entry = entry;
    this.persister = entry.getPersister();
  }

  /** Whether the caller has removed this entity but not yet flushed. */
  boolean isRemoved() {
    return entry.getStatus() == Status.DELETED;
  }

  MergeConflictException conflict(String problem) {
    return new MergeConflictException(persister.getEntityName(), entry.getId(), problem);
  }

  MergeConflictException changedByBoth(String attribute) {
    return conflict(
        "has an unflushed change to '"
            + attribute
            + "', which has also changed in the database since it was loaded");
  }

  /**
   * Sets an attribute's current value, and its loaded value, against which the next flush checks
   * for changes.
   */
  void set(int attribute, @Nullable Object value, @Nullable Object loadedValue) {
    persister.setValue(instance, attribute, value);
    Object[] loadedState = entry.getLoadedState();
    if (loadedState != null) {
      loadedState[attribute] = loadedValue;
    }
  }

  /** Whether an attribute, possibly inside an embeddable, refers to this collection instance. */
  boolean references(Object collection) {
    return references(persister.getPropertyTypes(), persister.getValues(instance), collection);
  }

  boolean referencedWhenLoaded(Object collection) {
    Object[] loadedState = entry.getLoadedState();
    return loadedState != null && references(persister.getPropertyTypes(), loadedState, collection);
  }

  private static boolean references(Type[] types, Object[] values, Object collection) {
    for (int i = 0; i < types.length; i++) {
      if (values[i] == collection
          || (types[i] instanceof ComponentType embeddable
              && Values.isPresent(values[i])
              && references(
                  embeddable.getSubtypes(), embeddable.getPropertyValues(values[i]), collection))) {
        return true;
      }
    }
    return false;
  }

  /** Replaces one collection with another, without making the entity dirty. */
  void replace(Object collection, Object replacement) {
    Type[] types = persister.getPropertyTypes();
    Object[] values = persister.getValues(instance);
    int attribute = replace(types, values, collection, replacement);
    if (attribute >= 0) {
      persister.setValue(instance, attribute, values[attribute]);
    }
    if (entry.getLoadedState() != null) {
      replace(types, entry.getLoadedState(), collection, replacement);
    }
  }

  private int replace(Type[] types, Object[] values, Object collection, Object replacement) {
    for (int i = 0; i < types.length; i++) {
      if (values[i] == collection) {
        values[i] = replacement;
        return i;
      }
      if (types[i] instanceof ComponentType embeddable && Values.isPresent(values[i])) {
        Object[] parts = embeddable.getPropertyValues(values[i]);
        if (replace(embeddable.getSubtypes(), parts, collection, replacement) >= 0) {
          values[i] = embeddable.replacePropertyValues(values[i], parts, session);
          return i;
        }
      }
    }
    return -1;
  }

  /**
   * Detaches only this entity: {@code EntityManager.detach} would cascade to children whose rows
   * still exist.
   */
  void detach() {
    collections.forEach(ManagedCollection::detach);
    PersistenceContext context = session.getPersistenceContextInternal();
    HibernateVersions.removeEntity(context, entry.getEntityKey());
    context.removeEntry(instance);
    evictFromSecondLevelCache();
  }

  /** Evicts the entity from the second-level cache, which may be the source of the stale state. */
  void evictFromSecondLevelCache() {
    if (persister.canWriteToCache()) {
      EntityDataAccess cache = persister.getCacheAccessStrategy();
      cache.evict(
          cache.generateCacheKey(
              entry.getId(), persister, session.getFactory(), session.getTenantIdentifier()));
    }
  }

  void firePostLoad() {
    PostLoadEvent event =
        new PostLoadEvent(session.asEventSource())
            .setEntity(instance)
            .setId(entry.getId())
            .setPersister(persister);
    session
        .getFactory()
        .getEventEngine()
        .getListenerRegistry()
        .getEventListenerGroup(EventType.POST_LOAD)
        .fireEventOnEachListener(event, PostLoadEventListener::onPostLoad);
  }
}
