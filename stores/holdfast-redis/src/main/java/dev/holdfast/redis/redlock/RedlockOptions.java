package dev.holdfast.redis.redlock;

import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.spi.AddressOptions;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The validated options of a {@code redlock://} address (several independent servers) or a {@code
 * redis-plain://} address (the same key format on one server).
 */
final class RedlockOptions {

  private static final String PREFIX = "prefix";
  private static final String NODE_TIMEOUT = "nodeTimeout";
  private static final String LONGEST_TTL = "longestTtl";
  private static final List<String> REDLOCK_OPTIONS = List.of(PREFIX, NODE_TIMEOUT, LONGEST_TTL);
  private static final List<String> CONNECTION_OPTIONS =
      List.of(
          "ttl",
          "timeout",
          "connectTimeout",
          "protocol",
          "db",
          "ca",
          "cert",
          "key",
          "verify",
          "eviction");
  private static final Duration NODE_TIMEOUT_DEFAULT = Duration.ofMillis(200);
  private static final Duration NODE_TIMEOUT_MIN = Duration.ofMillis(10);
  private static final Duration NODE_TIMEOUT_MAX = Duration.ofSeconds(10);
  private static final Duration LONGEST_TTL_DEFAULT = Duration.ofSeconds(60);

  private final StoreAddress address;
  private final RedisOptions redis;
  private final String prefix;
  private final Duration nodeTimeout;
  private final Duration longestTtl;

  private RedlockOptions(StoreAddress address, StoreContext context) {
    this.address = address;
    Map<String, String> connectionOptions = new LinkedHashMap<>(address.options());
    for (String name : address.options().keySet()) {
      if (!REDLOCK_OPTIONS.contains(name) && !CONNECTION_OPTIONS.contains(name)) {
        throw new IllegalArgumentException(
            "Unknown option '%s' for %s; supported: %s, %s"
                .formatted(
                    name,
                    address.scheme(),
                    String.join(", ", CONNECTION_OPTIONS),
                    String.join(", ", REDLOCK_OPTIONS)));
      }
    }
    REDLOCK_OPTIONS.forEach(connectionOptions::remove);
    this.redis =
        RedisOptions.of(
            new StoreAddress(
                address.scheme(),
                address.user(),
                address.password(),
                address.hosts(),
                address.path(),
                connectionOptions),
            context);
    this.prefix = option(PREFIX).orElse("");
    this.nodeTimeout =
        option(NODE_TIMEOUT)
            .map(text -> DurationText.parse(NODE_TIMEOUT, text, NODE_TIMEOUT_MIN, NODE_TIMEOUT_MAX))
            .orElseGet(() -> isPlain() ? singleNodeTimeout() : NODE_TIMEOUT_DEFAULT);
    this.longestTtl =
        option(LONGEST_TTL)
            .map(text -> DurationText.parse(LONGEST_TTL, text))
            .orElse(isPlain() ? Duration.ZERO : LONGEST_TTL_DEFAULT);
    checkNodes();
    String hint = AddressOptions.strayCharacterHint("the prefix", prefix);
    if (!hint.isEmpty()) {
      System.getLogger(RedlockOptions.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "Clients of {0} share locks only if their prefixes are identical{1}",
              address,
              hint);
    }
    option("ttl").map(text -> DurationText.parse("ttl", text)).ifPresent(this::checkTtl);
  }

  /**
   * Validates an address.
   *
   * @throws IllegalArgumentException if it is invalid; the message contains no password
   */
  static RedlockOptions of(StoreAddress address, StoreContext context) {
    return new RedlockOptions(address, context);
  }

  /**
   * With a single node there is no quorum to fall back on, so the node timeout defaults to the
   * command timeout.
   */
  private Duration singleNodeTimeout() {
    Duration commandTimeout = redis.timeout();
    return commandTimeout.compareTo(NODE_TIMEOUT_MAX) > 0 ? NODE_TIMEOUT_MAX : commandTimeout;
  }

  private void checkNodes() {
    List<String> nodes = redis.serverNames();
    if (isPlain() && nodes.size() > 1) {
      throw new IllegalArgumentException(
          "redis-plain:// takes one server, but the address lists "
              + nodes.size()
              + "; use redlock:// for several independent servers");
    }
    if (new HashSet<>(nodes).size() < nodes.size()) {
      throw new IllegalArgumentException(
          "The address lists a node twice; remove the duplicate: " + String.join(", ", nodes));
    }
  }

  /**
   * Rejects a TTL above {@code longestTtl}, the time for which a restarted node cannot vote. With a
   * longer TTL, the node could forget a lock that is still held, and grant it again.
   *
   * @throws IllegalArgumentException if it exceeds {@code longestTtl}
   */
  void checkTtl(Duration ttl) {
    if (!longestTtl.isZero() && ttl.compareTo(longestTtl) > 0) {
      throw new IllegalArgumentException(
          "The TTL %s exceeds longestTtl=%s, the time for which a restarted node cannot vote;"
                  .formatted(DurationText.of(ttl), DurationText.of(longestTtl))
              + " in every client, set longestTtl to the longest TTL that any client uses");
    }
  }

  private Optional<String> option(String name) {
    return Optional.ofNullable(address.options().get(name));
  }

  /** The connection options. */
  RedisOptions redis() {
    return redis;
  }

  boolean isPlain() {
    return address.scheme().endsWith("-plain");
  }

  /** The prefix of all lock keys; empty by default. */
  String prefix() {
    return prefix;
  }

  /** How long to wait for a node before the outcome is decided without it. */
  Duration nodeTimeout() {
    return nodeTimeout;
  }

  /** The longest TTL of any client; zero if nodes may vote right after a restart. */
  Duration longestTtl() {
    return longestTtl;
  }

  @Override
  public String toString() {
    return redis.address();
  }
}
