package dev.holdfast.redis;

import dev.holdfast.redis.connection.Link;
import dev.holdfast.redis.script.Caller;
import dev.holdfast.redis.script.CloseSession;
import dev.holdfast.redis.script.ReleaseLock;
import dev.holdfast.spi.SessionListener.Known;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Serves the waiters of locks that were freed by closing their session instead of one by one.
 *
 * <p>The caller releases the locks that it knows to be contended. A request may queue after that
 * decision, and would only be granted at its next poll. So the latest notifications of waiters are
 * kept, and the locks that they name are released afterwards, from a short-lived session.
 *
 * <p>Runs on network threads; the ring and its position are atomic.
 */
final class BulkClose {
  private static final int NOTIFICATIONS_KEPT = 1024;
  private static final String WAIT = "wait ";

  private final AtomicReferenceArray<@Nullable String> ring =
      new AtomicReferenceArray<>(NOTIFICATIONS_KEPT);
  private final AtomicInteger position = new AtomicInteger();

  /** Sees every message of the shard, including those to a session that is closing. */
  void observe(String message) {
    if (message.startsWith(WAIT)) {
      ring.set(Math.floorMod(position.getAndIncrement(), NOTIFICATIONS_KEPT), message);
    }
  }

  /** To be called once the session is closed and its last message has arrived. */
  CompletionStage<Void> handOff(StoreParts parts, Link link, Iterable<Known> unreleased) {
    List<Known> contended = contended(unreleased);
    if (contended.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    Caller caller = link.caller(parts.ids.next());
    return Opening.open(parts, link, caller.session(), Duration.ofSeconds(30))
        .thenCompose(
            opened ->
                CompletableFuture.allOf(
                    contended.stream()
                        .map(
                            held ->
                                ReleaseLock.call(
                                    link,
                                    parts.keys.lock(held.resource()),
                                    caller,
                                    held.id().value()))
                        .map(CompletionStage::toCompletableFuture)
                        .toArray(CompletableFuture<?>[]::new)))
        .thenCompose(released -> CloseSession.call(link, parts.keys, caller))
        .thenAccept(closed -> {});
  }

  private List<Known> contended(Iterable<Known> unreleased) {
    Set<String> notified = new HashSet<>();
    for (int i = 0; i < NOTIFICATIONS_KEPT; i++) {
      String message = ring.get(i);
      if (message != null) {
        notified.addAll(List.of(message.substring(WAIT.length()).split(" ", -1)));
      }
    }
    List<Known> contended = new ArrayList<>();
    if (!notified.isEmpty()) {
      for (Known held : unreleased) {
        if (notified.contains(held.id().value())) {
          contended.add(held);
        }
      }
    }
    return contended;
  }
}
