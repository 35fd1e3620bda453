package dev.holdfast.redis.connection;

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

/** The primary that sentinels name. It is followed when they make another server the primary. */
final class SentinelPrimaries implements Primaries {

  private static final Logger LOGGER = System.getLogger(SentinelPrimaries.class.getName());

  private final Sentinels sentinels;
  private final List<SentinelWatch> watches;
  private final Consumer<Endpoint> onPrimary;

  /**
   * Asks and listens to nobody yet.
   *
   * @param onPrimary told which server is the primary, whenever there may be news about it
   */
  SentinelPrimaries(
      Sentinels sentinels,
      RedisClient client,
      Dialer dialer,
      RedisOptions options,
      Scheduler scheduler,
      Consumer<Endpoint> onPrimary) {
    this.sentinels = sentinels;
    this.onPrimary = onPrimary;
    this.watches =
        options.servers().stream()
            .map(
                sentinel ->
                    new SentinelWatch(
                        () -> connect(client, dialer, sentinel, options.connectTimeout()),
                        options.master(),
                        scheduler,
                        this::lookAgain))
            .toList();
  }

  private static CompletionStage<StatefulRedisPubSubConnection<String, String>> connect(
      RedisClient client, Dialer dialer, Endpoint sentinel, Duration timeout) {
    return dialer.dial(
        sentinel,
        Dialer.Role.SENTINEL,
        timeout,
        uri -> client.connectPubSubAsync(TextCodec.INSTANCE, uri).toCompletableFuture(),
        late -> {
          var unused = Driver.close(late);
        });
  }

  @Override
  public CompletionStage<Endpoint> find(int shard) {
    watches.forEach(SentinelWatch::begin);
    return sentinels.primary();
  }

  @Override
  public boolean canMove() {
    return true;
  }

  private void lookAgain() {
    sentinels
        .primary()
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
    watches.forEach(SentinelWatch::close);
    return CompletableFuture.completedFuture(null);
  }
}
