package dev.holdfast.spring.jpa;

import dev.holdfast.spring.jpa.PersistenceContexts.AfterCall;
import dev.holdfast.spring.support.ThreadTransaction;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.stream.IntStream;
import org.hibernate.Hibernate;
import org.hibernate.SessionEventListener;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

/**
 * Makes it safe to retry a locked method that has an entity as its argument. A rollback detaches
 * the entity but does not undo the method's changes to it. A retry with that entity would apply the
 * changes twice, on top of stale state, so the retry receives a freshly loaded entity instead.
 */
final class RolledBackArguments {

  /** An argument's values after the rollback; null if it had unflushed changes before the call. */
  @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
  private record Detached(EntityEntry entry, Object @Nullable [] values) {}

  private static final class Rollbacks implements SessionEventListener {

    private static final long serialVersionUID = 1L;

    private int count;

    /** Stays set after a failed JDBC commit, for which Hibernate reports no completion. */
    private boolean flushed;

    @Override
    public void flushStart() {
      flushed = true;
    }

    @Override
    public void transactionCompletion(boolean successful) {
      flushed = false;
      count += successful ? 0 : 1;
    }
  }

  private final SessionImplementor session;
  private final Rollbacks rollbacks = new Rollbacks();
  private final IdentityHashMap<Object, Detached> detached = new IdentityHashMap<>();

  RolledBackArguments(SessionImplementor session) {
    this.session = session;
    session.getEventListenerManager().addListener(rollbacks);
  }

  /**
   * Replaces the arguments that an earlier call left detached. Returns an action that records those
   * that this call leaves detached, unless it has succeeded: a method may delete or detach its
   * argument.
   */
  AfterCall replaceAndTrack(@Nullable Object[] arguments) {
    List<Runnable> checks = new ArrayList<>();
    for (int i = 0; i < arguments.length; i++) {
      Object entity = Values.flatten(arguments[i]).findFirst().orElse(null);
      Detached earlier = detached.get(entity);
      if (entity != null && earlier != null && entry(entity) == null) {
        entity = reload(entity, earlier);
        arguments[i] = entity;
      }
      EntityEntry entry = entity == null ? null : entry(entity);
      if (entity != null && entry != null && entry.isExistsInDatabase()) {
        checks.add(track(entity, entry));
      }
    }
    int before = rollbacks.count;
    return returned -> {
      boolean commitFailed = rollbacks.flushed && !ThreadTransaction.isOpen();
      if (!returned || commitFailed || rollbacks.count != before) {
        checks.forEach(Runnable::run);
      }
    };
  }

  private Object reload(Object entity, Detached earlier) {
    EntityEntry entry = earlier.entry();
    if (earlier.values() == null || differs(entry, entity, earlier.values())) {
      throw new EntityMerge.Conflict(
          entry,
          "was detached by a rollback, and has changes of both the caller and the failed call");
    }
    Object current = session.find(entry.getPersister().getMappedClass(), entry.getId());
    if (current == null) {
      throw new EntityMerge.Conflict(entry, "has been deleted");
    }
    return Hibernate.unproxy(current);
  }

  private Runnable track(Object entity, EntityEntry entry) {
    boolean changed =
        (entry.getLoadedState() != null && differs(entry, entity, entry.getLoadedState()))
            || Arrays.stream(entry.getPersister().getValues(entity))
                .anyMatch(
                    it -> it instanceof PersistentCollection<?> elements && elements.isDirty());
    return () -> {
      if (session.isOpen() && entry(entity) == null) {
        Type[] types = entry.getPersister().getPropertyTypes();
        Object[] values = entry.getPersister().getValues(entity);
        Arrays.setAll(
            values,
            i ->
                Values.isPresent(values[i])
                    ? types[i].deepCopy(values[i], session.getFactory())
                    : values[i]);
        detached.put(entity, new Detached(entry, changed ? null : values));
      }
    };
  }

  private @Nullable EntityEntry entry(Object entity) {
    return session.getPersistenceContextInternal().getEntry(entity);
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private static boolean differs(EntityEntry entry, Object entity, Object[] earlier) {
    Type[] types = entry.getPersister().getPropertyTypes();
    Object[] values = entry.getPersister().getValues(entity);
    return IntStream.range(0, types.length)
        .anyMatch(i ->
            values[i] != earlier[i]
                && (types[i].isAssociationType()
                    || !Values.isPresent(values[i])
                    || !Values.isPresent(earlier[i])
                    || !types[i].isEqual(values[i], earlier[i])));
  }
}
