package dev.holdfast.redis.topology;

import dev.holdfast.redis.driver.Dialer;
import dev.holdfast.redis.driver.LettuceDriver;
import dev.holdfast.redis.driver.TextCodec;
import dev.holdfast.redis.options.RedisOptions;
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
import java.util.function.Consumer;

/** Locates the primary through Sentinel, and reports failovers as the sentinels announce them. */
public final class SentinelPrimaryLocator implements PrimaryLocator {

  private static final Logger LOGGER = System.getLogger(SentinelPrimaryLocator.class.getName());

  private final SentinelQuorumQuery query;
  private final List<SentinelFailoverListener> listeners;
  private final Consumer<Endpoint> onPrimary;

  /**
   * Does not connect yet.
   *
   * @param onPrimary receives the current primary whenever it may have changed
   */
  public SentinelPrimaryLocator(
      SentinelQuorumQuery query,
      RedisClient client,
      Dialer dialer,
      RedisOptions options,
      Scheduler scheduler,
      Consumer<Endpoint> onPrimary) {
    this.query = query;
    this.onPrimary = onPrimary;
    this.listeners =
        options.endpoints().stream()
            .map(
                sentinel ->
                    new SentinelFailoverListener(
                        () -> connect(client, dialer, sentinel, options.connectTimeout()),
                        options.master(),
                        scheduler,
                        this::refreshPrimary))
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
          var unused = LettuceDriver.close(unusedConnection);
        });
  }

  @Override
  public CompletionStage<Endpoint> locate(int shard) {
    listeners.forEach(SentinelFailoverListener::start);
    return query.findPrimary();
  }

  @Override
  public boolean canFailOver() {
    return true;
  }

  private void refreshPrimary() {
    query
        .findPrimary()
        .whenComplete(
            (primary, failure) -> {
              if (failure != null) {
                LOGGER.log(Level.DEBUG, "Querying the sentinels failed", failure);
              } else {
                onPrimary.accept(primary);
              }
            });
  }

  @Override
  public CompletionStage<Void> close() {
    listeners.forEach(SentinelFailoverListener::close);
    return CompletableFuture.completedFuture(null);
  }
}
