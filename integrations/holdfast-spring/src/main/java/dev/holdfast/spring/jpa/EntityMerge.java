package dev.holdfast.spring.jpa;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.hibernate.LockMode;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.type.ComponentType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

/**
 * Merges one Hibernate entity with its database row after a lock is acquired, keeping the caller's
 * unflushed changes. Each attribute has three values: {@code loaded} (as the session last read or
 * wrote it), {@code current} (in the entity) and {@code stored} (in the database).
 */
final class EntityMerge {

  private final ManagedEntity entity;
  private final EntityPersister persister;
  private final Values values;
  private final Type[] types;
  private final Object[] current;
  private final Object[] loaded;
  private final Object[] stored;

  /** The entity's entry as loaded from the database; null if its row has been deleted. */
  private final @Nullable EntityEntry storedEntry;

  private final BitSet staleAttributes = new BitSet();
  private final List<CollectionMerge> collections = new ArrayList<>();
  private boolean staleWithUnflushedChanges;

  /** Plans the merge without modifying anything. */
  EntityMerge(ManagedEntity entity, StoredState state, Values values, Arguments arguments)
      throws MergeConflictException {
    this.entity = entity;
    this.values = values;
    persister = entity.persister;
    types = persister.getPropertyTypes();
    current = persister.getValues(entity.instance);
    // A read-only entity has no loaded state. Treat it as unchanged by the caller, because
    // Hibernate would never write its changes.
    loaded = entity.entry.getLoadedState() == null ? current : entity.entry.getLoadedState();
    storedEntry = state.entry(entity);
    stored = storedEntry == null ? loaded : state.attributes(entity, storedEntry, loaded);
    for (ManagedCollection collection : entity.collections) {
      collections.add(new CollectionMerge(collection, values));
    }
    if (storedEntry == null) {
      checkDeletion(arguments);
      return;
    }
    checkVersion(storedEntry);
    if (!entity.isRemoved()) {
      findStaleAttributes();
      for (CollectionMerge collection : collections) {
        collection.plan(state, arguments);
      }
      staleWithUnflushedChanges = isStale() && hasChangedAttributes();
    }
  }

  private void checkDeletion(Arguments arguments) throws MergeConflictException {
    if (entity.isRemoved()
        || hasChangedAttributes()
        || checksVersionAtCommit()
        || collections.stream().anyMatch(CollectionMerge::isChangedByCaller)) {
      throw entity.conflict("has unflushed changes, but its row has been deleted");
    }
    if (arguments.contains(entity.instance)) {
      // The merge would detach this entity because its row is gone. Fail instead, or the method's
      // changes to the argument would be dropped without an error.
      throw entity.conflict("is an argument, but its row has been deleted");
    }
  }

  private void checkVersion(EntityEntry storedEntry) throws MergeConflictException {
    Object version = entity.entry.getVersion();
    if (versionDiffers(storedEntry)
        && !Rounding.explainsDifference(version, storedEntry.getVersion())
        && (entity.isRemoved()
            || hasChangedAttributes()
            || checksVersionAtCommit()
            || collections.stream().anyMatch(CollectionMerge::incrementsVersion))) {
      throw entity.conflict(
          (checksVersionAtCommit() ? "is locked optimistically" : "has unflushed changes")
              + " at version "
              + version
              + ", but the database has version "
              + storedEntry.getVersion());
    }
  }

  private boolean versionDiffers(EntityEntry storedEntry) {
    return persister.isVersioned()
        && !values.same(
            persister.getVersionType(), entity.entry.getVersion(), storedEntry.getVersion());
  }

  private boolean checksVersionAtCommit() {
    LockMode mode = entity.entry.getLockMode();
    return mode == LockMode.OPTIMISTIC || mode == LockMode.OPTIMISTIC_FORCE_INCREMENT;
  }

  private boolean hasChangedAttributes() {
    for (int i = 0; i < types.length; i++) {
      if (takesPartInMerge(i)
          && isUpdatable(i)
          && (Values.isUnfetched(loaded[i]) || !values.same(types[i], loaded[i], current[i]))) {
        return true;
      }
    }
    return false;
  }

  /** False for collections, unloaded lazy attributes, and Hibernate's synthetic attributes. */
  private boolean takesPartInMerge(int i) {
    String name = persister.getPropertyNames()[i];
    return !types[i].isCollectionType()
        && !Values.isUnfetched(current[i])
        && !(name.startsWith("_") && name.endsWith("Backref"))
        && !(types[i] instanceof ComponentType virtual && virtual.isEmbedded());
  }

  /** False for formulas, read-only columns and the inverse side of a one-to-one. */
  private boolean isUpdatable(int i) {
    return persister.getPropertyUpdateability()[i];
  }

