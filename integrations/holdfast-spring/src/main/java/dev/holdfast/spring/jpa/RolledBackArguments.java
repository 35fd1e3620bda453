package dev.holdfast.spring.jpa;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import org.hibernate.Hibernate;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

/**
 * Makes it safe to retry a locked method that has an entity as its argument. A rollback detaches
 * the entity but does not undo the method's changes to it. A retry with that entity would apply the
 * changes twice, on top of stale state, so the retry receives a freshly loaded entity instead.
 */
final class RolledBackArguments {

  /**
   * The state of an argument after a rollback detached it.
   *
   * @param changedByCaller whether the argument had unflushed changes before the call
   */
  @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
  private record Detached(
      EntityPersister persister, Object id, @Nullable Object[] values, boolean changedByCaller) {}

  /**
   * Detached arguments are stored in this session property, so that they are discarded with the
   * session.
   */
  private static final String SESSION_PROPERTY = RolledBackArguments.class.getName();

  private RolledBackArguments() {}

  /**
   * If the rollback of an earlier call has detached an argument, replaces that argument in the
   * array with a freshly loaded entity.
   */
  static void reloadDetached(Object hibernateSession, @Nullable Object[] arguments)
      throws MergeConflictException {
    SessionImplementor session = (SessionImplementor) hibernateSession;
    for (int i = 0; i < arguments.length; i++) {
      Object entity = unproxyIfLoaded(arguments[i]);
      Detached detached =
          entity != null && DetachedArguments.isEntity(entity) && entry(session, entity) == null
              ? detachedArguments(session).get(entity)
              : null;
      if (entity != null && detached != null) {
        arguments[i] = reload(session, entity, detached);
      }
    }
  }

  private static Object reload(SessionImplementor session, Object entity, Detached detached)
      throws MergeConflictException {
    EntityPersister persister = detached.persister();
    if (detached.changedByCaller() || differs(persister, entity, detached.values())) {
      throw new MergeConflictException(
          persister.getEntityName(),
          detached.id(),
          "was detached by a rollback, and has changes of both the caller and the failed call");
    }
    Object current = session.find(persister.getMappedClass(), detached.id());
    if (current == null) {
      throw new MergeConflictException(
          persister.getEntityName(), detached.id(), "has been deleted");
    }
    return Hibernate.unproxy(current);
  }

  /**
   * Returns an action to run after the method. The action records the arguments that the call has
   * left detached.
   */
  static Runnable trackDetachment(Object hibernateSession, @Nullable Object[] arguments) {
    SessionImplementor session = (SessionImplementor) hibernateSession;
    List<Runnable> checks = new ArrayList<>();
    for (Object argument : arguments) {
      Object entity = unproxyIfLoaded(argument);
      EntityEntry entry = entity == null ? null : entry(session, entity);
      if (entity == null || entry == null || !entry.isExistsInDatabase()) {
        continue;
      }
      EntityPersister persister = entry.getPersister();
      Object id = entry.getId();
      Object[] loaded = entry.getLoadedState();
      boolean changed =
          loaded != null && (differs(persister, entity, loaded) || hasChangedCollection(loaded));
      checks.add(
          () -> {
            if (session.isOpen() && entry(session, entity) == null) {
              IdentityHashMap<Object, Detached> detachedArguments = detachedArguments(session);
              detachedArguments.put(
                  entity, new Detached(persister, id, copy(persister, entity), changed));
              session.setProperty(SESSION_PROPERTY, detachedArguments);
            }
          });
    }
    return () -> checks.forEach(Runnable::run);
  }

  private static @Nullable Object unproxyIfLoaded(@Nullable Object argument) {
    return argument != null && Hibernate.isInitialized(argument)
        ? Hibernate.unproxy(argument)
        : null;
  }

  private static @Nullable EntityEntry entry(SessionImplementor session, Object entity) {
    return session.getPersistenceContextInternal().getEntry(entity);
  }

  @SuppressWarnings("unchecked") // Only this class sets the property.
  private static IdentityHashMap<Object, Detached> detachedArguments(SessionImplementor session) {
    Object detachedArguments = session.getProperties().get(SESSION_PROPERTY);
    return detachedArguments == null
        ? new IdentityHashMap<>()
        : (IdentityHashMap<Object, Detached>) detachedArguments;
  }

  private static @Nullable Object[] copy(EntityPersister persister, Object entity) {
    Type[] types = persister.getPropertyTypes();
    @Nullable Object[] values = persister.getValues(entity);
    for (int i = 0; i < types.length; i++) {
      if (Values.isPresent(values[i])) {
        values[i] = types[i].deepCopy(values[i], persister.getFactory());
      }
    }
    return values;
  }

  private static boolean differs(
      EntityPersister persister, Object entity, @Nullable Object[] earlierValues) {
    Type[] types = persister.getPropertyTypes();
    Object[] values = persister.getValues(entity);
    for (int i = 0; i < types.length; i++) {
      boolean same =
          values[i] == earlierValues[i]
              || (!types[i].isAssociationType()
                  && Values.isPresent(values[i])
                  && Values.isPresent(earlierValues[i])
                  && types[i].isEqual(values[i], earlierValues[i]));
      if (!same) {
        return true;
      }
    }
    return false;
  }

  private static boolean hasChangedCollection(Object[] values) {
    for (Object value : values) {
      if (value instanceof PersistentCollection<?> collection && collection.isDirty()) {
        return true;
      }
    }
    return false;
  }
}
