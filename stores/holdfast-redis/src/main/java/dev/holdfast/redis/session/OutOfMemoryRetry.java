package dev.holdfast.redis.session;

import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreContext;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * When a server refuses a call for lack of memory, sweeps it (removes the keys of dead sessions)
 * and retries the call once. All calls of a store share the sweeps, and each server is swept at
 * most once per second.
 *
 * <p>Runs on network threads and the timer thread, and never blocks.
 */
public final class OutOfMemoryRetry {

  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /**
   * One sweep of a server.
   *
   * @param finished completes with the value of {@code finishedSweeps} when this sweep finishes
   */
  private record Sweep(long startedNanos, CompletableFuture<Long> finished) {}

  private final StoreContext context;
  private final Duration maxWait;
  private final Function<String, CompletionStage<Void>> sweepServer;
  private final AtomicLong finishedSweeps = new AtomicLong();

  /** The latest sweep of each server. */
  private final Map<String, Sweep> latestSweeps = new ConcurrentHashMap<>();

  /**
   * Creates the instance that all shards of a store share.
   *
   * @param timeout the command timeout
   * @param sweepServer sweeps all shards of the named server
   */
  public OutOfMemoryRetry(
      StoreContext context, Duration timeout, Function<String, CompletionStage<Void>> sweepServer) {
    this.context = context;
    this.maxWait = Collections.min(List.of(INTERVAL, timeout.dividedBy(2)));
    this.sweepServer = sweepServer;
  }

  /**
   * Runs a call, which must be idempotent. It is retried only if a sweep has finished since the
   * call started, because otherwise no memory was freed.
   */
  <T> CompletionStage<T> callWithRetry(RedisSession session, Supplier<CompletionStage<T>> call) {
    long finishedBefore = finishedSweeps.get();
    return call.get()
        .exceptionallyCompose(failure ->
            RedisErrors.isOutOfMemory(failure)
                ? joinOrStartSweep(session.state().connection().serverName())
                    .thenCompose(finished ->
                        finished > finishedBefore
                            ? call.get()
                            : CompletableFuture.failedFuture(failure))
                : CompletableFuture.failedFuture(failure));
  }

  /** Joins the server's latest sweep if it is recent, and starts a new sweep otherwise. */
  private CompletionStage<Long> joinOrStartSweep(String server) {
    Sweep candidate = new Sweep(context.time().nanos(), new CompletableFuture<>());
    Sweep current =
        latestSweeps.compute(
            server,
            (key, last) ->
                last != null && candidate.startedNanos() - last.startedNanos() < INTERVAL.toNanos()
                    ? last
                    : candidate);
    if (current.equals(candidate)) {
      // Callers wait at most maxWait. A longer sweep continues in the background, but has already
      // freed some memory by then.
      Runnable finish = () -> candidate.finished().complete(finishedSweeps.incrementAndGet());
      Scheduler.Timer timeoutTimer = context.scheduler().schedule(finish, maxWait.toNanos());
      sweepServer
          .apply(server)
          .whenComplete((swept, failure) -> {
            timeoutTimer.cancel();
            finish.run();
          });
    }
    return current.finished();
  }
}
