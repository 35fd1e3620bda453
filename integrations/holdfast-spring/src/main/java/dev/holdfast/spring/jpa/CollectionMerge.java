package dev.holdfast.spring.jpa;

import dev.holdfast.spring.jpa.Elements.Element;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.collection.spi.PersistentIdentifierBag;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.Status;
import org.hibernate.persister.collection.CollectionPersister;
import org.jspecify.annotations.Nullable;

/**
 * Merges a Hibernate collection with its database rows after a lock is acquired: reloads it if the
 * rows have changed, then reapplies the caller's unflushed additions and removals. It compares
 * three versions: {@code loaded} (the session's snapshot), {@code current} (in memory) and {@code
 * stored} (in the database).
 *
 * <p>The owning entity gets a new collection object, as it does from {@code EntityManager.refresh},
 * because the caller may be iterating over the old one. Only a collection that is an argument of
 * the {@code @Locked} method is refilled in place.
 */
final class CollectionMerge {

  private final ManagedCollection collection;
  private final PersistentCollection<?> instance;
  private final CollectionPersister persister;
  private final Values values;
  private final Elements elements;

  private List<Element> stored = List.of();
  private List<Element> added = List.of();
  private List<Element> removed = List.of();
  private boolean stale;
  private boolean refillInPlace;

  CollectionMerge(ManagedCollection collection, Values values) {
    this.collection = collection;
    this.values = values;
    instance = collection.instance();
    persister = collection.persister();
    elements = new Elements(collection, values);
  }

  boolean isChangedByCaller() {
    return isReplaced()
        || instance.hasQueuedOperations()
        || (instance.wasInitialized()
            && !Elements.same(elements.ofSnapshot(), elements.of(instance)));
  }

  boolean incrementsVersion() {
    return collection.isVersioned() && isChangedByCaller();
  }

  boolean isStale() {
    return stale;
  }

  /** Whether the caller has assigned another collection, so that a flush deletes all the rows. */
  private boolean isReplaced() {
    ManagedEntity owner = collection.owner();
    Object value = instance.getValue();
    // A bytecode-enhanced entity does not reference a lazy collection before the first access, so a
    // missing reference alone does not mean that it was replaced.
    return (instance.wasInitialized() || owner.referencedWhenLoaded(value))
        && !owner.references(value);
  }

  /** Plans the merge without modifying anything. */
  void plan(StoredState state, Arguments arguments) throws MergeConflictException {
    if (!instance.wasInitialized()) {
      return;
    }
    stored = elements.of(state.collection(collection));
    List<Element> current = elements.of(instance);
    List<Element> loaded = elements.ofSnapshot();
    if (persister.isInverse() && instance.isDirty()) {
      loaded = withoutQueuedChanges(loaded);
    }
    added = Elements.minus(current, loaded);
    removed = Elements.minus(loaded, current);
    boolean unchanged = added.isEmpty() && removed.isEmpty();
    if (Elements.same(loaded, stored)) {
      // The database has the same elements as the snapshot. Reload only if their order has changed,
      // which happens if @OrderBy sorts by an attribute that another writer has updated.
      stale =
          unchanged
              && (persister.hasOrdering() || persister.hasManyToManyOrdering())
              && !instance.isDirty()
              && !Elements.sameOrder(current, stored)
              && !isReplaced();
    } else if (isReplaced() || !(unchanged || isMergeable(loaded))) {
      throw collection.owner().changedByBoth(collection.path());
    } else {
      stale = true;
    }
    refillInPlace =
        stale
            && !persister.isArray()
            // An identifier bag cannot be refilled, because only loading it sets its row ids.
            && !(instance instanceof PersistentIdentifierBag)
            && arguments.contains(instance);
  }

  /**
   * Returns the snapshot without the changes that Hibernate queued before an inverse collection was
   * initialized. The snapshot includes those changes, although they are not in the database.
   */
  private List<Element> withoutQueuedChanges(List<Element> snapshot) {
    List<Element> loaded = new ArrayList<>(snapshot);
    for (Element element : Elements.minus(snapshot, stored)) {
      if (hasUnflushedMembershipChange(element.value())) {
        loaded.remove(position(loaded, element));
      }
    }
    for (Element element : Elements.minus(stored, snapshot)) {
      if (hasUnflushedMembershipChange(values.managed(element.value()))) {
        loaded.add(element);
      }
    }
    return loaded;
  }

