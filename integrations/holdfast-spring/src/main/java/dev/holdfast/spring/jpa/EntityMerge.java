package dev.holdfast.spring.jpa;

import jakarta.persistence.OptimisticLockException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.hibernate.LockMode;
import org.hibernate.cache.spi.access.EntityDataAccess;
import org.hibernate.engine.spi.EntityEntry;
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
 * Merges one Hibernate entity with its database row after a lock is acquired, keeping the caller's
 * unflushed changes. Each attribute has three values: {@code loaded} (as the session last read or
 * wrote it), {@code current} (in the entity) and {@code stored} (in the database).
 */
final class EntityMerge {

  /** Not Hibernate's own exception, whose translation loads the entity after the rollback. */
  static final class Conflict extends OptimisticLockException {
    private static final long serialVersionUID = 1L;

    final transient EntityEntry entry;

    Conflict(EntityEntry entry, String problem) {
      super(entry.getEntityName() + " with id " + entry.getId() + " " + problem);
      this.entry = entry;
    }
  }

  private interface Merged {
    @Nullable Object valueFor(Object owner);
  }

  final Values values;
  final Object instance;
  final EntityEntry entry;
  final EntityPersister persister;
  final Object[] loaded;
  final boolean withLargeCollections;
  final List<CollectionMerge> collections = new ArrayList<>();

  private final SessionImplementor session;
  private final Type[] types;
  private final Object[] current;
  private final Map<Integer, Merged> staleAttributes = new TreeMap<>();
  private Object[] stored;
  private @Nullable Object storedVersion;
  private boolean deleted;
  private boolean changed;

  EntityMerge(Values values, Object instance, EntityEntry entry, boolean withLargeCollections) {
    this.values = values;
    this.instance = instance;
    this.entry = entry;
    this.withLargeCollections = withLargeCollections;
    session = values.session;
    persister = entry.getPersister();
    types = persister.getPropertyTypes();
    current = persister.getValues(instance);
    // A read-only entity has no loaded state, and Hibernate would never write its changes.
    loaded = entry.getLoadedState() == null ? current : entry.getLoadedState();
    stored = loaded;
  }

  /** Whether the next flush writes the entity or one of its collections. */
  boolean isChanged() {
    return isRemoved()
        || hasChangedAttributes()
        || collections.stream().anyMatch(CollectionMerge::isChanged);
  }

  boolean isRemoved() {
    return entry.getStatus() == Status.DELETED;
  }

  /**
   * Plans the merge without modifying anything.
   *
   * @param computed whether the loaded values may never have been those of the row
   * @param used whether the method has already worked with the loaded values
   * @throws Conflict if a change would be lost
   */
  void plan(StoredState state, Set<Object> arguments, boolean computed, boolean used)
      throws SQLException {
    EntityEntry copy = state.entry(this);
    deleted = copy == null;
    if (copy == null) {
      if (isChanged() || checksVersionAtCommit()) {
        throw new Conflict(entry, "has unflushed changes, but its row has been deleted");
      }
      if (arguments.contains(instance)) {
        // Detaching it would drop the method's changes to it without an error.
        throw new Conflict(entry, "is an argument, but its row has been deleted");
      }
      return;
    }
    changed = hasChangedAttributes();
    storedVersion = copy.getVersion();
    checkVersion();
    if (isRemoved()) {
      return;
    }
    if (!computed || !persister.isVersioned() || versionDiffers()) {
      stored = state.attributes(copy, loaded);
      for (int i = 0; i < types.length; i++) {
        if (takesPartInMerge(i) && !Values.isUnfetched(loaded[i])) {
          planAttribute(i, state, computed, used);
        }
      }
    }
    for (CollectionMerge collection : collections) {
      collection.plan(state, arguments);
    }
  }

  Conflict changedByBoth(String attribute) {
    return new Conflict(
        entry,
        "has an unflushed change to '%s', which has also changed in the database since it was loaded"
            .formatted(attribute));
  }

  private void checkVersion() {
    if (versionDiffers()
        && !Rounding.explainsDifference(entry.getVersion(), storedVersion)
        && (isRemoved()
            || changed
            || checksVersionAtCommit()
            || collections.stream().anyMatch(CollectionMerge::incrementsVersion))) {
      throw new Conflict(
          entry,
          (checksVersionAtCommit() ? "is locked optimistically" : "has unflushed changes")
              + " at version %s, but the database has version %s"
                  .formatted(entry.getVersion(), storedVersion));
    }
  }

  private boolean versionDiffers() {
    return persister.isVersioned()
        && !values.same(persister.getVersionType(), entry.getVersion(), storedVersion);
  }

