package dev.holdfast.demo.redis;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.protocol.ProtocolVersion;
import java.time.Duration;

/**
 * Opens Lettuce connections that never reconnect, so that callers see a server's failure at once.
 * They share one client, whose daemon threads last until the JVM exits. Thread-safe.
 */
public final class RedisConnections {

  /** Generous, because a new JVM loads many classes during its first handshake. */
  private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(2);

  private static final RedisClient CLIENT = RedisClient.create();

  static {
    CLIENT.setOptions(
        ClientOptions.builder()
            .autoReconnect(false)
            .protocolVersion(ProtocolVersion.RESP2)
            .build());
  }

  private RedisConnections() {}

  /**
   * Connects to the server at a {@link RedisAddress}. The caller closes the connection.
   *
   * @throws io.lettuce.core.RedisException if the server is unreachable or rejects the login
   */
  public static StatefulRedisConnection<String, String> open(String uri) {
    RedisAddress address = RedisAddress.parse(uri);
    RedisURI.Builder target =
        RedisURI.Builder.redis(address.host(), address.port())
            .withDatabase(address.database())
            .withTimeout(HANDSHAKE_TIMEOUT);
    if (!address.password().isEmpty()) {
      if (address.user().isEmpty()) {
        target.withPassword(address.password().toCharArray());
      } else {
        target.withAuthentication(address.user(), address.password());
      }
    }
    StatefulRedisConnection<String, String> connection = CLIENT.connect(target.build());
    connection.setTimeout(COMMAND_TIMEOUT);
    return connection;
  }
}
