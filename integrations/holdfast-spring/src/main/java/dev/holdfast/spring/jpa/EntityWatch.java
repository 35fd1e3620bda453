package dev.holdfast.spring.jpa;

import java.lang.ref.WeakReference;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the unsaved changes that were made since one lock was acquired. A watch covers the
 * persistence contexts that were bound to the thread when it began, and only while they are still
 * bound: a hold can outlast its request, and must neither retain that context nor affect the next.
 * Confined to the thread. This class loads without any JPA library.
 */
public final class EntityWatch {

  private final List<WeakReference<Object>> managers;
  private final Runnable onAbandoned;

  /** Whether it also finds the changes that an open transaction would flush. */
  final boolean includesTransaction;

  EntityWatch(Collection<?> managers, boolean includesTransaction, Runnable onAbandoned) {
    this.managers = managers.stream().map(WeakReference<Object>::new).toList();
    this.includesTransaction = includesTransaction;
    this.onAbandoned = onAbandoned;
  }

  /** Whether the thread is using one of the contexts, and not that of an inner transaction. */
  public boolean isBound() {
    return BoundContexts.watched(this).findAny().isPresent();
  }

  /** Like {@link #hasChanges}, but also true if the JPA provider cannot tell. */
  public boolean mayHaveChanges() {
    return hasChanges()
        || BoundContexts.watched(this).anyMatch(it -> BoundContexts.writes(it) == null);
  }

  /** Whether {@link #discard} may find a change. Runs no SQL. */
  public boolean hasChanges() {
    return BoundContexts.hasChanges(this);
  }

  /**
   * Discards the changes that no open transaction will flush.
   *
   * @return a description of one of them, such as "changed the entity Order"; null if there is none
   */
  public @Nullable String discard(boolean lockIsLost) {
    return BoundContexts.discardChanges(this, lockIsLost);
  }

  /** Stops watching. */
  public void end() {
    BoundContexts.end(this);
  }

  boolean covers(Object manager) {
    return managers.stream().anyMatch(it -> it.refersTo(manager));
  }

  /** Called on the thread that closes the context. */
  void abandon() {
    onAbandoned.run();
  }
}
