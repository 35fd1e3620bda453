package dev.holdfast.redis.topology;

import dev.holdfast.redis.driver.Dialer;
import dev.holdfast.redis.driver.LettuceDriver;
import dev.holdfast.redis.driver.TextCodec;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.server.ServerInfo;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.Scheduler;
import io.lettuce.core.RedisClient;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Locates the primary through Sentinel, and reports failovers as the sentinels announce them. Runs
 * on network threads and the timer thread.
 */
public final class SentinelPrimaryLocator implements PrimaryLocator {

  private static final Logger LOGGER = System.getLogger(SentinelPrimaryLocator.class.getName());
  private static final Duration STARTUP_WAIT_MAX = Duration.ofMillis(500);

  private final SentinelQuorumQuery query;
  private final PrimaryConfirmation confirmation;
  private final List<SentinelFailoverListener> listeners;
  private final Consumer<Predicate<Endpoint>> disconnectIf;
  private final SentinelFailovers failovers;
  private final Scheduler scheduler;
  private final long startupWaitNanos;
  private final AtomicBoolean warned = new AtomicBoolean();

  /** Completes once each sentinel has replied after the subscription, failed, or taken too long. */
  private final CompletableFuture<Void> listening;

  /**
   * Does not connect yet.
   *
   * @param disconnectIf ends the connections to matching servers, which are no longer the primary
   */
  public SentinelPrimaryLocator(
      SentinelQuorumQuery query,
      PrimaryConfirmation confirmation,
      RedisClient client,
      Dialer dialer,
      RedisOptions options,
      Scheduler scheduler,
      Switchover switchover,
      Consumer<Predicate<Endpoint>> disconnectIf) {
    this.query = query;
    this.confirmation = confirmation;
    this.disconnectIf = disconnectIf;
    this.scheduler = scheduler;
    this.failovers =
        new SentinelFailovers(
            query, scheduler, switchover, former -> disconnectIf.accept(former::equals));
    this.startupWaitNanos =
        Math.min(STARTUP_WAIT_MAX.toNanos(), options.connectTimeout().toNanos() / 4);
    List<SentinelEvents> sentinels = options.endpoints().stream().map(SentinelEvents::new).toList();
    this.listening =
        CompletableFuture.allOf(
            sentinels.stream().map(events -> events.checked).toArray(CompletableFuture<?>[]::new));
    this.listeners =
        sentinels.stream()
            .map(events ->
                new SentinelFailoverListener(
                    () -> connect(client, dialer, events.sentinel, options.connectTimeout()),
                    options.master(),
                    scheduler,
                    events))
            .toList();
  }

  private static CompletionStage<StatefulRedisPubSubConnection<String, String>> connect(
      RedisClient client, Dialer dialer, Endpoint sentinel, Duration timeout) {
    return dialer.dial(
        sentinel,
        Dialer.Role.SENTINEL,
        timeout,
        uri -> client.connectPubSubAsync(TextCodec.INSTANCE, uri).toCompletableFuture(),
        unusedConnection -> {
          var _ = LettuceDriver.close(unusedConnection);
        });
  }

  @Override
  public CompletionStage<Endpoint> locate(int shard) {
    listeners.forEach(SentinelFailoverListener::start);
    return query
        .findPrimary(failovers::onReply)
        .thenCompose(
            primary -> awaitListening().thenApply(done -> failovers.successorOrSelf(primary)));
  }

  /** A majority is not enough at first, because a single sentinel may be running a failover. */
  private CompletionStage<Void> awaitListening() {
    if (!listening.isDone()) {
      Scheduler.Timer _ = scheduler.schedule(() -> listening.complete(null), startupWaitNanos);
    }
    return listening;
  }

  @Override
  public CompletionStage<Void> confirm(
      Endpoint server, Supplier<CompletionStage<ServerInfo>> replication, Duration patience) {
    return confirmation
        .confirm(server, replication, patience)
        .whenComplete((confirmed, failure) -> {
          if (failure != null) {
            // The announcement of a failover may have been lost.
            refreshPrimary(failovers::onReply);
          }
        });
  }

  @Override
  public boolean canFailOver() {
    return true;
  }

  private void refreshPrimary(BiConsumer<Endpoint, SentinelReply> observer) {
    query
        .findPrimary(observer)
        .whenComplete((primary, failure) -> {
          if (failure != null) {
            LOGGER.log(Level.DEBUG, "Querying the sentinels failed", failure);
          } else {
            Endpoint current = failovers.successorOrSelf(primary);
            disconnectIf.accept(server -> !server.equals(current));
          }
        });
  }

  @Override
  public CompletionStage<Void> close() {
    listeners.forEach(SentinelFailoverListener::close);
    failovers.close();
    return CompletableFuture.completedFuture(null);
  }

  private final class SentinelEvents implements SentinelFailoverListener.Events {
    private final Endpoint sentinel;
    private final CompletableFuture<Void> checked = new CompletableFuture<>();

    private SentinelEvents(Endpoint sentinel) {
      this.sentinel = sentinel;
    }

    @Override
    public void onFailoverStarted(Endpoint outgoing) {
      failovers.onStarted(sentinel, outgoing);
    }

    @Override
    public void onPossibleFailover() {
      refreshPrimary((sender, reply) -> {
        failovers.onReply(sender, reply);
        if (sender.equals(sentinel)) {
          checked.complete(null);
        }
      });
    }

    @Override
    public void onStartChannelRefused(String error) {
      if (warned.compareAndSet(false, true)) {
        LOGGER.log(
            Level.WARNING,
            "The sentinel at {0} refused a subscription to +try-failover ({1}). SENTINEL FAILOVER"
                + " can grant a lock twice unless writes are paused first. Add &+try-failover to"
                + " the ACL of the sentinel user.",
            sentinel,
            error);
      }
    }

    @Override
    public void onDisconnected() {
      checked.complete(null);
    }
  }
}
