package dev.holdfast.spring.jpa;

import dev.holdfast.spring.jpa.EntityWrites.Pending;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.Predicate;
import org.hibernate.FlushMode;
import org.hibernate.Hibernate;
import org.hibernate.SessionEventListener;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.SelfDirtinessTracker;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.engine.spi.Status;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tells the unflushed changes that were made under a lock from the other writes that one Hibernate
 * session has pending, and discards them. Confined to the thread that uses the session.
 */
@SuppressWarnings("serial") // Serializable only because a session's listener must be.
final class SessionWrites implements SessionEventListener {

  /** Further watches share the latest baseline. Holds that never end would fill the memory. */
  private static final int MAX_BASELINES = 100;

  /**
   * The writes that are not the holder's: those from before the lock, and those that callbacks such
   * as {@code @PostLoad} have caused.
   *
   * @param entities weak, because a job may detach the entities that it has finished with
   * @param actions the number of writes that cannot be reverted
   * @param hasEarlier whether a change from before the lock is still pending
   */
  private record Baseline(Map<EntityEntry, Pending> entities, int actions, boolean hasEarlier) {
    Pending of(EntityWrites entity) {
      return entities.getOrDefault(entity.entry(), Pending.NONE);
    }
  }

  private final transient SessionImplementor session;
  private final transient Predicate<Object> mayBeStale;
  private final transient Map<EntityWatch, Baseline> watches = new WeakHashMap<>(2);
  private transient @Nullable Baseline latest;
  private boolean hasDiscarded;

  SessionWrites(SessionImplementor session, Predicate<Object> mayBeStale) {
    this.session = session;
    this.mayBeStale = mayBeStale;
    session.getEventListenerManager().addListener(this);
  }

  void begin(EntityWatch watch) {
    if (latest == null || watches.size() < MAX_BASELINES) {
      latest = baseline(watch);
    }
    watches.put(watch, latest);
  }

  void end(EntityWatch watch) {
    watches.remove(watch);
  }

  /** The session is being closed. */
  @Override
  public void end() {
    if (hasDiscarded) {
      List.copyOf(watches.keySet()).forEach(it -> it.onAbandoned.run());
    }
  }

  void afterLoad(Object entity) {
    if (!watches.isEmpty() && !isLeftToTransaction()) {
      EntityEntry entry = session.getPersistenceContextInternal().getEntry(entity);
      Pending pending =
          entry == null
              ? Pending.NONE
              : pending(new EntityWrites(new Values(session), entity, entry));
      if (!pending.isEmpty()) {
        watches.values().forEach(it -> it.entities.put(entry, pending));
      }
    }
  }

  /** Called after a flush or a clear, which leaves no change of the application. */
  void afterReset() {
    if (!watches.isEmpty()) {
      Baseline reset = new Baseline(pendingByEntry(), actions(), false);
      watches.replaceAll((watch, outdated) -> reset);
      latest = reset;
    }
  }

  int countEntities() {
    return session.getPersistenceContextInternal().getNumberOfManagedEntities();
  }

  boolean hasAnyChange() {
    return describe(touched(), new Baseline(Map.of(), 0, false)) != null;
  }

  boolean hasChanges(EntityWatch watch) {
    Baseline baseline = watches.get(watch);
    return baseline != null
        && (watch.includesTransaction || !isLeftToTransaction())
        && describe(touched(), baseline) != null;
  }

  /**
   * Reverts the changes since the watch began, unless a transaction will flush them.
   *
   * @param lost whether another holder may have written the rows
   * @return a description of one change; null if there was none
   */
  @Nullable String discard(EntityWatch watch, boolean lost) {
    Baseline baseline = watches.get(watch);
    if (baseline == null || isLeftToTransaction()) {
      return null;
    }
    List<EntityWrites> touched = touched();
    if (!lost) {
      acceptStored(touched, baseline);
    }
    String change = describe(touched, baseline);
    hasDiscarded |= change != null;
    if (!revert(touched, baseline, lost)) {
      session.clear();
    }
    return change;
  }

  /** Returns false if a change remains, such as a scheduled insert. */
  private boolean revert(List<EntityWrites> touched, Baseline baseline, boolean lost) {
    try {
      touched.forEach(it -> it.revertAttributes(baseline.of(it)));
      // After the attributes, on which the hash codes of a Set's elements may depend.
      touched.forEach(it -> it.revertCollections(baseline.of(it)));
      // After a loss, Hibernate must agree, because some types cannot be compared with their
      // copies.
      return describe(touched, baseline) == null
          && (!lost || baseline.hasEarlier || !session.isDirty());
    } catch (RuntimeException irreversible) {
      return false;
    }
  }

