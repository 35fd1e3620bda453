package dev.holdfast.spring.jpa;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
   * @param attributes copies of the values that differed from the loaded ones, by index
   * @param collections by role
   */
  record Pending(
      Map<Integer, @Nullable Object> attributes, Map<String, CollectionWrites> collections) {
    static final Pending NONE = new Pending(Map.of(), Map.of());

    boolean isEmpty() {
      return attributes.isEmpty() && collections.isEmpty();
    }

    CollectionWrites of(String role) {
      return collections.getOrDefault(role, CollectionWrites.NONE);
    }
  }

  private interface CollectionAction {
    void run(String role, PersistentCollection<?> collection, CollectionRows rows);
  }

  Pending pending() {
    Object[] current = persister().getValues(instance);
    Object[] loaded = entry.getLoadedState();
    Pending pending = new Pending(new HashMap<>(0), new HashMap<>(0));
    // A read-only entity has no loaded state. Only its collections can be written.
    for (int i = 0; loaded != null && i < loaded.length; i++) {
      // A flush can leave an association's loaded value out of date, so keep each difference.
      if (loaded[i] != current[i]
          && (type(i).isAssociationType() || isWritten(i, loaded[i], current[i]))) {
        pending.attributes.put(i, copy(i, current[i]));
      }
    }
    forEachCollection(
        current,
        (role, collection, rows) -> {
          CollectionWrites writes = CollectionWrites.of(collection, rows);
          if (collection.isDirty() || writes.exceeds(CollectionWrites.NONE)) {
            pending.collections.put(role, writes);
          }
        });
    return pending;
  }

  boolean exceeds(Pending earlier) {
    return !attributesChangedSince(earlier).isEmpty()
        || pending().collections.entrySet().stream()
            .anyMatch(it -> it.getValue().exceeds(earlier.of(it.getKey())));
  }

  List<Integer> attributesChangedSince(Pending earlier) {
    return pending().attributes.keySet().stream()
        .filter(i -> isWritten(i, earlierValue(i, earlier), value(i)))
        // A value that differs from its own copy always looks changed.
        .filter(i -> !isWritten(i, copy(i, value(i)), value(i)))
        .toList();
  }

  /** Marks the changed attributes whose new values the row already has as flushed. */
  void acceptStored(Object[] row, Pending earlier) {
    for (int i : attributesChangedSince(earlier)) {
      if (!type(i).isCollectionType() && values.same(type(i), row[i], value(i))) {
        loaded()[i] = copy(i, value(i));
        resetTracker();
      }
    }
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
        (role, collection, rows) ->
            CollectionWrites.of(collection, rows).revertTo(earlier.of(role), collection, rows));
  }

  /** Hibernate writes what a bytecode-enhanced entity has tracked, without comparing it. */
  private void resetTracker() {
    if (instance instanceof SelfDirtinessTracker tracker
        && attributesChangedSince(Pending.NONE).isEmpty()) {
      tracker.$$_hibernate_clearDirtyAttributes();
    }
  }

  private void forEachCollection(Object[] attributes, CollectionAction action) {
    if (!persister().hasCollections()) {
      return;
    }
    var context = values.session.getPersistenceContextInternal();
    for (Object value : Values.associations(persister().getPropertyTypes(), attributes)) {
      if ((value.getClass().isArray() ? context.getCollectionHolder(value) : value)
              instanceof PersistentCollection<?> collection
          && (collection.isDirty() || collection.wasInitialized())) {
        CollectionEntry known = context.getCollectionEntry(collection);
        CollectionPersister persister = known == null ? null : known.getLoadedPersister();
        if (persister != null && CollectionWrites.isTouched(collection, persister)) {
          action.run(persister.getRole(), collection, new CollectionRows(values, persister));
        }
      }
    }
  }

  private boolean isWritten(int i, @Nullable Object old, @Nullable Object now) {
    boolean updatable = persister().getPropertyUpdateability()[i];
    return isWritten(type(i), persister().getPropertyCascadeStyles()[i], updatable, old, now);
  }

  /** Whether replacing one value with the other makes a flush write anything. */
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
      List<Object> elements = Values.flatten(now).skip(1).toList();
      return mappings.getCollectionDescriptor(collection.getRole()).isInverse()
          ? (old != null && cascade.hasOrphanDelete())
              || elements.stream().anyMatch(it -> values.isInsertedBy(cascade, it))
          : old != null || !elements.isEmpty();
    }
    return !values.same(type, old, now)
        && (updatable
            || (Values.isReference(type)
                && (values.isInsertedBy(cascade, now) || values.isOrphanedBy(cascade, old))));
  }

  private @Nullable Object earlierValue(int i, Pending earlier) {
    return earlier.attributes.containsKey(i) ? earlier.attributes.get(i) : loaded()[i];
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
