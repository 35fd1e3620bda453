package dev.holdfast.redis.admin;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.redis.script.SweepScripts;
import dev.holdfast.redis.script.SweepScripts.SweepReply;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.Futures;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Removes the keys that dead sessions have left in a shard. A sweep consists of bounded steps; each
 * step checks a random sample of the shard's resources (locks, semaphores and latches). The Lua
 * scripts decide which sessions are dead, so any number of clients may sweep at once, and a failed
 * or late step is harmless.
 *
 * <p>Runs on network threads and the timer thread, and never blocks. At most one periodic sweep
 * ({@code sweepRunning}) and one out-of-memory sweep ({@code currentReclaim}) run at a time. A
 * sweep stops when its connection fails.
 */
public final class ShardSweeper {

  private static final Logger LOGGER = System.getLogger(ShardSweeper.class.getName());

  private static final Duration INTERVAL = Duration.ofMinutes(1);
  private static final Duration STEP_DELAY = Duration.ofMillis(100);

  /** A sweep continues if a step removes at least this many resources, a tenth of a sample. */
  private static final int REMOVED_TO_CONTINUE = 5;

  /**
   * If one step removes this many resources (half of a sample), there is a backlog. That happens,
   * for example, when a client closes while it holds very many locks.
   */
  private static final int REMOVED_IN_BACKLOG = 25;

  private static final Duration BACKLOG_STEP_DELAY = Duration.ofMillis(10);

  private final ShardKeys keys;
  private final RedisErrors errors;
  private final StoreContext context;
  private final AtomicBoolean sweepRunning = new AtomicBoolean();
  private final AtomicReference<CompletableFuture<Void>> currentReclaim =
      new AtomicReference<>(CompletableFuture.completedFuture(null));
  private final AtomicBoolean warned = new AtomicBoolean();

  // Written only by the thread that set sweepRunning.
  private volatile long lastSweepStartNanos;

  public ShardSweeper(ShardKeys keys, RedisErrors errors, StoreContext context) {
    this.keys = keys;
    this.errors = errors;
    this.context = context;
    this.lastSweepStartNanos = context.time().nanos();
  }

  /** Starts a sweep unless one started within the last {@code INTERVAL}. */
  public void startIfDue(ShardConnection connection) {
    if (context.time().nanos() - lastSweepStartNanos >= INTERVAL.toNanos()) {
      start(connection);
    }
  }

  /**
   * Starts a sweep. The first step is sent immediately, so that even a short-lived client completes
   * one step.
   */
  public void start(ShardConnection connection) {
    if (sweepRunning.compareAndSet(false, true)) {
      lastSweepStartNanos = context.time().nanos();
      runStep(connection);
    }
  }

  private void runStep(ShardConnection connection) {
    SweepScripts.sampleDueResources(connection, keys, /* includeRecent= */ false)
        .thenCompose(resources -> sweepAll(connection, resources))
        .whenComplete((replies, failure) -> {
          if (failure == null && shouldContinue(replies)) {
            boolean backlog =
                Collections.frequency(replies, SweepReply.REMOVED) >= REMOVED_IN_BACKLOG;
            context
                .scheduler()
                .schedule(
                    () -> runStep(connection),
                    (backlog ? BACKLOG_STEP_DELAY : STEP_DELAY).toNanos());
            return;
          }
          sweepRunning.set(false);
          if (failure != null) {
            logFailure(errors.forServer(connection.server()).translate(failure, ""));
          }
        });
  }

  /**
   * Sweeps a server that is out of memory, including recently used resources, until a step removes
   * nothing. Joins such a sweep if one is already running. Never fails.
   */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  CompletionStage<Void> reclaimMemory(ShardConnection connection) {
    CompletableFuture<Void> candidate = new CompletableFuture<>();
    CompletableFuture<Void> current =
        Objects.requireNonNull(
            currentReclaim.updateAndGet(last -> last.isDone() ? candidate : last));
    if (current == candidate) {
      runReclaimStep(connection, candidate);
    }
    return current;
  }

  private void runReclaimStep(ShardConnection connection, CompletableFuture<Void> done) {
    SweepScripts.sampleDueResources(connection, keys, /* includeRecent= */ true)
        .thenCompose(sample -> sweepAll(connection, sample))
        .whenComplete((replies, failure) -> {
          if (failure == null && replies.stream().anyMatch(r -> r != SweepReply.KEPT)) {
            context
                .scheduler()
                .schedule(() -> runReclaimStep(connection, done), BACKLOG_STEP_DELAY.toNanos());
            return;
          }
          done.complete(null);
          if (failure != null) {
            logFailure(errors.forServer(connection.server()).translate(failure, ""));
          }
        });
  }

  private CompletionStage<List<SweepReply>> sweepAll(
      ShardConnection connection, List<ResourceId> resources) {
    List<CompletableFuture<SweepReply>> calls =
        resources.stream()
            .map(resource -> SweepScripts.sweep(connection, keys, resource).toCompletableFuture())
            .toList();
    return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
        .thenApply(all -> calls.stream().map(Futures::resultOf).toList());
  }

  private static boolean shouldContinue(List<SweepReply> replies) {
    return replies.contains(SweepReply.MORE)
        || Collections.frequency(replies, SweepReply.REMOVED) >= REMOVED_TO_CONTINUE;
  }

  /**
   * Logs the first refusal by the server as a warning, because an operator must fix it. Outages are
   * temporary and are logged elsewhere.
   */
  private void logFailure(HoldfastException failure) {
    boolean warn = failure instanceof StoreRefusedException && !warned.getAndSet(true);
    LOGGER.log(
        warn ? Level.WARNING : Level.DEBUG,
        "Removing the keys of dead sessions failed and will be retried: {0}",
        failure.getMessage());
  }
}