  /** An update statement may have stored the values that the application then gave the entity. */
  private void acceptStored(List<EntityWrites> touched, Baseline baseline) {
    List<EntityWrites> changed = new ArrayList<>(touched);
    // A stale entity can equal its row because the previous holder made the same change.
    changed.removeIf(it -> mayBeStale.test(it.instance()) || !it.hasNewValues(baseline.of(it)));
    if (changed.isEmpty()) {
      return;
    }
    Values values = changed.get(0).values();
    List<EntityMerge> merges =
        changed.stream()
            .map(it -> new EntityMerge(values, it.instance(), it.entry(), false))
            .toList();
    try (StoredState stored = new StoredState(values)) {
      stored.read(merges);
      for (int i = 0; i < merges.size(); i++) {
        EntityEntry row = stored.entry(merges.get(i));
        if (row != null) {
          EntityWrites entity = changed.get(i);
          entity.acceptStored(stored.attributes(row, merges.get(i).loaded), baseline.of(entity));
        }
      }
    } catch (SQLException | RuntimeException unreadable) {
      // The changes count as unsaved, so they are discarded and the call fails.
    } finally {
      values.copies = null;
    }
  }

  private @Nullable String describe(List<EntityWrites> touched, Baseline baseline) {
    for (EntityWrites entity : touched) {
      if (entity.exceeds(baseline.of(entity))) {
        return "changed the entity " + entity.instance().getClass().getSimpleName();
      }
    }
    return actions() > baseline.actions ? "persisted, removed or changed an entity" : null;
  }

  /**
   * Whether a transaction either flushes the session or ends with it. Spring makes only a
   * transaction's own session read-only; an open view merely postpones its flush.
   */
  private boolean isLeftToTransaction() {
    return session.isTransactionInProgress()
        && (session.getHibernateFlushMode() != FlushMode.MANUAL
            || session.isDefaultReadOnly()
            || !TransactionSynchronizationManager.isCurrentTransactionReadOnly());
  }

  private Baseline baseline(EntityWatch watch) {
    // The transaction's flush or rollback will replace the baseline.
    Map<EntityEntry, Pending> pending =
        isLeftToTransaction() && !watch.includesTransaction
            ? new WeakHashMap<>(2)
            : pendingByEntry();
    int actions = actions();
    return new Baseline(pending, actions, !pending.isEmpty() || actions > 0);
  }

  /** Counts the scheduled inserts and deletes, and the enhanced references that were written to. */
  private int actions() {
    var queue = session.getActionQueue();
    int actions = queue.numberOfInsertions() + queue.numberOfDeletions();
    for (var managed : session.getPersistenceContextInternal().reentrantSafeEntityEntries()) {
      if (managed.getKey() instanceof SelfDirtinessTracker tracker
          && !Hibernate.isInitialized(tracker)
          && tracker.$$_hibernate_hasDirtyAttributes()) {
        actions++;
      }
    }
    return actions;
  }

  private Map<EntityEntry, Pending> pendingByEntry() {
    Map<EntityEntry, Pending> found = new WeakHashMap<>(2);
    touched().forEach(it -> found.put(it.entry(), pending(it)));
    return found;
  }

  private List<EntityWrites> touched() {
    Values values = new Values(session);
    List<EntityWrites> touched = new ArrayList<>();
    for (var managed : session.getPersistenceContextInternal().reentrantSafeEntityEntries()) {
      EntityWrites entity = new EntityWrites(values, managed.getKey(), managed.getValue());
      if (!pending(entity).isEmpty()) {
        touched.add(entity);
      }
    }
    return touched;
  }

  private static Pending pending(EntityWrites entity) {
    Status status = entity.entry().getStatus();
    try {
      return (status == Status.MANAGED || status == Status.READ_ONLY)
              && Hibernate.isInitialized(entity.instance())
          ? entity.pending()
          : Pending.NONE;
    } catch (RuntimeException unreadable) {
      // A getter or converter has thrown. It would also fail the flush, so nothing is written.
      return Pending.NONE;
    }
  }
}