  private boolean checksVersionAtCommit() {
    LockMode mode = entry.getLockMode();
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

  private void planAttribute(int i, StoredState state, boolean computed, boolean used) {
    String name = persister.getPropertyNames()[i];
    boolean differs = !values.same(types[i], loaded[i], stored[i]);
    if (isUpdatable(i) && differs) {
      staleAttributes.put(i, merge(name, types[i], loaded[i], current[i], stored[i]));
      if (used && !computed && !Rounding.explainsDifference(loaded[i], stored[i])) {
        throw new Conflict(entry, "was changed while its '" + name + "' was out of date");
      }
    } else if (!isUpdatable(i) && !(used && computed)) {
      Object reference = Values.isReference(types[i]) ? current[i] : null;
      // A flush does not update the loaded value of an inverse one-to-one, so only an unsaved
      // entity reveals an unflushed change.
      if (differs && values.isUnsaved(reference) && !values.same(types[i], reference, stored[i])) {
        throw changedByBoth(name);
      }
      if (differs || (reference != null && state.isDeleted(values.key(reference)))) {
        staleAttributes.put(i, it -> values.toCallerValue(types[i], stored[i], current[i], it));
      }
    }
  }

  /**
   * Plans the merge of one value. Throws if both sides changed it, even identically: each may have
   * added 1 to the same balance.
   */
  private Merged merge(
      String name,
      Type type,
      @Nullable Object old,
      @Nullable Object mine,
      @Nullable Object theirs) {
    if (values.same(type, old, theirs)) {
      return owner -> mine;
    } else if (values.same(type, old, mine)) {
      return owner -> values.toCallerValue(type, theirs, mine, owner);
    } else if (Rounding.explainsDifference(old, theirs)) {
      return owner -> mine;
    }
    if (!(type instanceof ComponentType embeddable)
        || mine == null
        || !mine.getClass().isInstance(theirs)
        || Stream.of(old, theirs).anyMatch(it -> it != null && it.getClass() != mine.getClass())) {
      throw changedByBoth(name);
    }
    Object[] oldParts = Values.parts(embeddable, old);
    Object[] parts = Values.parts(embeddable, mine);
    Object[] theirParts = Values.parts(embeddable, theirs);
    List<Merged> merged = new ArrayList<>();
    for (int i = 0; i < embeddable.getSubtypes().length; i++) {
      String path = name + "." + embeddable.getPropertyNames()[i];
      merged.add(merge(path, embeddable.getSubtypes()[i], oldParts[i], parts[i], theirParts[i]));
    }
    return owner -> {
      // The application may share the instance, for example as a constant.
      Object copy = values.copy(type, mine);
      for (int i = 0; i < merged.size(); i++) {
        parts[i] = merged.get(i).valueFor(copy);
      }
      return embeddable.replacePropertyValues(copy, parts, session);
    };
  }

  boolean hasStaleAttributes() {
    return !staleAttributes.isEmpty();
  }

  /** {@code EntityManager.detach} would cascade to children whose rows still exist. */
  void detachIfDeleted() {
    if (deleted) {
      collections.forEach(CollectionMerge::detach);
      HibernateVersions.removeEntity(session.getPersistenceContextInternal(), entry.getEntityKey());
      session.getPersistenceContextInternal().removeEntry(instance);
      evictFromSecondLevelCache();
    }
  }

  void applyToAttributes() {
    if (staleAttributes.isEmpty()) {
      return;
    }
    staleAttributes.forEach((i, merged) -> {
      persister.setValue(instance, i, merged.valueFor(instance));
      loaded[i] = values.toCallerValue(types[i], stored[i], loaded[i], instance);
    });
    if (versionDiffers() && !changed) {
      // postUpdate is the only way to set the version. It also records a write lock that the
      // session does not hold, so restore the lock mode.
      LockMode mode = entry.getLockMode();
      entry.postUpdate(instance, entry.getLoadedState(), storedVersion);
      entry.setLockMode(mode);
    }
    evictFromSecondLevelCache();
  }

  /** Whether an attribute, possibly inside an embeddable, has or had this collection. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  boolean references(Object collection, boolean whenLoaded) {
    return Values.associations(types, whenLoaded ? loaded : current).stream()
        .anyMatch(it -> it == collection);
  }

  /** Replaces one collection with another, without making the entity dirty. */
  void replace(Object collection, Object replacement) {
    Object[] attributes = persister.getValues(instance);
    int i = replace(types, attributes, collection, replacement);
    if (i >= 0) {
      persister.setValue(instance, i, attributes[i]);
    }
    replace(types, loaded, collection, replacement);
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private int replace(Type[] types, Object[] parts, Object collection, Object replacement) {
    for (int i = 0; i < types.length; i++) {
      if (parts[i] == collection) {
        parts[i] = replacement;
        return i;
      }
      if (types[i] instanceof ComponentType embeddable && Values.isPresent(parts[i])) {
        Object[] inner = embeddable.getPropertyValues(parts[i]);
        if (replace(embeddable.getSubtypes(), inner, collection, replacement) >= 0) {
          parts[i] = embeddable.replacePropertyValues(parts[i], inner, session);
          return i;
        }
      }
    }
    return -1;
  }

  /** The second-level cache may be the source of the stale state. */
  private void evictFromSecondLevelCache() {
    if (persister.canWriteToCache()) {
      EntityDataAccess cache = persister.getCacheAccessStrategy();
      cache.evict(
          cache.generateCacheKey(
              entry.getId(), persister, session.getFactory(), session.getTenantIdentifier()));
    }
  }

  /** Lets listeners recompute derived fields, unless that could undo unflushed changes. */
  void firePostLoad() {
    if ((hasStaleAttributes() || collections.stream().anyMatch(CollectionMerge::isStale))
        && !changed
        // Hibernate's own listener would check or increment the version a second time.
        && !checksVersionAtCommit()
        && entry.getLockMode() != LockMode.PESSIMISTIC_FORCE_INCREMENT) {
      PostLoadEvent event = new PostLoadEvent(session.asEventSource());
      event.setEntity(instance).setId(entry.getId()).setPersister(persister);
      var listeners = session.getFactory().getEventEngine().getListenerRegistry();
      listeners
          .getEventListenerGroup(EventType.POST_LOAD)
          .fireEventOnEachListener(event, PostLoadEventListener::onPostLoad);
    }
  }
}
