package dev.holdfast.engine.session;

import dev.holdfast.ClientClosedException;
import dev.holdfast.ClientStatus;
import dev.holdfast.engine.flow.ShardFlowControl;
import dev.holdfast.store.support.Futures;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the live session of one shard. The first request opens it, concurrent requests share
 * that attempt, and a lost session is replaced on demand.
 */
public final class SessionManager {

  private final EngineContext context;
  private final int shard;
  private final Duration ttl;
  private final ShardFlowControl flowControl;

  private final ReentrantLock mutex = new ReentrantLock();
  // Written under mutex; read without it on the fast path.
  private volatile @Nullable CompletableFuture<ClientSession> current;
  // Guarded by mutex.
  private boolean closed;

  public SessionManager(EngineContext context, int shard, Duration ttl) {
    this.context = context;
    this.shard = shard;
    this.ttl = ttl;
    this.flowControl =
        new ShardFlowControl(
            context.time(), context.scheduler(), context.store().commandTimeout(), ttl);
  }

  public ShardFlowControl flowControl() {
    return flowControl;
  }

  /**
   * Returns the live session, and opens one if there is none.
   *
   * @return completes on a store thread, or immediately. If opening fails, it completes
   *     exceptionally and the next call retries
   */
  public CompletableFuture<ClientSession> session() {
    CompletableFuture<ClientSession> existing = current;
    return existing != null ? existing : open();
  }

  private CompletableFuture<ClientSession> open() {
    CompletableFuture<ClientSession> opening = new CompletableFuture<>();
    mutex.lock();
    try {
      CompletableFuture<ClientSession> existing = current;
      if (existing != null) {
        return existing;
      }
      if (closed) {
        return CompletableFuture.failedFuture(
            new ClientClosedException(
                "The lock client is closed", "", context.store().address(), null));
      }
      current = opening;
    } finally {
      mutex.unlock();
    }
    var _ =
        ClientSession.open(
                context, shard, ttl, flowControl.calls(), attempt -> clearIfCurrent(opening))
            .whenComplete((session, failure) -> {
              if (failure != null) {
                clearIfCurrent(opening);
                opening.completeExceptionally(Futures.cause(failure));
              } else {
                opening.complete(session);
              }
            });
    return opening;
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private void clearIfCurrent(CompletableFuture<ClientSession> attempt) {
    mutex.lock();
    try {
      if (current == attempt) {
        current = null;
      }
    } finally {
      mutex.unlock();
    }
  }

  /** A snapshot of the live session; empty if there is none. Never opens one. */
  public Optional<ClientStatus.Session> status(long nowNanos) {
    return opened()
        .map(session -> session.status(nowNanos))
        .filter(status -> !status.remaining().isZero());
  }

  /** The current session, if it has been opened. Never opens one. */
  public Optional<ClientSession> opened() {
    CompletableFuture<ClientSession> existing = current;
    if (existing == null || !existing.isDone() || existing.isCompletedExceptionally()) {
      return Optional.empty();
    }
    return Optional.of(Futures.resultOf(existing));
  }

  /**
   * Closes the session, if there is one, and prevents new ones.
   *
   * @return completes when the store has confirmed, or the call has failed
   */
  public CompletableFuture<@Nullable Void> close() {
    return end(ClientSession::close);
  }

  /** Like {@link #close}, but the session's leases are reported lost and left to expire. */
  public CompletableFuture<@Nullable Void> abandon() {
    return end(ClientSession::abandon);
  }

  private CompletableFuture<@Nullable Void> end(
      Function<ClientSession, CompletableFuture<@Nullable Void>> endAction) {
    CompletableFuture<ClientSession> last;
    mutex.lock();
    try {
      closed = true;
      last = current;
      current = null;
    } finally {
      mutex.unlock();
    }
    if (last == null) {
      return CompletableFuture.completedFuture(null);
    }
    return last.handle((session, failure) -> session)
        .thenCompose(session ->
            session == null
                ? CompletableFuture.<@Nullable Void>completedFuture(null)
                : endAction.apply(session));
  }
}
