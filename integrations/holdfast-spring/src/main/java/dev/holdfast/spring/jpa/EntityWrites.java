package dev.holdfast.spring.jpa;

import java.sql.Blob;
import java.sql.Clob;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.CascadeStyle;
import org.hibernate.engine.spi.CollectionEntry;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.SelfDirtinessTracker;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.type.CollectionType;
import org.hibernate.type.ComponentType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

/**
 * Finds and reverts what the next flush would write because of one managed entity. Each method
 * reads the entity again. None of them runs SQL.
 */
record EntityWrites(Values values, Object instance, EntityEntry entry) {

  /**
   * The writes at one time. It does not refer to its entity.
   *
   * @param attributes those that differed from their loaded values, by index
   * @param collections by role
   */
  record Pending(Map<Integer, Change> attributes, Map<String, CollectionWrites> collections) {
    static final Pending NONE = new Pending(Map.of(), Map.of());

    boolean isEmpty() {
      return attributes.isEmpty() && collections.isEmpty();
    }

    CollectionWrites of(String role) {
      return collections.getOrDefault(role, CollectionWrites.NONE);
    }
  }

  /** An attribute's loaded value, and a copy of the value that it had instead. */
  record Change(@Nullable Object loaded, @Nullable Object value) {}

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  Pending pending() {
    Object[] current = persister().getValues(instance);
    Object[] loaded = entry.getLoadedState();
    Pending pending = new Pending(new HashMap<>(0), new HashMap<>(0));
    // A read-only entity has no loaded state. Only its collections can be written.
    for (int i = 0; loaded != null && i < loaded.length; i++) {
      // A flush can leave an association's loaded value out of date, so keep each difference.
      if (loaded[i] != current[i]
          && (type(i).isAssociationType() || isWritten(i, loaded[i], current[i]))) {
        pending.attributes.put(i, new Change(loaded[i], copy(i, current[i])));
      }
    }
    forEachCollection(
        current,
        (collection, rows) -> {
          CollectionWrites writes = CollectionWrites.of(collection, rows);
          if (collection.isDirty() || writes.exceeds(CollectionWrites.NONE)) {
            pending.collections.put(rows.persister().getRole(), writes);
          }
        });
    return pending;
  }

  boolean exceeds(Pending earlier) {
    return hasNewValues(earlier)
        || pending().collections.entrySet().stream()
            .anyMatch(it -> it.getValue().exceeds(earlier.of(it.getKey())));
  }

  /** Ignores an empty collection or map that a getter has put in place of null. */
  boolean hasNewValues(Pending earlier) {
    return attributesChangedSince(earlier).stream()
        .anyMatch(i -> earlierValue(i, earlier) != null || !isEmpty(value(i)));
  }

  private static boolean isEmpty(@Nullable Object value) {
    return (value instanceof Collection<?> elements && elements.isEmpty())
        || (value instanceof Map<?, ?> map && map.isEmpty());
  }

  private List<Integer> attributesChangedSince(Pending earlier) {
    return pending().attributes.keySet().stream()
        .filter(this::isComparable)
        .filter(i -> isWritten(i, earlierValue(i, earlier), value(i)))
        .toList();
  }

  /** False if the value always looks changed, as when a getter wraps a collection. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private boolean isComparable(int i) {
    Object copy = copy(i, value(i));
    return type(i).isCollectionType() ? copy == value(i) : !isWritten(i, copy, value(i));
  }

  /** Marks the changed attributes whose new values the row already has as flushed. */
  void acceptStored(Object[] row, Pending earlier) {
    for (int i : attributesChangedSince(earlier)) {
      if (!type(i).isCollectionType() && isStored(i, row[i])) {
        loaded()[i] = copy(i, value(i));
        resetTracker();
      }
    }
  }

  private boolean isStored(int i, @Nullable Object column) {
    Object value = value(i);
    return values.same(type(i), column, value)
        || (!(value instanceof Blob || value instanceof Clob)
            && !values.same(type(i), column, loaded()[i])
            && Rounding.explainsDifference(value, column));
  }

  void revertAttributes(Pending earlier) {
    for (int i : attributesChangedSince(earlier)) {
      persister().setValue(instance, i, copy(i, earlierValue(i, earlier)));
      resetTracker();
    }
  }

  void revertCollections(Pending earlier) {
    forEachCollection(
        persister().getValues(instance),
        (collection, rows) ->
            CollectionWrites.of(collection, rows)
                .revertTo(earlier.of(rows.persister().getRole()), collection, rows));
  }

  /** Hibernate writes what a bytecode-enhanced entity has tracked, without comparing it. */
  private void resetTracker() {
    if (instance instanceof SelfDirtinessTracker tracker) {
      tracker.$$_hibernate_clearDirtyAttributes();
      attributesChangedSince(Pending.NONE)
          .forEach(i -> tracker.$$_hibernate_trackChange(persister().getPropertyNames()[i]));
    }
  }

