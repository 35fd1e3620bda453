package dev.holdfast.spring.jpa;

import dev.holdfast.spring.support.ThreadTransaction;
import jakarta.persistence.EntityManager;
import java.lang.ref.WeakReference;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the unsaved changes that were made since one lock was acquired. A watch covers the
 * persistence contexts that were bound to the thread when it began, and only while they are still
 * bound: a hold can outlast its request, and must neither retain that context nor affect the next.
 * Confined to the thread. This class loads without any JPA library.
 */
public final class EntityWatch {

  private final List<WeakReference<Object>> managers;

  /** Runs on the thread that closes the context. */
  final Runnable onAbandoned;

  /** Whether it also finds the changes that an open transaction would flush. */
  final boolean includesTransaction;

  private EntityWatch(Collection<?> managers, boolean includesTransaction, Runnable onAbandoned) {
    this.managers = managers.stream().map(WeakReference<Object>::new).toList();
    this.includesTransaction = includesTransaction;
    this.onAbandoned = onAbandoned;
  }

  /** Null if there is no context to watch. */
  static @Nullable EntityWatch begin(
      Collection<EntityManager> contexts, boolean includesTransaction, Runnable onAbandoned) {
    if (contexts.isEmpty()) {
      return null;
    }
    PersistenceContexts.observeIf(() -> true);
    EntityWatch watch = new EntityWatch(contexts, includesTransaction, onAbandoned);
    for (SessionWrites writes : watch.writes()) {
      writes.begin(watch);
    }
    return watch;
  }

  /** Whether the thread is using one of the contexts, and not that of an inner transaction. */
  public boolean isBound() {
    return bound().findAny().isPresent();
  }

  /** Like {@link #hasChanges}, but also true if the JPA provider cannot tell. */
  public boolean mayHaveChanges() {
    return hasChanges() || bound().anyMatch(it -> BoundContexts.writes(it) == null);
  }

  /** Whether {@link #discard} may find a change. Runs no SQL. */
  public boolean hasChanges() {
    for (SessionWrites writes : writes()) {
      if (writes.hasChanges(this)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Discards the changes that no open transaction will flush.
   *
   * @return a description of one of them, such as "changed the entity Order"; null if there is none
   */
  public @Nullable String discard(boolean lockIsLost) {
    String change = null;
    for (EntityManager manager : bound().toList()) {
      SessionWrites writes = BoundContexts.writes(manager);
      if (writes != null) {
        String found = writes.discard(this, lockIsLost);
        change = change == null ? found : change;
      } else if (lockIsLost && !ThreadTransaction.isActive()) {
        // The JPA API cannot tell which entities have changed.
        manager.clear();
      }
    }
    return change;
  }

  /** Stops watching. */
  public void end() {
    for (SessionWrites writes : writes()) {
      writes.end(this);
    }
  }

  private Stream<EntityManager> bound() {
    return BoundContexts.contexts(false).values().stream()
        .filter(manager -> managers.stream().anyMatch(it -> it.refersTo(manager)));
  }

  /** Use it in loops: a lambda over its elements would load Hibernate, which may be missing. */
  private List<SessionWrites> writes() {
    return bound().flatMap(it -> Stream.ofNullable(BoundContexts.writes(it))).toList();
  }
}
