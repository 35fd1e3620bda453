package dev.holdfast.spring.jpa;

import dev.holdfast.spring.jpa.PersistenceContexts.AfterCall;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.ThreadTransaction;
import java.io.Serializable;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.hibernate.CacheMode;
import org.hibernate.FlushMode;
import org.hibernate.Hibernate;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.engine.spi.Status;
import org.hibernate.event.spi.AutoFlushEvent;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.LoadEvent;
import org.hibernate.resource.transaction.spi.TransactionStatus;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Decides when the entities of one Hibernate session are compared with their rows. A lock makes all
 * of them <em>unverified</em>. They are verified before the method if that is cheap, and otherwise
 * when the method receives, finds, queries or writes them. One whose row cannot be read stays
 * unverified and unchanged.
 */
@SuppressWarnings("serial") // Serializable only because a session property must be.
final class SessionRefresh implements Serializable {

  /** The number of entities that each call may reread without knowing that the method uses them. */
  static final int BUDGET = 100;

  private static final String PROPERTY = SessionRefresh.class.getName();

  final transient SessionWrites writes;
  private final transient SessionImplementor session;
  private final transient PersistenceContext context;
  private final transient RolledBackArguments rolledBack;
  private final transient Set<EntityEntry> computed =
      Collections.newSetFromMap(new WeakHashMap<>());
  private transient Set<Object> unverified = Set.of();
  private int locks;
  private boolean refreshedBefore;
  private boolean unlocksAfterTransaction;

  /** Prevents recursion: a refresh loads entities, which fires events and entity listeners. */
  private boolean refreshing;

  private SessionRefresh(SessionImplementor session) {
    this.session = session;
    context = session.getPersistenceContextInternal();
    rolledBack = new RolledBackArguments(session);
    writes = new SessionWrites(session, entity -> unverified.contains(entity));
  }