  private void forEachCollection(
      Object[] attributes, BiConsumer<PersistentCollection<?>, CollectionRows> action) {
    if (!persister().hasCollections()) {
      return;
    }
    var context = values.session.getPersistenceContextInternal();
    Object[] loaded = entry.getLoadedState();
    for (int i = 0; loaded != null && i < loaded.length; i++) {
      // A getter may wrap the collection that Hibernate has given the entity.
      if (loaded[i] instanceof PersistentCollection
          && !(attributes[i] instanceof PersistentCollection)) {
        attributes[i] = loaded[i];
      }
    }
    for (Object value : Values.associations(persister().getPropertyTypes(), attributes)) {
      if ((value.getClass().isArray() ? context.getCollectionHolder(value) : value)
              instanceof PersistentCollection<?> collection
          && (collection.isDirty() || collection.wasInitialized())) {
        CollectionEntry known = context.getCollectionEntry(collection);
        CollectionPersister persister = known == null ? null : known.getLoadedPersister();
        if (persister != null && CollectionWrites.isTouched(collection, persister)) {
          action.accept(collection, new CollectionRows(values, persister));
        }
      }
    }
  }

  private boolean isWritten(int i, @Nullable Object old, @Nullable Object now) {
    boolean updatable = persister().getPropertyUpdateability()[i];
    return isWritten(type(i), persister().getPropertyCascadeStyles()[i], updatable, old, now);
  }

  /** Whether replacing one value with the other makes a flush write anything. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private boolean isWritten(
      Type type,
      CascadeStyle cascade,
      boolean updatable,
      @Nullable Object old,
      @Nullable Object now) {
    if (old == now || Values.isUnfetched(now)) {
      return false;
    } else if (Values.isUnfetched(old)) {
      // An enhanced entity creates its lazy collection at the first access.
      return updatable && !(now instanceof PersistentCollection);
    } else if (type instanceof ComponentType embeddable) {
      Object[] oldParts = Values.parts(embeddable, old);
      Object[] parts = Values.parts(embeddable, now);
      Type[] types = embeddable.getSubtypes();
      // No stream, because each lock compares every entity of its context.
      for (int i = 0; i < types.length; i++) {
        if (isWritten(types[i], embeddable.getCascadeStyle(i), updatable, oldParts[i], parts[i])) {
          return true;
        }
      }
      return false;
    } else if (type instanceof CollectionType collection) {
      var mappings = values.session.getFactory().getMappingMetamodel();
      return mappings.getCollectionDescriptor(collection.getRole()).isInverse()
          ? (old != null && cascade.hasOrphanDelete())
              || Values.flatten(now).skip(1).anyMatch(it -> values.isInsertedBy(cascade, it))
          : old != null || !isEmpty(now);
    }
    return !values.same(type, old, now)
        && (updatable
            || (Values.isReference(type)
                && (values.isInsertedBy(cascade, now) || values.isOrphanedBy(cascade, old))));
  }

  private @Nullable Object earlierValue(int i, Pending earlier) {
    Change change = earlier.attributes.get(i);
    return change == null ? loaded()[i] : rebase(type(i), change, loaded()[i]);
  }

  /** An inner lock's refresh may since have updated the other parts of a changed embeddable. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private @Nullable Object rebase(Type type, Change change, @Nullable Object loaded) {
    if (change.loaded == loaded || Values.isUnfetched(change.loaded)) {
      return change.value;
    }
    if (type instanceof ComponentType embeddable && change.value != null) {
      Object[] old = Values.parts(embeddable, change.loaded);
      Object[] parts = Values.parts(embeddable, change.value);
      Object[] now = Values.parts(embeddable, loaded);
      for (int i = 0; i < embeddable.getSubtypes().length; i++) {
        parts[i] = rebase(embeddable.getSubtypes()[i], new Change(old[i], parts[i]), now[i]);
      }
      return embeddable.replacePropertyValues(
          values.copy(type, change.value), parts, values.session);
    }
    boolean unchanged =
        type.isCollectionType()
            ? change.loaded == change.value
            : values.same(type, change.loaded, change.value);
    return unchanged ? loaded : change.value;
  }

  private @Nullable Object copy(int i, @Nullable Object value) {
    return Values.isPresent(value) ? type(i).deepCopy(value, values.session.getFactory()) : value;
  }

  private @Nullable Object value(int i) {
    return persister().getValue(instance, i);
  }

  private @Nullable Object[] loaded() {
    return Objects.requireNonNull(entry.getLoadedState());
  }

  private Type type(int i) {
    return persister().getPropertyTypes()[i];
  }

  private EntityPersister persister() {
    return entry.getPersister();
  }
}
