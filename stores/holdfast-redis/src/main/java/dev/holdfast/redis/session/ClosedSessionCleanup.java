package dev.holdfast.redis.session;

import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.script.LockScripts;
import dev.holdfast.redis.script.SessionIdentity;
import dev.holdfast.redis.script.SessionScripts;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.store.support.Futures;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Removes the keys of locks that were released by closing their session instead of one by one.
 *
 * <p>A temporary session sends a release for each lock, because there may be no other client to
 * remove the leftover keys. This also grants the locks to requests that queued during the close.
 * The time limit may not suffice for all locks, so contended locks are released first. A lock
 * counts as contended if a recent {@code wait} message, which tells a holder that another request
 * has queued, names its request.
 *
 * <p>Runs on network threads; the ring buffer of messages and its position are atomic.
 */
public final class ClosedSessionCleanup {
  private static final Logger LOGGER = System.getLogger(ClosedSessionCleanup.class.getName());

  /** Shorter than the client's timeout for closing a session, so that the cleanup ends first. */
  private static final Duration TIME_LIMIT = Duration.ofSeconds(2);

  private static final int WAIT_MESSAGES_KEPT = 1024;
  private static final String WAIT_PREFIX = "wait ";

  private final AtomicReferenceArray<@Nullable String> recentWaitMessages =
      new AtomicReferenceArray<>(WAIT_MESSAGES_KEPT);
  private final AtomicInteger nextSlot = new AtomicInteger();

  /** Receives every message of the shard, including those to a session that is closing. */
  public void observe(String message) {
    if (message.startsWith(WAIT_PREFIX)) {
      recentWaitMessages.set(
          Math.floorMod(nextSlot.getAndIncrement(), WAIT_MESSAGES_KEPT), message);
    }
  }

  /**
   * Must be called after the session is closed and its last message has arrived. Never fails,
   * because closing the session has already released the locks.
   */
  CompletionStage<Void> cleanUp(
      ShardContext shard, ShardConnection connection, Iterable<Known> heldLocks) {
    long deadlineNanos = shard.storeContext.time().nanos() + TIME_LIMIT.toNanos();
    Iterator<Known> locks = contendedFirst(heldLocks);
    if (!locks.hasNext()) {
      return CompletableFuture.completedFuture(null);
    }
    SessionIdentity caller = connection.sessionIdentity(shard.sessionIds.next());
    ChunkedRelease chunkedRelease = new ChunkedRelease(shard, connection, caller, deadlineNanos);
    return SessionOpener.open(shard, connection, caller.session(), Duration.ofSeconds(30))
        .thenCompose(opened -> chunkedRelease.releaseInChunks(locks))
        .thenCompose(released -> SessionScripts.close(connection, shard.keys, caller, ""))
        .handle((closed, failure) -> {
          if (failure != null) {
            LOGGER.log(Level.DEBUG, "Leaving the keys of a closed session to the sweep", failure);
          }
          return null;
        });
  }

  /** One chunk is in flight at a time, so only one thread uses the iterator. */
  private record ChunkedRelease(
      ShardContext shard, ShardConnection connection, SessionIdentity caller, long deadlineNanos) {
    CompletionStage<Void> releaseInChunks(Iterator<Known> locks) {
      List<Known> chunk = new ArrayList<>();
      while (chunk.size() < WAIT_MESSAGES_KEPT && locks.hasNext()) {
        chunk.add(locks.next());
      }
      return Futures.forEach(chunk, this::release)
          .thenCompose(released ->
              locks.hasNext() && hasTimeLeft()
                  ? releaseInChunks(locks)
                  : CompletableFuture.completedFuture(null));
    }

    private CompletionStage<Void> release(Known heldLock) {
      return LockScripts.release(
              connection, shard.keys.lock(heldLock.resource()), caller, heldLock.id())
          .thenCompose(result ->
              result.mustRepeat() && hasTimeLeft()
                  ? release(heldLock)
                  : CompletableFuture.completedFuture(null));
    }

    private boolean hasTimeLeft() {
      return shard.storeContext.time().nanos() - deadlineNanos < 0;
    }
  }

  private Iterator<Known> contendedFirst(Iterable<Known> heldLocks) {
    Set<String> contendedIds = new HashSet<>();
    for (int i = 0; i < WAIT_MESSAGES_KEPT; i++) {
      String message = recentWaitMessages.get(i);
      if (message != null) {
        contendedIds.addAll(List.of(message.substring(WAIT_PREFIX.length()).split(" ", -1)));
      }
    }
    if (contendedIds.isEmpty()) {
      return heldLocks.iterator();
    }
    Deque<Known> ordered = new ArrayDeque<>();
    for (Known heldLock : heldLocks) {
      if (contendedIds.contains(heldLock.id().value())) {
        ordered.addFirst(heldLock);
      } else {
        ordered.addLast(heldLock);
      }
    }
    return ordered.iterator();
  }
}
