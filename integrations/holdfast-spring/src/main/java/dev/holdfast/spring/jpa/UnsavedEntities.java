package dev.holdfast.spring.jpa;

import dev.holdfast.spring.jpa.PersistenceContexts.AfterCall;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.ThreadTransaction;
import java.lang.ref.SoftReference;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.function.Consumer;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.event.spi.EventType;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Reports a change that Hibernate drops, because the locked call has no persistence context: one to
 * an entity since it was loaded, or since the end of the transaction that loaded or wrote it. In
 * doubt, it forgets the entity. Confined to one thread.
 */
final class UnsavedEntities implements TransactionSynchronization, AfterCall {
  private static final ThreadLocal<@Nullable UnsavedEntities> CURRENT = new ThreadLocal<>();

  private final @Nullable UnsavedEntities outer = CURRENT.get();
  private final String place;
  private final String ownTransaction;
  private final Reporter reporter;

  /**
   * Soft, so that a job over large entities cannot run out of memory. A weak reference would lose a
   * changed entity at any collection, because the application has usually dropped it.
   */
  private SoftReference<IdentityHashMap<Object, WatchedEntity>> watched =
      new SoftReference<>(new IdentityHashMap<>(2));

  UnsavedEntities(String place, Reporter reporter) {
    this.place = place;
    this.reporter = reporter;
    ownTransaction = "." + place.split("\\(", 2)[0];
    CURRENT.set(this);
  }

  static void observe(SessionFactoryImplementor factory) {
    var events = factory.getEventEngine().getListenerRegistry();
    events.appendListeners(
        EventType.POST_LOAD, e -> tell(it -> it.add(e.getSession(), e.getEntity())));
    events.appendListeners(
        EventType.PRE_UPDATE,
        e -> tell(it -> it.entities().values().forEach(one -> one.onUpdate(e))));
    events.appendListeners(EventType.AUTO_FLUSH, e -> tell(it -> it.onQuery(e.getQuerySpaces())));
    // A delete listener would make Hibernate load the proxies that it deletes.
    events.prependListeners(
        EventType.FLUSH,
        e -> tell(it -> it.entities().values().removeIf(one -> one.isDeletedIn(e.getSession()))));
    // These two also reveal the rollback of a transaction that has loaded nothing.
    events.prependListeners(
        EventType.PRE_INSERT, e -> tell(it -> it.entities().remove(e.getEntity())));
    events.appendListeners(EventType.CLEAR, e -> tell(it -> it.entities().clear()));
  }

  /** Passes an event to the thread's calls. Returns false, which to Hibernate means no veto. */
  private static boolean tell(Consumer<UnsavedEntities> event) {
    for (UnsavedEntities call = CURRENT.get(); call != null; call = call.outer) {
      String transaction = TransactionSynchronizationManager.getCurrentTransactionName();
      if (transaction != null && transaction.replace('$', '.').endsWith(call.ownTransaction)) {
        call.entities().clear(); // The method is @Transactional.
        continue;
      }
      if (ThreadTransaction.isOpen()) {
        TransactionSynchronizationManager.registerSynchronization(call);
      }
      call.safely(event);
    }
    return false;
  }

  private IdentityHashMap<Object, WatchedEntity> entities() {
    var entities = watched.get();
    if (entities == null) {
      entities = new IdentityHashMap<>(2);
      watched = new SoftReference<>(entities);
    }
    return entities;
  }

  private void safely(Consumer<UnsavedEntities> step) {
    try {
      step.accept(this);
    } catch (RuntimeException | LinkageError unreadable) {
      entities().clear();
    }
  }

  private void add(SessionImplementor session, Object entity) {
    if (entities().containsKey(entity)
        || (entities().size() < SessionRefresh.BUDGET && CURRENT.get() == this)) {
      entities().put(entity, new WatchedEntity(session, entity));
    }
  }

  /** The query may be an update that stores the change. A native one names no tables. */
  private void onQuery(Set<String> tables) {
    if (!TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      entities()
          .values()
          .removeIf(
              it -> tables.isEmpty() || StoredState.tables(it.type).anyMatch(tables::contains));
    }
  }

  @Override
  public void afterCompletion(int status) {
    if (status != STATUS_COMMITTED) {
      entities().clear();
    }
    safely(it -> entities().values().forEach(WatchedEntity::settle));
  }

  @Override
  public void run(boolean returned) {
    CURRENT.set(outer);
    safely(it -> entities().values().removeIf(one -> !returned || !one.isChanged()));
    var changed = entities().keySet();
    // A transaction that the method has left open may still save the entity.
    if (!changed.isEmpty() && !ThreadTransaction.isActive()) {
      String name = changed.iterator().next().getClass().getSimpleName();
      reporter.report(Warning.UNSAVED_ENTITY, place, name);
    }
  }
}
