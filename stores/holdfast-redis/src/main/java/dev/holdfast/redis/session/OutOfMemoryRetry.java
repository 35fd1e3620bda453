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
 * Sweeps a server that refuses a call for lack of memory, then retries the call once. All calls of
 * a store share at most one sweep per server and second.
 *
 * <p>Runs on network threads and the timer thread, and never blocks.
 */
public final class OutOfMemoryRetry {

  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /**
   * One sweep of a server.
   *
   * @param ended completes with the value of {@code endedRounds} at the end of this round
   */
  private record Round(long startedNanos, CompletableFuture<Long> ended) {}

  private final StoreContext context;
  private final Duration maxWait;
  private final Function<String, CompletionStage<Void>> sweep;
  private final AtomicLong endedRounds = new AtomicLong();

  /** The latest round of each server. */
  private final Map<String, Round> rounds = new ConcurrentHashMap<>();

  /**
   * Creates the instance that all shards of a store share.
   *
   * @param timeout the command timeout
   * @param sweep sweeps all shards of the named server
   */
  public OutOfMemoryRetry(
      StoreContext context, Duration timeout, Function<String, CompletionStage<Void>> sweep) {
    this.context = context;
    this.maxWait = Collections.min(List.of(INTERVAL, timeout.dividedBy(2)));
    this.sweep = sweep;
  }

  /** Runs a call, which must be idempotent. */
  <T> CompletionStage<T> callWithRetry(RedisSession session, Supplier<CompletionStage<T>> call) {
    long endedBefore = endedRounds.get();
    return call.get()
        .exceptionallyCompose(
            failure ->
                RedisErrors.isOutOfMemory(failure)
                    ? joinOrStartRound(session.state().connection().serverName())
                        .thenCompose(
                            ended ->
                                ended > endedBefore
                                    ? call.get()
                                    : CompletableFuture.failedFuture(failure))
                    : CompletableFuture.failedFuture(failure));
  }

  /** Joins the server's latest round if it is recent, and starts one otherwise. */
  private CompletionStage<Long> joinOrStartRound(String server) {
    Round candidate = new Round(context.time().nanos(), new CompletableFuture<>());
    Round current =
        rounds.compute(
            server,
            (key, last) ->
                last != null && candidate.startedNanos() - last.startedNanos() < INTERVAL.toNanos()
                    ? last
                    : candidate);
    if (current.equals(candidate)) {
      // A long sweep continues in the background; its first steps make room for the callers.
      Runnable end = () -> candidate.ended().complete(endedRounds.incrementAndGet());
      Scheduler.Timer limit = context.scheduler().schedule(end, maxWait.toNanos());
      sweep
          .apply(server)
          .whenComplete(
              (swept, failure) -> {
                limit.cancel();
                end.run();
              });
    }
    return current.ended();
  }
}
