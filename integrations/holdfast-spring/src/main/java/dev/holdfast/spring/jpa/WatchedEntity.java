package dev.holdfast.spring.jpa;

import jakarta.persistence.Version;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.event.spi.PreUpdateEvent;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.type.ComponentType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** An entity's earlier field values. Getters and converters are avoided: they could run SQL. */
final class WatchedEntity {
  private record Value(Type type, @Nullable Object value) {}

  final EntityPersister type;
  private final EntityKey key;
  private final Object entity;

  /** The instance that last wrote the row, which after a merge is a copy. */
  private Object writer;

  /** The states of the entity and the writer; empty until their transaction has ended. */
  private List<List<Value>> saved = List.of();

  WatchedEntity(SessionImplementor session, Object entity) {
    var entry = session.getPersistenceContextInternal().getEntry(entity);
    type = entry.getPersister();
    key = entry.getEntityKey();
    this.entity = entity;
    writer = entity;
    if (!session.isTransactionInProgress()) {
      settle();
    }
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  void onUpdate(PreUpdateEvent event) {
    if (event.getPersister() == type && key.equals(new EntityKey(event.getId(), type))) {
      writer = event.getEntity();
      saved = List.of();
    }
  }

  boolean isDeletedIn(SessionImplementor session) {
    var context = session.getPersistenceContextInternal();
    Object copy = context.getEntity(key);
    return context.containsDeletedUnloadedEntityKey(key)
        || (copy != null && context.getEntry(copy).getStatus().isDeletedOrGone());
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  void settle() {
    if (saved.isEmpty() && type.isMutable()) {
      saved = writer == entity ? List.of(read(entity)) : List.of(read(entity), read(writer));
    }
  }

  boolean isChanged() {
    List<Value> now = saved.isEmpty() ? List.of() : read(entity);
    return IntStream.range(0, now.size())
        .anyMatch(i -> saved.stream().allMatch(it -> differs(it.get(i), now.get(i).value)));
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private boolean differs(Value old, @Nullable Object now) {
    if (old.value == now || old.value == null || now == null) {
      return old.value != now;
    }
    return !old.type.isEqual(old.value, now, type.getFactory())
        && (Values.isReference(old.type)
            || ClassUtils.getMethod(now.getClass(), "equals", Object.class).getDeclaringClass()
                != Object.class);
  }

  private List<Value> read(Object instance) {
    List<Value> state = new ArrayList<>();
    for (int i = 0; i < type.getPropertyNames().length; i++) {
      if (type.getPropertyUpdateability()[i] && !type.getPropertyLaziness()[i]) {
        read(instance, type.getPropertyNames()[i], type.getPropertyTypes()[i], state);
      }
    }
    return state;
  }

  private static void read(@Nullable Object owner, String name, Type type, List<Value> state) {
    Field field = owner == null ? null : ReflectionUtils.findField(owner.getClass(), name);
    // Hibernate itself increments a version, also without an update event.
    Object value =
        field != null && !field.isAnnotationPresent(Version.class) && field.trySetAccessible()
            ? ReflectionUtils.getField(field, owner)
            : null;
    if (type instanceof ComponentType parts) {
      for (int i = 0; i < parts.getSubtypes().length; i++) {
        read(value, parts.getPropertyNames()[i], parts.getSubtypes()[i], state);
      }
    } else if (!type.isCollectionType()) {
      state.add(new Value(type, value));
    }
  }
}
