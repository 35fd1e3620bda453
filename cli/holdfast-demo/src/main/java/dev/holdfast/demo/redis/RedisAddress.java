package dev.holdfast.demo.redis;

import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreAddress;
import java.util.List;

/**
 * The address of a single Redis server.
 *
 * @param host the host name or IP address
 * @param port the port
 * @param user empty for the default user
 * @param password empty for none
 * @param database the database index
 */
public record RedisAddress(String host, int port, String user, String password, int database) {

  private static final int DEFAULT_PORT = 6379;

  /**
   * Parses {@code redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE]}.
   *
   * @throws IllegalArgumentException if the text has another form
   */
  public static RedisAddress parse(String text) {
    StoreAddress address = StoreAddress.parse(text);
    List<Endpoint> servers = address.endpoints(DEFAULT_PORT);
    String database = address.options().getOrDefault("db", address.path());
    if (!address.scheme().equals("redis")
        || address.hosts().isEmpty()
        || servers.size() > 1
        || !database.matches("[0-9]{0,5}")) {
      throw new IllegalArgumentException("not the address of a single Redis without TLS");
    }
    return new RedisAddress(
        servers.get(0).host(),
        servers.get(0).port(),
        address.user(),
        address.password().orElse(""),
        database.isEmpty() ? 0 : Integer.parseInt(database));
  }

  /** Omits the password. */
  @Override
  public String toString() {
    return "redis://" + new Endpoint(host, port);
  }
}
