package dev.holdfast.spring.boot.store;

import dev.holdfast.spi.StoreAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;

/**
 * Redis connection settings that can be formatted as a store address.
 *
 * @param kind one server, Sentinel or Cluster
 * @param nodes hosts with their ports
 * @param master the Sentinel master name; empty for other topologies
 * @param database the database index
 * @param username the user; null for the default one
 * @param password the password; null for none
 * @param sentinelUsername the Sentinel user; null for the default one
 * @param sentinelPassword the Sentinel password; null for none
 * @param ssl the certificates for encrypted connections; null for plaintext
 */
public record RedisAddress(
    Kind kind,
    List<String> nodes,
    String master,
    int database,
    @Nullable String username,
    @Nullable String password,
    @Nullable String sentinelUsername,
    @Nullable String sentinelPassword,
    @Nullable SslBundle ssl) {

  /** The Redis topology. */
  public enum Kind {
    /** One server. */
    STANDALONE,
    /** Servers monitored by Sentinel. */
    SENTINEL,
    /** A Cluster. */
    CLUSTER
  }

  /** Formats an element of {@link #nodes()}, with brackets around an IPv6 address. */
  public static String node(String host, int port) {
    boolean needsBrackets = host.indexOf(':') >= 0 && !host.startsWith("[");
    return (needsBrackets ? "[" + host + "]" : host) + ":" + port;
  }

  /** Formats these settings as a store address, including passwords. */
  public String url() {
    String scheme =
        (ssl != null ? "rediss" : "redis")
            + switch (kind) {
              case STANDALONE -> "";
              case SENTINEL -> "-sentinel";
              case CLUSTER -> "-cluster";
            };
    String path = kind == Kind.STANDALONE && database != 0 ? Integer.toString(database) : "";
    Map<String, String> options = new LinkedHashMap<>();
    if (kind == Kind.SENTINEL) {
      path = master;
      options.put("db", database == 0 ? "" : Integer.toString(database));
      options.put("sentinelUser", orEmpty(sentinelUsername));
      options.put("sentinelPassword", orEmpty(sentinelPassword));
      options.values().removeIf(String::isEmpty);
    }
    boolean anonymous = orEmpty(username).isEmpty() && orEmpty(password).isEmpty();
    return new StoreAddress(
            scheme,
            orEmpty(username),
            anonymous ? Optional.empty() : Optional.of(orEmpty(password)),
            String.join(",", nodes),
            path,
            options)
        .withSecrets();
  }

  private static String orEmpty(@Nullable String text) {
    return text == null ? "" : text;
  }

  @Override
  public String toString() {
    return kind + " " + nodes;
  }
}
