package dev.holdfast.spring.boot.redisson;

import static dev.holdfast.spring.support.Libraries.property;

import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreAddress;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The Redis deployment that a {@code RedissonClient} connects to. Read by reflection, to avoid a
 * dependency on Redisson.
 *
 * @param nodes the servers, Cluster seed nodes or sentinels
 * @param master the Sentinel master name; empty for other topologies
 * @param database the database index
 */
record RedissonServer(List<Endpoint> nodes, String master, int database) {

  private static final Logger LOGGER = System.getLogger(RedissonServer.class.getName());

  /**
   * One pair of getter names per topology: the first returns its settings from Redisson's Config,
   * and the second returns the addresses from those settings. Some are not public, but their public
   * alternatives, such as {@code useSingleServer()}, modify the configuration.
   */
  private static final List<List<String>> TOPOLOGIES =
      List.of(
          List.of("getSingleServerConfig", "getAddress"),
          List.of("getSentinelServersConfig", "getSentinelAddresses"),
          List.of("getClusterServersConfig", "getNodeAddresses"),
          List.of("getReplicatedServersConfig", "getNodeAddresses"),
          List.of("getMasterSlaveServersConfig", "getMasterAddress"));

  /** Returns the client's Redis; empty for a mock or an unknown kind of configuration. */
  static Optional<RedissonServer> of(@Nullable Object client) {
    try {
      Object config = property(client, "getConfig");
      for (List<String> getters : TOPOLOGIES) {
        Object settings = property(config, getters.get(0));
        Object addresses = property(settings, getters.get(1));
        if (addresses != null) {
          Collection<?> all = addresses instanceof Collection<?> many ? many : List.of(addresses);
          return Optional.of(
              new RedissonServer(
                  all.stream().map(it -> endpoint(it.toString())).toList(),
                  Objects.toString(property(settings, "getMasterName"), ""),
                  property(settings, "getDatabase") instanceof Integer index ? index : 0));
        }
      }
    } catch (RuntimeException unreadable) {
      // Log only the exception's class: the message may quote an address with its password.
      LOGGER.log(Level.DEBUG, "Cannot read Redisson''s address: {0}", unreadable.getClass());
    }
    return Optional.empty();
  }

  /** The settings of the topology that a Redisson Config uses; null if it is unknown. */
  static @Nullable Object topologySettings(@Nullable Object config) {
    return TOPOLOGIES.stream()
        .map(getters -> property(config, getters.get(0)))
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  /**
   * Whether a Holdfast address refers to this deployment: it has at least one of these nodes, and
   * the same master name and database.
   *
   * @param optionsKnown false if the address may lack its options. A Sentinel address has its
   *     database in an option, so the database is then not compared
   */
  boolean matches(StoreAddress address, boolean optionsKnown) {
    boolean sentinel = address.scheme().endsWith("-sentinel");
    List<String> others =
        address.endpoints(sentinel ? 26379 : 6379).stream()
            .map(RedissonServer::comparisonKey)
            .toList();
    String databaseInPath = sentinel || address.path().isEmpty() ? "0" : address.path();
    String index =
        address
            .options()
            .getOrDefault("db", address.options().getOrDefault("database", databaseInPath));
    return nodes.stream().map(RedissonServer::comparisonKey).anyMatch(others::contains)
        && master.equals(sentinel ? address.path() : "")
        && (index.matches("0*" + database) || (sentinel && !optionsKnown));
  }

  private static Endpoint endpoint(String url) {
    // Strip the login before parsing: Redisson allows reserved characters in it without encoding.
    String hostAndPort = url.replaceFirst("(?s)^.*(://|@)", "").replaceFirst("(?s)[/?].*", "");
    return StoreAddress.parse("redis://" + hostAndPort).endpoints(6379).get(0);
  }

  /**
   * Returns {@code host:port}, with loopback addresses as localhost. Does not resolve host names,
   * because a DNS lookup has no timeout and could block startup.
   */
  private static String comparisonKey(Endpoint node) {
    String host = node.host().toLowerCase(Locale.ROOT);
    return (host.matches("127\\.0\\.0\\.1|::1") ? "localhost" : host) + ":" + node.port();
  }

  @Override
  public String toString() {
    return String.join(",", nodes.stream().map(Endpoint::toString).toList())
        + (master.isEmpty() ? "" : ", master " + master)
        + ", database "
        + database;
  }
}
