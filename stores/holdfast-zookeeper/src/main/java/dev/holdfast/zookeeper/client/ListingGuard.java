package dev.holdfast.zookeeper.client;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Detects child lists that exceed {@code jute.maxbuffer}. The Apache client reports an oversized
 * reply as a connection loss, so retries would keep disconnecting the session. After a listing has
 * lost its connection, the next attempt counts the children first, and is refused if the reply
 * would be too large. Thread-safe.
 */
final class ListingGuard {
  private static final int TYPICAL_NAME_BYTES = 64;
  private static final int LONGEST_NAME_BYTES = 4096;
  private static final int CONNECTION_LOSSES_MAX = 3;
  private static final int PATHS_MAX = 1024;
  private static final long LOSS_RETENTION_NANOS = Duration.ofMinutes(1).toNanos();

  private record ConnectionLosses(int count, long lastNanos) {}

  private final SessionCalls calls;
  private final Map<String, ConnectionLosses> losses = new ConcurrentHashMap<>();

  ListingGuard(SessionCalls calls) {
    this.calls = calls;
  }

  <T> CompletableFuture<T> list(
      String path, long deadlineNanos, Supplier<CompletableFuture<T>> request) {
    ConnectionLosses earlierLosses = losses.get(path);
    if (earlierLosses == null) {
      return send(path, 0, request);
    }
    return calls
        .countChildren(path, deadlineNanos)
        .thenCompose(children -> {
          boolean failsRepeatedly =
              earlierLosses.count() >= CONNECTION_LOSSES_MAX
                  && calls.context().time().nanos() - earlierLosses.lastNanos()
                      < LOSS_RETENTION_NANOS;
          // After repeated connection losses, assume that the names are long.
          long bytes =
              (long) children * (failsRepeatedly ? LONGEST_NAME_BYTES : TYPICAL_NAME_BYTES);
          if (bytes > calls.options().maxBuffer()) {
            throw calls.tooManyChildren(path, children);
          }
          return send(path, earlierLosses.count(), request);
        });
  }

  private <T> CompletableFuture<T> send(
      String path, int lossCount, Supplier<CompletableFuture<T>> request) {
    return request
        .get()
        .whenComplete((reply, failure) -> {
          if (failure == null) {
            losses.remove(path);
          } else if (CallException.isConnectionLoss(failure)) {
            if (losses.size() >= PATHS_MAX) {
              losses.clear();
            }
            losses.put(path, new ConnectionLosses(lossCount + 1, calls.context().time().nanos()));
          }
        });
  }
}
