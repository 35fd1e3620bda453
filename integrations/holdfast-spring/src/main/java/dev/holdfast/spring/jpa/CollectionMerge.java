package dev.holdfast.spring.jpa;

import static dev.holdfast.spring.jpa.CollectionRows.add;
import static dev.holdfast.spring.jpa.CollectionRows.keys;
import static dev.holdfast.spring.jpa.CollectionRows.minus;
import static dev.holdfast.spring.jpa.CollectionRows.same;

import dev.holdfast.spring.jpa.CollectionRows.Element;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.hibernate.Hibernate;
import org.hibernate.cache.spi.access.CollectionDataAccess;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.collection.spi.PersistentIdentifierBag;
import org.hibernate.engine.spi.CollectionEntry;
import org.hibernate.engine.spi.CollectionKey;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.engine.spi.Status;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.type.EntityType;

/**
 * Reloads a collection whose rows have changed, and reapplies the caller's unflushed additions and
 * removals. The owner gets a new collection object, because the caller may be iterating over the
 * old one. Only an argument of the method is refilled in place.
 */
@SuppressWarnings("removal") // The successors of the Type getters, still in 7, offer no Type.
final class CollectionMerge {

  final EntityMerge owner;
  final CollectionKey key;
  private final PersistentCollection<?> instance;
  private final CollectionEntry entry;
  private final CollectionPersister persister;
  private final Values values;
  private final PersistenceContext context;
  private final CollectionRows rows;

  private List<Element> stored = List.of();
  private List<Element> added = List.of();
  private List<Element> removed = List.of();
  private boolean stale;
  private boolean skipped;
  private boolean refillInPlace;

  CollectionMerge(EntityMerge owner, PersistentCollection<?> instance, CollectionEntry entry) {
    this.owner = owner;
    this.instance = instance;
    this.entry = entry;
    persister = Objects.requireNonNull(entry.getLoadedPersister());
    key = new CollectionKey(persister, Objects.requireNonNull(entry.getLoadedKey()));
    values = owner.values;
    context = values.session.getPersistenceContextInternal();
    rows = new CollectionRows(values, persister);
  }

  /** The attribute's path, including the embeddables that contain it. */
  String path() {
    String entityName = persister.getOwnerEntityPersister().getEntityName();
    return persister.getRole().substring(entityName.length() + 1);
  }

  boolean isChanged() {
    return isReplaced()
        || instance.hasQueuedOperations()
        || (instance.wasInitialized()
            && CollectionWrites.isTouched(instance, persister)
            && !same(rows.snapshot(instance), rows.elements(instance)));
  }

  boolean incrementsVersion() {
    return persister.isVersioned() && !persister.isInverse() && isChanged();
  }

  boolean isStale() {
    return stale;
  }

  /** Whether the collection is loaded, but was not compared with its rows. */
  boolean isSkipped() {
    return skipped;
  }

  boolean needsCopy() {
    return instance.wasInitialized()
        && (owner.withLargeCollections
            || Values.flatten(instance).limit(SessionRefresh.BUDGET).count() < SessionRefresh.BUDGET
            || isChanged());
  }

  /** Whether the caller has assigned another collection, so that a flush deletes all the rows. */
  private boolean isReplaced() {
    // A bytecode-enhanced entity does not reference a lazy collection before the first access.
    return !owner.references(instance.getValue(), false)
        && (instance.wasInitialized() || owner.references(instance.getValue(), true));
  }

  /** Plans the merge without modifying anything. */
  void plan(StoredState state, Set<Object> arguments) throws SQLException {
    if (!needsCopy()) {
      skipped = instance.wasInitialized();
      return;
    }
    stored = rows.elements(state.collection(this));
    List<Element> loaded = rows.snapshot(instance);
    skipped = stored.isEmpty() && !loaded.isEmpty() && state.mayHideRows(tables());
    if (skipped) {
      return;
    }
    if (persister.isInverse() && instance.isDirty()) {
      // The snapshot includes changes that were queued before the collection was initialized.
      List<Element> queuedRemovals = minus(stored, loaded).stream().filter(this::moves).toList();
      loaded = minus(loaded, minus(loaded, stored).stream().filter(this::moves).toList());
      loaded.addAll(queuedRemovals);
    }
    List<Element> current = rows.elements(instance);
    added = minus(current, loaded);
    removed = minus(loaded, current);
    boolean unchanged = added.isEmpty() && removed.isEmpty();
    if (same(loaded, stored)) {
      // @OrderBy may sort by an attribute that another writer has updated.
      stale =
          unchanged
              && (persister.hasOrdering() || persister.hasManyToManyOrdering())
              && !instance.isDirty()
              && !keys(current).equals(keys(stored))
              && !isReplaced();
    } else if (isReplaced() || !(unchanged || isMergeable(loaded))) {
      throw owner.changedByBoth(path());
    } else {
      stale = true;
    }
    // Only loading an identifier bag sets its row ids.
    refillInPlace = arguments.contains(instance) && !(instance instanceof PersistentIdentifierBag);
  }