  /** Whether the next flush inserts an element, deletes it, or moves it to another owner. */
  private boolean hasUnflushedMembershipChange(@Nullable Object element) {
    if (values.isUnsaved(element)) {
      return true;
    }
    Object entity = values.managed(element);
    if (entity == null) {
      return false;
    }
    EntityEntry entry = collection.owner().session.getPersistenceContextInternal().getEntry(entity);
    if (entry.getStatus() == Status.DELETED) {
      return true;
    }
    int ownerIndex = List.of(entry.getPersister().getPropertyNames()).indexOf(mappedBy());
    return ownerIndex >= 0
        && entry.getLoadedState() != null
        && !values.same(
            entry.getPersister().getPropertyTypes()[ownerIndex],
            entry.getLoadedState()[ownerIndex],
            entry.getPersister().getValue(entity, ownerIndex));
  }

  private String mappedBy() {
    return Objects.requireNonNullElse(persister.getMappedByProperty(), "");
  }

  private boolean isMergeable(List<Element> loaded) {
    if (persister.hasIndex() && !(instance instanceof Map)) {
      // An indexed list cannot be merged: the other writer's changes may have shifted the positions
      // that the caller's changes refer to.
      return false;
    }
    if (persister.hasIndex()) {
      List<Element> storedChanges = Elements.minus(stored, loaded);
      storedChanges.addAll(Elements.minus(loaded, stored));
      return storedChanges.stream().noneMatch(it -> hasKey(added, it) || hasKey(removed, it));
    }
    // It is a conflict if both the caller and another writer removed the same value, because each
    // may have replaced it with an edited value.
    return collection.elementType().isEntityType() || Elements.minus(removed, stored).isEmpty();
  }

  private static boolean hasKey(List<Element> entries, Element entry) {
    return entries.stream()
        .anyMatch(it -> Objects.equals(it.comparisonKey().get(0), entry.comparisonKey().get(0)));
  }

  private static int position(List<Element> elements, Element element) {
    for (int i = 0; i < elements.size(); i++) {
      if (elements.get(i).comparisonKey().equals(element.comparisonKey())) {
        return i;
      }
    }
    return -1;
  }

  void apply() {
    if (stale) {
      Object reloaded = refillInPlace ? refill() : collection.reload();
      if (reloaded instanceof PersistentCollection<?> target) {
        reapplyChanges(target);
      }
    } else if (!instance.wasInitialized() && !instance.isDirty()) {
      // Called only to clear the size that an uninitialized collection may have cached.
      instance.postAction();
    }
  }

  private Object refill() {
    Object owner = collection.owner().instance;
    if (instance instanceof Map<?, ?> map) {
      map.clear();
    } else {
      ((Collection<?>) instance).clear();
    }
    for (Element element : stored) {
      Object index =
          persister.hasIndex()
              ? values.toCallerValue(collection.indexType(), element.index(), null, owner)
              : null;
      add(
          instance,
          index,
          values.toCallerValue(collection.elementType(), element.value(), null, owner));
    }
    HibernateVersions.postInitialize(collection.entry(), instance, collection.owner().session);
    instance.clearDirty();
    collection.evictFromSecondLevelCache();
    return instance;
  }

  private void reapplyChanges(PersistentCollection<?> target) {
    if (added.isEmpty() && removed.isEmpty()) {
      return;
    }
    List<Element> present = elements.of(target);
    for (Element element : removed) {
      int position = position(present, element);
      if (position >= 0) {
        Element found = present.remove(position);
        if (target instanceof Map<?, ?> map) {
          map.remove(found.index());
        } else {
          ((Collection<?>) target).remove(found.value());
        }
      }
    }
    boolean unique = target instanceof Set || collection.elementType().isEntityType();
    for (Element element : unique ? Elements.minus(added, present) : added) {
      add(target, element.index(), element.value());
    }
  }

  // The casts are safe, because the elements come from a collection with the same mapping.
  @SuppressWarnings("unchecked")
  private static void add(Object target, @Nullable Object index, @Nullable Object value) {
    if (target instanceof Map) {
      ((Map<@Nullable Object, @Nullable Object>) target).put(index, value);
      return;
    }
    Collection<@Nullable Object> collection = (Collection<@Nullable Object>) target;
    while (index instanceof Integer position && collection.size() < position) {
      collection.add(null);
    }
    collection.add(value);
  }
}
