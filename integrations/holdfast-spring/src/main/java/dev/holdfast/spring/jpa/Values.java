package dev.holdfast.spring.jpa;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.hibernate.Hibernate;
import org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer;
import org.hibernate.engine.spi.CascadeStyle;
import org.hibernate.engine.spi.CascadingActions;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.property.access.spi.PropertyAccess;
import org.hibernate.proxy.HibernateProxy;
import org.hibernate.proxy.LazyInitializer;
import org.hibernate.type.ComponentType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

/**
 * Compares and converts entity attribute values between two Hibernate sessions: that of a locked
 * method's caller, and the temporary one in which {@link StoredState} loads fresh copies from the
 * database. Never relies on {@code equals} of entities or embeddables, and a comparison never
 * triggers loading.
 */
final class Values {

  final SessionImplementor session;

  /** Set once there are copies. */
  @Nullable PersistenceContext copies;

  Values(SessionImplementor session) {
    this.session = session;
  }

  static Set<Object> identitySet() {
    return Collections.newSetFromMap(new IdentityHashMap<>());
  }

  /** Returns a value and its elements, without proxies and without what is not loaded. */
  static Stream<Object> flatten(@Nullable Object value) {
    if (value == null || !Hibernate.isInitialized(value)) {
      return Stream.of();
    }
    Collection<?> elements =
        value instanceof Object[] array
            ? Arrays.asList(array)
            : value instanceof Map<?, ?> map
                ? map.values()
                : value instanceof Collection<?> collection ? collection : List.of();
    return Stream.<Object>concat(Stream.of(value), elements.stream())
        .filter(it -> it != null && Hibernate.isInitialized(it))
        .map(Hibernate::unproxy);
  }

  /** Returns the associations and collections among some attributes, also within embeddables. */
  static List<Object> associations(Type[] types, Object[] values) {
    List<Object> found = new ArrayList<>();
    for (int i = 0; i < types.length; i++) {
      if (isPresent(values[i]) && types[i] instanceof ComponentType embeddable) {
        found.addAll(associations(embeddable.getSubtypes(), parts(embeddable, values[i])));
      } else if (isPresent(values[i]) && types[i].isAssociationType()) {
        found.add(values[i]);
      }
    }
    return found;
  }

  /** Whether the value is the placeholder for an unloaded lazy attribute of an enhanced entity. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  static boolean isUnfetched(@Nullable Object value) {
    return value == LazyPropertyInitializer.UNFETCHED_PROPERTY;
  }

  static boolean isPresent(@Nullable Object value) {
    return value != null && !isUnfetched(value);
  }

  static boolean isReference(Type type) {
    return type.isEntityType() || type.isAnyType();
  }

  /**
   * Whether two values would be stored identically. Collections always compare as equal, because
   * they are merged separately.
   */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  boolean same(Type type, @Nullable Object one, @Nullable Object other) {
    return one == other || Objects.equals(comparisonKey(type, one), comparisonKey(type, other));
  }

  /** Returns a key that is equal for two values if they would be stored identically. */
  @Nullable Object comparisonKey(Type type, @Nullable Object value) {
    if (type instanceof ComponentType embeddable) {
      // An embeddable whose parts are all null gets the same key as null, because Hibernate loads
      // such an embeddable as null.
      List<@Nullable Object> parts = new ArrayList<>();
      Object[] values = parts(embeddable, value);
      Type[] types = embeddable.getSubtypes();
      for (int i = 0; i < types.length; i++) {
        parts.add(comparisonKey(types[i], values[i]));
      }
      if (value == null || parts.stream().allMatch(Objects::isNull)) {
        return null;
      }
      parts.add(value.getClass());
      return parts;
    }
    if (value == null || type.isCollectionType()) {
      return null;
    }
    if (isReference(type)) {
      EntityKey key = key(value);
      return key == null ? new UnsavedEntityKey(value) : key;
    }
    return new BasicValueKey(type, value, session);
  }