  static SessionRefresh of(SessionImplementor session) {
    SessionRefresh refresh = find(session);
    if (refresh == null) {
      refresh = new SessionRefresh(session);
      session.setProperty(PROPERTY, refresh);
    }
    return refresh;
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private static @Nullable SessionRefresh find(SessionImplementor session) {
    return session.getProperties().get(PROPERTY) instanceof SessionRefresh it
            && it.session == session
        ? it
        : null;
  }

  /** Adds the listeners that report a use. They run before Hibernate's own. */
  static void observe(SessionFactoryImplementor factory) {
    var listeners = factory.getEventEngine().getListenerRegistry();
    listeners.prependListeners(
        EventType.LOAD,
        (e, _) ->
            onUse(() -> e.isAssociationFetch() ? null : e.getSession(), it -> it.beforeFind(e)));
    listeners.prependListeners(
        EventType.AUTO_FLUSH, e -> onUse(() -> e.getSession(), it -> it.beforeQuery(e)));
    listeners.prependListeners(
        EventType.FLUSH, e -> onUse(() -> e.getSession(), SessionRefresh::beforeFlush));
    // These run after Hibernate's own, and so after the entities' callbacks.
    listeners.appendListeners(
        EventType.POST_LOAD,
        e -> lookUp(() -> e.getSession()).ifPresent(it -> it.writes.afterLoad(e.getEntity())));
    listeners.appendListeners(
        EventType.FLUSH, e -> lookUp(() -> e.getSession()).ifPresent(it -> it.writes.afterReset()));
    listeners.appendListeners(
        EventType.CLEAR, e -> lookUp(() -> e.getSession()).ifPresent(it -> it.writes.afterReset()));
    UnsavedEntities.observe(factory);
  }

  private static void onUse(
      Supplier<@Nullable SessionImplementor> session, Consumer<SessionRefresh> action) {
    lookUp(session)
        .filter(it -> !it.unverified.isEmpty() && !it.refreshing && !it.isHibernateBusy())
        .ifPresent(action);
  }

  private static Optional<SessionRefresh> lookUp(Supplier<@Nullable SessionImplementor> session) {
    try {
      return Optional.ofNullable(session.get()).map(SessionRefresh::find);
    } catch (LinkageError incompatible) {
      // The lookup also runs for code that takes no lock, which must not fail.
      HibernateIntegrator.reportFailure(incompatible);
      return Optional.empty();
    }
  }

  void markComputed(EntityEntry entry) {
    computed.add(entry);
  }

  AfterCall afterLock(String methodName, @Nullable Object[] arguments, Reporter reporter) {
    if (refreshing) {
      return returned -> {};
    }
    StoredState.dropClosedConnection(session);
    Set<Object> passed = Values.identitySet();
    Arrays.stream(arguments).flatMap(Values::flatten).forEach(passed::add);
    unverified = Values.identitySet();
    unverified.addAll(entities(entry -> true));
    boolean mayDefer = !HibernateIntegrator.hasFailed();
    if (!mayDefer) {
      computed.clear();
    }
    locks++;
    try {
      if (isHibernateBusy()) {
        reporter.report(Warning.LOCKED_IN_ENTITY_LISTENER, methodName);
      } else if (refreshedBefore && mayDefer && unverified.size() > BUDGET) {
        // A collection is refreshed with its owner.
        verifyWithAssociations(
            passed.stream()
                .map(it -> it instanceof PersistentCollection<?> owned ? owned.getOwner() : it)
                .toList(),
            passed);
      } else {
        refreshedBefore |= unverified.size() > BUDGET;
        verify(merges(entities(entry -> true), entity -> true), passed, false);
      }
      AfterCall afterCall = rolledBack.replaceAndTrack(arguments);
      return returned -> {
        unlockAfterTransaction();
        afterCall.run(returned);
      };
    } catch (RuntimeException | Error failure) {
      unlock();
      throw failure;
    }
  }

  /** A caller's transaction flushes the method's changes only after the method has ended. */
  private void unlockAfterTransaction() {
    if (unverified.isEmpty() || !ThreadTransaction.isOpen()) {
      unlock();
    } else if (unlocksAfterTransaction) {
      locks--;
    } else {
      unlocksAfterTransaction = true;
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
              unlocksAfterTransaction = false;
              unlock();
            }
          });
    }
  }

  private void unlock() {
    if (--locks == 0) {
      unverified = Set.of();
    }
  }

  private void beforeFind(LoadEvent event) {
    var type = session.getFactory().getMappingMetamodel();
    var persister = type.findEntityDescriptor(event.getEntityClassName());
    // Hibernate's own listener reports a wrong id.
    if (persister != null
        && (persister.getIdentifierType().isComponentType()
            || persister.getIdentifierType().getReturnedClass().isInstance(event.getEntityId()))) {
      Object entity = context.getEntity(session.generateEntityKey(event.getEntityId(), persister));
      if (unverified.contains(entity)) {
        verifyWithAssociations(List.of(entity), Set.of());
      }
    }
  }

  /** No event reports the managed entities that a query returns, so this verifies all it could. */
  private void beforeQuery(AutoFlushEvent event) {
    if (!session.getHibernateFlushMode().lessThan(FlushMode.AUTO)) {
      beforeFlush();
    }
    Set<String> tables = event.getQuerySpaces();
    List<Object> candidates =
        entities(entry -> StoredState.tables(entry.getPersister()).anyMatch(tables::contains));
    candidates.removeIf(entity -> !unverified.contains(entity));
    if (candidates.size() > BUDGET) {
      String name = context.getEntry(candidates.get(0)).getEntityName();
      Reporter.LOG_ONLY.report(Warning.MANY_ENTITIES_REREAD, name, candidates.size());
    }
    verifyWithAssociations(candidates, Set.of());
  }

  private void beforeFlush() {
    List<EntityMerge> changed = merges(entities(entry -> true), entity -> false);
    changed.removeIf(merge -> !merge.isChanged());
    verify(changed, Set.of(), true);
  }

  /** Verifies the entities, and the nearest that the method can reach from them. */
  private void verifyWithAssociations(Collection<Object> roots, Set<Object> arguments) {
    Set<Object> used = Values.identitySet();
    used.addAll(roots);
    Set<Object> reached = Values.identitySet();
    reached.addAll(roots);
    List<Object> entities = new ArrayList<>(used);
    for (int i = 0; i < entities.size(); i++) {
      EntityEntry entry = context.getEntry(entities.get(i));
      if (entry != null) {
        var persister = entry.getPersister();
        Values.associations(persister.getPropertyTypes(), persister.getValues(entities.get(i)))
            .stream()
            .flatMap(value -> Values.flatten(value).limit(BUDGET))
            .filter(it -> reached.size() < used.size() + BUDGET)
            .filter(it -> context.getEntry(it) != null && reached.add(it))
            .forEachOrdered(entities::add);
      }
    }
    verify(merges(entities, used::contains), arguments, false);
  }

  /** Returns the entities that were read from, or written to, the database. */
  private List<Object> entities(Predicate<EntityEntry> filter) {
    List<Object> entities = new ArrayList<>();
    for (Map.Entry<Object, EntityEntry> managed : context.reentrantSafeEntityEntries()) {
      EntityEntry entry = managed.getValue();
      Status status = entry.getStatus();
      if (entry.isExistsInDatabase()
          && (status == Status.MANAGED || status == Status.READ_ONLY || status == Status.DELETED)
          && Hibernate.isInitialized(managed.getKey())
          && filter.test(entry)) {
        entities.add(managed.getKey());
      }
    }
    return entities;
  }

  /** Returns a merge for each of the entities that is unverified. */
  private List<EntityMerge> merges(List<Object> entities, Predicate<Object> withLargeCollections) {
    Values values = new Values(session);
    List<EntityMerge> merges = new ArrayList<>();
    IdentityHashMap<Object, EntityMerge> owners = new IdentityHashMap<>();
    for (Object entity : entities) {
      EntityEntry entry = context.getEntry(entity);
      if (entry != null && unverified.contains(entity)) {
        merges.add(new EntityMerge(values, entity, entry, withLargeCollections.test(entity)));
        owners.put(entity, merges.get(merges.size() - 1));
      }
    }
    context.forEachCollectionEntry(
        (collection, entry) -> {
          EntityMerge owner = owners.get(collection.getOwner());
          if (owner != null && entry.getLoadedPersister() != null && entry.getLoadedKey() != null) {
            owner.collections.add(new CollectionMerge(owner, collection, entry));
          }
        },
        false);
    return merges;
  }

  private void verify(List<EntityMerge> merges, Set<Object> arguments, boolean writing) {
    // Only a version shows whether a computed entity was modified. Without one, it keeps its
    // values until they would be written over the row.
    merges.removeIf(
        it -> computed.contains(it.entry) && !it.persister.isVersioned() && !writing && leave(it));
    if (merges.isEmpty() || isRollbackOnly()) {
      return;
    }
    FlushMode flushMode = session.getHibernateFlushMode();
    CacheMode cacheMode = session.getCacheMode();
    session.setHibernateFlushMode(FlushMode.MANUAL);
    session.setCacheMode(CacheMode.IGNORE);
    refreshing = true;
    try (StoredState stored = new StoredState(merges.get(0).values)) {
      stored.read(merges);
      merges.removeIf(it -> stored.isUnknown(it) && leave(it));
      // Planning finds all conflicts, before any entity is changed.
      for (EntityMerge merge : merges) {
        merge.plan(stored, arguments, computed.contains(merge.entry), writing);
      }
      apply(merges);
    } catch (SQLException failure) {
      throw session.getJdbcServices().getSqlExceptionHelper().convert(failure, "Could not reread");
    } finally {
      refreshing = false;
      session.setHibernateFlushMode(flushMode);
      session.setCacheMode(cacheMode);
    }
  }

  private static boolean leave(EntityMerge entity) {
    if (entity.persister.isMutable()) {
      Reporter.LOG_ONLY.report(Warning.ENTITY_NOT_REREAD, entity.entry.getEntityName());
    }
    return true;
  }

  private void apply(List<EntityMerge> merges) {
    try {
      merges.forEach(EntityMerge::detachIfDeleted);
      merges.forEach(EntityMerge::applyToAttributes);
      // After the attributes, on which the hash codes of a Set's elements may depend.
      merges.forEach(it -> it.collections.forEach(CollectionMerge::apply));
      merges.forEach(EntityMerge::firePostLoad);
    } catch (RuntimeException | Error failure) {
      // As after a rollback, so that half-merged entities are never flushed.
      session.clear();
      if (session.isTransactionInProgress()) {
        session.markForRollbackOnly();
      }
      throw failure;
    }
    for (EntityMerge merge : merges) {
      if (merge.collections.stream().noneMatch(CollectionMerge::isSkipped)) {
        unverified.remove(merge.instance);
      }
      if (merge.hasStaleAttributes()) {
        computed.remove(merge.entry);
      }
    }
  }

  private boolean isHibernateBusy() {
    return context.isFlushing() || !context.isLoadFinished() || context.getCascadeLevel() > 0;
  }

  /** Such a transaction cannot overwrite anything, and the database may refuse its queries. */
  private boolean isRollbackOnly() {
    return session.isTransactionInProgress()
        && session.getTransactionCoordinator().getTransactionDriverControl().getStatus()
            == TransactionStatus.MARKED_ROLLBACK;
  }
}