  private void findStaleAttributes() throws MergeConflictException {
    for (int i = 0; i < types.length; i++) {
      if (!takesPartInMerge(i) || Values.isUnfetched(loaded[i])) {
        continue;
      }
      String name = persister.getPropertyNames()[i];
      boolean differs = !values.same(types[i], loaded[i], stored[i]);
      if (isUpdatable(i)) {
        if (differs) {
          checkMergeable(name, types[i], loaded[i], current[i], stored[i]);
        }
      } else if (Values.isReference(types[i])) {
        // This is a non-updatable association, such as the inverse side of a one-to-one. A flush
        // does not update its loaded value, so comparing loaded with current cannot reveal an
        // unflushed change. Report a conflict only if the caller has assigned an unsaved entity.
        if (differs
            && values.isUnsaved(current[i])
            && !values.same(types[i], current[i], stored[i])) {
          throw entity.changedByBoth(name);
        }
        differs |= values.isDeleted(current[i]);
      }
      staleAttributes.set(i, differs);
    }
  }

  /**
   * Throws if both the caller and another writer changed the attribute. Identical changes conflict
   * too: each may have added 1 to the same balance.
   */
  private void checkMergeable(
      String name,
      Type type,
      @Nullable Object loaded,
      @Nullable Object current,
      @Nullable Object stored)
      throws MergeConflictException {
    if (values.same(type, loaded, current)
        || values.same(type, loaded, stored)
        || Rounding.explainsDifference(loaded, stored)) {
      return;
    }
    if (!(type instanceof ComponentType embeddable) || !sameClass(loaded, current, stored)) {
      throw entity.changedByBoth(name);
    }
    Object[] loadedParts = Values.parts(embeddable, loaded);
    Object[] currentParts = Values.parts(embeddable, current);
    Object[] storedParts = Values.parts(embeddable, stored);
    for (int i = 0; i < embeddable.getSubtypes().length; i++) {
      checkMergeable(
          name + "." + embeddable.getPropertyNames()[i],
          embeddable.getSubtypes()[i],
          loadedParts[i],
          currentParts[i],
          storedParts[i]);
    }
  }

  private static boolean sameClass(
      @Nullable Object loaded, @Nullable Object current, @Nullable Object stored) {
    return current != null
        && stored != null
        && current.getClass() == stored.getClass()
        && (loaded == null || loaded.getClass() == current.getClass());
  }

  private boolean isStale() {
    return !staleAttributes.isEmpty() || collections.stream().anyMatch(CollectionMerge::isStale);
  }

  void detachIfDeleted() {
    if (storedEntry == null) {
      entity.detach();
    }
  }

  void applyToAttributes() {
    if (storedEntry == null || staleAttributes.isEmpty()) {
      return;
    }
    for (int i = staleAttributes.nextSetBit(0); i >= 0; i = staleAttributes.nextSetBit(i + 1)) {
      Object value =
          isUpdatable(i)
              ? merged(types[i], loaded[i], current[i], stored[i], entity.instance)
              : values.toCallerValue(types[i], stored[i], current[i], entity.instance);
      entity.set(i, value, values.toCallerValue(types[i], stored[i], loaded[i], entity.instance));
    }
    EntityEntry entry = entity.entry;
    if (versionDiffers(storedEntry) && !staleWithUnflushedChanges) {
      // postUpdate is the only way to set the version. It also records a write lock that the
      // session does not hold, so restore the lock mode.
      LockMode mode = entry.getLockMode();
      entry.postUpdate(entity.instance, entry.getLoadedState(), storedEntry.getVersion());
      entry.setLockMode(mode);
    }
    entity.evictFromSecondLevelCache();
  }

  /**
   * Returns an attribute's merged value. An embeddable is copied rather than modified, because the
   * application may share the instance, for example as a constant.
   */
  private @Nullable Object merged(
      Type type,
      @Nullable Object loaded,
      @Nullable Object current,
      @Nullable Object stored,
      Object owner) {
    if (values.same(type, loaded, stored)) {
      return current;
    }
    if (values.same(type, loaded, current)) {
      return values.toCallerValue(type, stored, current, owner);
    }
    if (current == null || !(type instanceof ComponentType embeddable)) {
      // All three values differ, but checkMergeable has found that the stored value differs from
      // the loaded one only by rounding. Keep the caller's change.
      return current;
    }
    Object copy = values.copy(type, current);
    Object[] loadedParts = Values.parts(embeddable, loaded);
    Object[] parts = Values.parts(embeddable, current);
    Object[] storedParts = Values.parts(embeddable, stored);
    for (int i = 0; i < embeddable.getSubtypes().length; i++) {
      parts[i] =
          merged(embeddable.getSubtypes()[i], loadedParts[i], parts[i], storedParts[i], copy);
    }
    return embeddable.replacePropertyValues(copy, parts, entity.session);
  }

  void applyToCollections() {
    if (storedEntry != null) {
      collections.forEach(CollectionMerge::apply);
    }
  }

  /**
   * Fires {@code @PostLoad} so that listeners can recompute derived fields, unless that could undo
   * unflushed changes.
   */
  void notifyListeners() {
    if (isStale()
        && !staleWithUnflushedChanges
        // Skip the event for the following lock modes, because Hibernate's listener would check or
        // increment the version a second time.
        && !checksVersionAtCommit()
        && entity.entry.getLockMode() != LockMode.PESSIMISTIC_FORCE_INCREMENT) {
      entity.firePostLoad();
    }
  }
}
