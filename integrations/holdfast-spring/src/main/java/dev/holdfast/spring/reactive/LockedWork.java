package dev.holdfast.spring.reactive;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * One execution of a publisher or coroutine under a lock, as found in its Reactor context.
 *
 * <p>Cancelling a subscription does not recall a write that was already sent. If the lock were
 * released at once, the next holder could read the old value. So the work delays the cancellation
 * that a client's disconnect causes, and knows the connections on which a write may be in flight.
 * Thread-safe; no method blocks.
 */
public final class LockedWork {

  /** A connection that the work has opened and not yet closed. */
  interface OpenConnection {

    /**
     * Completes, never exceptionally, when no abandoned statement is in flight any more.
     *
     * @param completed whether the work ended normally
     */
    CompletableFuture<?> drain(boolean completed);
  }

  private final @Nullable LockedWork enclosing;
  private final @Nullable RequestCancellation request;
  private final Set<OpenConnection> connections = ConcurrentHashMap.newKeySet(1);
  private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();

  /**
   * Creates the work of a call.
   *
   * @param caller the Reactor context of the call's subscriber
   */
  public LockedWork(ContextView caller) {
    enclosing = of(caller);
    request = caller.getOrDefault(RequestCancellation.class, null);
  }

  /** The innermost work that a subscriber belongs to. */
  static @Nullable LockedWork of(ContextView context) {
    return context.getOrDefault(LockedWork.class, null);
  }

  /** Returns the context for the work itself. */
  public Context addTo(Context context) {
    return context.put(LockedWork.class, this);
  }

  /**
   * Keeps the disconnect of a web client from cancelling the work, until {@link #end}. Not for a
   * stream, which may end only by cancellation.
   *
   * @return completes when the work may start, provided that it has not been cancelled by then
   */
  public CompletableFuture<?> deferDisconnect() {
    return request == null ? CompletableFuture.completedFuture(null) : request.deferUntil(ended);
  }

  /**
   * Called once, when the work has terminated or was cancelled.
   *
   * @param completed whether it ended normally
   * @return completes, never exceptionally, when the lock may be released
   */
  public CompletableFuture<?> end(boolean completed) {
    ended.complete(null);
    return CompletableFuture.allOf(
        connections.stream().map(it -> it.drain(completed)).toArray(CompletableFuture[]::new));
  }

  /** Enclosing calls are cancelled together with this one, so their locks must wait too. */
  void add(OpenConnection connection) {
    for (LockedWork work = this; work != null; work = work.enclosing) {
      work.connections.add(connection);
    }
  }

  void remove(OpenConnection connection) {
    for (LockedWork work = this; work != null; work = work.enclosing) {
      work.connections.remove(connection);
    }
  }
}
