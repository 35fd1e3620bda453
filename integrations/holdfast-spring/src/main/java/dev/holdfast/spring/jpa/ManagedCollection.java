package dev.holdfast.spring.jpa;

import java.util.IdentityHashMap;
import java.util.List;
import org.hibernate.cache.spi.access.CollectionDataAccess;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.CollectionEntry;
import org.hibernate.engine.spi.CollectionKey;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.type.CollectionType;
import org.hibernate.type.Type;

/**
 * A collection in the caller's session, with Hibernate's bookkeeping for it.
 *
 * @param owner the entity that it was loaded for
 * @param instance the value of the entity's attribute; for an array, Hibernate's wrapper
 * @param entry the session's entry, which has the snapshot
 * @param persister its mapping
 * @param key the foreign key of its rows
 */
record ManagedCollection(
    ManagedEntity owner,
    PersistentCollection<?> instance,
    CollectionEntry entry,
    CollectionPersister persister,
    Object key) {

  /** Adds the session's collections to their owners. Skips those that have never been written. */
  static void assignToOwners(SessionImplementor session, List<ManagedEntity> entities) {
    PersistenceContext context = session.getPersistenceContextInternal();
    if (context.getCollectionEntriesSize() == 0) {
      return;
    }
    IdentityHashMap<Object, ManagedEntity> owners = new IdentityHashMap<>();
    entities.forEach(entity -> owners.put(entity.instance, entity));
    context.forEachCollectionEntry(
        (instance, entry) -> {
          ManagedEntity owner = owners.get(instance.getOwner());
          CollectionPersister persister = entry.getLoadedPersister();
          Object key = entry.getLoadedKey();
          if (owner != null && persister != null && key != null) {
            owner.collections.add(new ManagedCollection(owner, instance, entry, persister, key));
          }
        },
        false);
  }

  /** The attribute's path, including the embeddables that contain it. */
  String path() {
    String entityName = persister.getOwnerEntityPersister().getEntityName();
    return persister.getRole().substring(entityName.length() + 1);
  }

  // getCollectionType is deprecated since Hibernate 6.0 but still present in 7. It is used because
  // the newer mapping model has no equivalent of Type.
  @SuppressWarnings("removal")
  CollectionType type() {
    return persister.getCollectionType();
  }

  @SuppressWarnings("removal") // Same reason as for type().
  Type elementType() {
    return persister.getElementType();
  }

  @SuppressWarnings("removal") // Same reason as for type().
  Type indexType() {
    return persister.getIndexType();
  }

  /** Whether a change to this collection increments its owner's version. */
  boolean isVersioned() {
    return persister.isVersioned() && !persister.isInverse();
  }

  /** Replaces this collection in its owner with a newly loaded one, and returns the new one. */
  Object reload() {
    detach();
    Object reloaded = type().getCollection(key, owner.session, owner.instance, false);
    owner.replace(instance.getValue(), reloaded);
    if (reloaded instanceof PersistentCollection<?> lazy) {
      lazy.forceInitialization();
    }
    return reloaded;
  }

  /**
   * Detaches this collection, so that a flush does not delete its rows when no entity refers to it.
   */
  void detach() {
    PersistenceContext context = owner.session.getPersistenceContextInternal();
    if (persister.isArray()) {
      context.removeCollectionHolder(instance.getValue());
    }
    instance.unsetSession(owner.session);
    context.getBatchFetchQueue().removeBatchLoadableCollection(entry);
    context.removeCollectionEntry(instance);
    context.removeCollectionByKey(new CollectionKey(persister, key));
    evictFromSecondLevelCache();
  }

  void evictFromSecondLevelCache() {
    if (persister.hasCache()) {
      SessionImplementor session = owner.session;
      CollectionDataAccess cache = persister.getCacheAccessStrategy();
      cache.evict(
          cache.generateCacheKey(
              key, persister, session.getFactory(), session.getTenantIdentifier()));
    }
  }
}