  private Stream<String> tables() {
    Stream<String> own =
        Stream.of(persister.getAttributeMapping().getKeyDescriptor().getKeyTable());
    return persister.getElementType() instanceof EntityType type
        ? Stream.concat(
            own, StoredState.tables(type.getAssociatedEntityPersister(values.session.getFactory())))
        : own;
  }

  /** Whether the next flush inserts an element, deletes it, or moves it to another owner. */
  private boolean moves(Element element) {
    EntityKey id = values.key(element.value());
    if (id == null || values.isUnsaved(element.value())) {
      return true;
    }
    Object entity = context.getEntity(id);
    EntityEntry child = entity == null ? null : context.getEntry(entity);
    if (child == null || child.getStatus() == Status.DELETED) {
      return child != null;
    }
    var type = child.getPersister();
    int i =
        List.of(type.getPropertyNames()).indexOf(String.valueOf(persister.getMappedByProperty()));
    return i >= 0
        && child.getLoadedState() != null
        && !values.same(
            type.getPropertyTypes()[i], child.getLoadedState()[i], type.getValue(entity, i));
  }

  private boolean isMergeable(List<Element> loaded) {
    if (!persister.hasIndex()) {
      // If both sides removed the same value, each may have replaced it with an edited one.
      return persister.getElementType().isEntityType() || minus(removed, stored).isEmpty();
    }
    // In a list, the other writer may have shifted the positions of the caller's changes.
    var mine = Stream.concat(added.stream(), removed.stream()).map(it -> it.key().index()).toList();
    return instance instanceof Map
        && Stream.concat(minus(stored, loaded).stream(), minus(loaded, stored).stream())
            .noneMatch(it -> mine.contains(it.key().index()));
  }

  void apply() {
    if (stale && (refillInPlace ? refill() : reload()) instanceof PersistentCollection<?> target) {
      List<Element> present = rows.elements(target);
      List<Element> kept = minus(present, removed);
      for (Element element : minus(present, kept)) {
        if (target instanceof Map<?, ?> map) {
          map.remove(element.index());
        } else {
          ((Collection<?>) target).remove(element.value());
        }
      }
      boolean unique = target instanceof Set || persister.getElementType().isEntityType();
      (unique ? minus(added, kept) : added).forEach(it -> add(target, it.index(), it.value()));
    } else if (!instance.wasInitialized() && !instance.isDirty()) {
      // Called only to clear the size that an uninitialized collection may have cached.
      instance.postAction();
    }
  }

  Object load(SessionImplementor session, Object entity) {
    return persister.getCollectionType().getCollection(key.getKey(), session, entity, false);
  }

  private Object reload() {
    detach();
    Object reloaded = load(values.session, owner.instance);
    owner.replace(instance.getValue(), reloaded);
    Hibernate.initialize(reloaded);
    return reloaded;
  }

  private Object refill() {
    if (instance instanceof Map<?, ?> map) {
      map.clear();
    } else {
      ((Collection<?>) instance).clear();
    }
    for (Element it : stored) {
      add(
          instance,
          it.index() == null
              ? null
              : values.toCallerValue(persister.getIndexType(), it.index(), null, owner.instance),
          values.toCallerValue(persister.getElementType(), it.value(), null, owner.instance));
    }
    HibernateVersions.postInitialize(entry, instance, values.session);
    instance.clearDirty();
    evictFromSecondLevelCache();
    return instance;
  }

  /** Detaches the collection, so that a flush does not delete its rows. */
  void detach() {
    if (persister.isArray()) {
      context.removeCollectionHolder(instance.getValue());
    }
    instance.unsetSession(values.session);
    context.getBatchFetchQueue().removeBatchLoadableCollection(entry);
    context.removeCollectionEntry(instance);
    context.removeCollectionByKey(key);
    evictFromSecondLevelCache();
  }

  private void evictFromSecondLevelCache() {
    if (persister.hasCache()) {
      SessionImplementor session = values.session;
      CollectionDataAccess cache = persister.getCacheAccessStrategy();
      cache.evict(
          cache.generateCacheKey(
              key.getKey(), persister, session.getFactory(), session.getTenantIdentifier()));
    }
  }
}
