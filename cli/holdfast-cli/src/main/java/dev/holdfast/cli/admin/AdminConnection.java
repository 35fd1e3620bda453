package dev.holdfast.cli.admin;

import dev.holdfast.LockClient;
import dev.holdfast.LockClientBuilder;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.embedded.SharedRedis;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client of the configured store. Without one, it connects to the shared embedded Redis if that
 * is running. Administrative commands do not start a new embedded store.
 */
final class AdminConnection implements AutoCloseable {

  private static final String CLIENT_NAME = "holdfast-cli";
  private static final long RETRY_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long RETRY_DELAY_MILLIS = 100;

  private final LockClient client;
  private final @Nullable SharedRedis embedded;

  private AdminConnection(LockClient client, @Nullable SharedRedis embedded) {
    this.client = client;
    this.embedded = embedded;
  }

  /** Connects; empty if no store is configured and the embedded server is not running. */
  static Optional<AdminConnection> open(Optional<String> url, Consumer<LockClientBuilder> settings)
      throws InterruptedException {
    if (url.isPresent()) {
      return Optional.of(new AdminConnection(connect(url.get(), settings), null));
    }
    Optional<SharedRedis> embedded = SharedRedis.joinIfUsed();
    return embedded.isPresent()
        ? Optional.of(connectEmbedded(embedded.get(), settings))
        : Optional.empty();
  }

  private static AdminConnection connectEmbedded(
      SharedRedis embedded, Consumer<LockClientBuilder> settings) throws InterruptedException {
    boolean connected = false;
    try {
      AdminConnection connection =
          new AdminConnection(connect(embedded.uriWithPassword(), settings), embedded);
      connected = true;
      return connection;
    } finally {
      if (!connected) {
        embedded.close();
      }
    }
  }

  /** Retries briefly, because a failover may be in progress. */
  static LockClient connect(String uri, Consumer<LockClientBuilder> settings)
      throws InterruptedException {
    LockClientBuilder builder = LockClient.builder(uri).clientName(clientName());
    settings.accept(builder);
    long firstFailureNanos = 0;
    for (int failures = 0; ; failures++) {
      try {
        return builder.connect();
      } catch (StoreUnavailableException unavailable) {
        if (failures == 0) {
          firstFailureNanos = System.nanoTime();
        } else if (System.nanoTime() - firstFailureNanos > RETRY_WINDOW_NANOS) {
          throw unavailable;
        }
        Thread.sleep(RETRY_DELAY_MILLIS);
      }
    }
  }

  /** Includes the user, so that the log of a revoked holder says who revoked it. */
  private static String clientName() {
    String user = System.getenv().getOrDefault("SUDO_USER", System.getProperty("user.name", ""));
    return user.matches("[\\w.@-]{1,64}") ? CLIENT_NAME + "/" + user : CLIENT_NAME;
  }

  LockClient client() {
    return client;
  }

  @Override
  public void close() {
    client.close();
    if (embedded != null) {
      embedded.close();
    }
  }
}
