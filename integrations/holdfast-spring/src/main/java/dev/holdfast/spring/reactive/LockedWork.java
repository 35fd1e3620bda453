package dev.holdfast.spring.reactive;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * One execution of a publisher or coroutine under a lock, called the work. It is stored in the
 * Reactor context of that execution.
 *
 * <p>Cancelling a subscription does not recall a write that was already sent. If the lock were
 * released at once, the next holder could read the old value. So this class does two things: it
 * delays the cancellation that a web client's disconnect causes, and it tracks the connections on
 * which a write may be in flight, so that the release can wait for them. Thread-safe; no method
 * blocks.
 */
public final class LockedWork {

  private final @Nullable LockedWork enclosing;
  private final @Nullable RequestCancellation request;
  private final Set<TrackedConnection> connections = ConcurrentHashMap.newKeySet(1);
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

  /** Returns the context with this work added, for the publishers that run under the lock. */
  public Context addTo(Context context) {
    return context.put(LockedWork.class, this);
  }

  /**
   * Keeps the disconnect of a web client from cancelling the work, until {@link #end}. Do not call
   * this for a stream, because cancellation may be the only way that it ends.
   *
   * @return a future to await before starting the work. If the request is already being cancelled,
   *     it completes only after that cancellation has been delivered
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

  /**
   * Registers the connection with this work and all enclosing ones. They are cancelled together, so
   * the release of an enclosing lock must wait for the connection too.
   */
  void add(TrackedConnection connection) {
    for (LockedWork work = this; work != null; work = work.enclosing) {
      work.connections.add(connection);
    }
  }

  void remove(TrackedConnection connection) {
    for (LockedWork work = this; work != null; work = work.enclosing) {
      work.connections.remove(connection);
    }
  }
}