  /** Returns the entity's key, or null if it has no id yet. */
  @Nullable EntityKey key(Object entity) {
    LazyInitializer proxy = HibernateProxy.extractLazyInitializer(entity);
    if (proxy != null) {
      EntityPersister persister =
          session.getFactory().getMappingMetamodel().getEntityDescriptor(proxy.getEntityName());
      return session.generateEntityKey(proxy.getInternalIdentifier(), persister);
    }
    EntityEntry entry = session.getPersistenceContextInternal().getEntry(entity);
    if (entry == null) {
      entry = entryOfCopy(entity);
    }
    if (entry != null) {
      return entry.getEntityKey();
    }
    EntityPersister persister = session.getEntityPersister(null, entity);
    Object id = persister.getIdentifier(entity, session);
    return id == null || Boolean.TRUE.equals(persister.isTransient(entity, session))
        ? null
        : session.generateEntityKey(id, persister);
  }

  private @Nullable EntityEntry entryOfCopy(Object entity) {
    return copies == null ? null : copies.getEntry(entity);
  }

  /** Whether the value is an entity that a flush has yet to insert, directly or by a cascade. */
  boolean isUnsaved(@Nullable Object entity) {
    if (entity == null || entity instanceof HibernateProxy || entryOfCopy(entity) != null) {
      return false;
    }
    EntityEntry entry = session.getPersistenceContextInternal().getEntry(entity);
    return entry == null || !entry.isExistsInDatabase();
  }

  /** Whether a flush inserts the entity because an association with this cascade refers to it. */
  boolean isInsertedBy(CascadeStyle cascade, @Nullable Object entity) {
    return cascade.doCascade(CascadingActions.PERSIST_ON_FLUSH) && isUnsaved(entity);
  }

  /** Whether a flush deletes the entity because such an association no longer refers to it. */
  boolean isOrphanedBy(CascadeStyle cascade, @Nullable Object entity) {
    return cascade.hasOrphanDelete() && entity != null && session.contains(entity);
  }

  /**
   * Converts a stored value to the form in which the caller's session would load it.
   *
   * @param replaced the attribute's current value in the caller's session; its collections are kept
   * @param owner the entity or embeddable that has the attribute
   */
  @Nullable Object toCallerValue(
      Type type, @Nullable Object value, @Nullable Object replaced, Object owner) {
    if (type.isCollectionType()) {
      return replaced;
    }
    if (value == null) {
      return null;
    }
    if (isReference(type)) {
      EntityKey key = Objects.requireNonNull(key(value));
      boolean eager = Hibernate.isInitialized(value);
      Object entity = session.internalLoad(key.getEntityName(), key.getIdentifier(), eager, false);
      if (eager) {
        Hibernate.initialize(entity);
      }
      return entity;
    }
    Object copy = copy(type, value);
    if (type instanceof ComponentType embeddable) {
      Object[] parts = parts(embeddable, value);
      Object[] replacedParts = parts(embeddable, replaced);
      Type[] types = embeddable.getSubtypes();
      for (int i = 0; i < types.length; i++) {
        parts[i] = toCallerValue(types[i], parts[i], replacedParts[i], copy);
      }
      copy = embeddable.replacePropertyValues(copy, parts, session);
      PropertyAccess parent =
          embeddable.mappingModelPart().getParentInjectionAttributePropertyAccess();
      if (parent != null) {
        Objects.requireNonNull(parent.getSetter()).set(copy, owner);
      }
    }
    return copy;
  }

  Object copy(Type type, Object value) {
    return Objects.requireNonNull(type.deepCopy(value, session.getFactory()));
  }

  static Object[] parts(ComponentType type, @Nullable Object embeddable) {
    return embeddable == null
        ? new Object[type.getSubtypes().length]
        : type.getPropertyValues(embeddable);
  }

  private record UnsavedEntityKey(Object entity) {
    @Override
    @SuppressWarnings("ReferenceEquality") // Compares identities.
    public boolean equals(@Nullable Object other) {
      return other instanceof UnsavedEntityKey that && entity == that.entity;
    }

    @Override
    public int hashCode() {
      return System.identityHashCode(entity);
    }
  }

  private record BasicValueKey(Type type, Object value, SessionImplementor session) {
    @Override
    public boolean equals(@Nullable Object other) {
      if (!(other instanceof BasicValueKey that)) {
        return false;
      }
      // For mutable types, also compare the serialized forms, because classes that are converted or
      // stored as JSON often do not implement equals.
      return type.isEqual(value, that.value)
          || (type.isMutable() && Objects.deepEquals(serialized(), that.serialized()));
    }

    private @Nullable Object serialized() {
      return type.disassemble(value, session, null);
    }

    @Override
    public int hashCode() {
      return type.isMutable() ? 0 : type.getHashCode(value);
    }
  }
}
