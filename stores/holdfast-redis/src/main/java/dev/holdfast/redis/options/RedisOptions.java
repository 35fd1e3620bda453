package dev.holdfast.redis.options;

import dev.holdfast.spi.AddressOptions;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.StoreOptions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A validated Redis address. */
public final class RedisOptions extends StoreOptions {

  /** The kind of deployment, which the scheme selects. */
  public enum Topology {
    /** One server. */
    SINGLE,
    /** A primary that Sentinel monitors. */
    SENTINEL,
    /** A Redis Cluster. */
    CLUSTER,
    /**
     * Unrelated standalone servers that store each lock as one expiring key: the {@code -plain}
     * schemes and Redlock.
     */
    INDEPENDENT
  }

  /** The wire protocol, which determines the number of connections per server. */
  public enum Protocol {
    /** RESP3 if the server supports it, otherwise RESP2. */
    AUTO,
    /** Commands and messages on two connections. */
    RESP2
  }

  /** How much of the server's certificate is checked. */
  public enum Verify {
    /** Issuer and host name. */
    FULL,
    /** The issuer only. */
    CA,
    /** No verification. */
    NONE
  }

  /** What to do about a server that may evict held locks. */
  public enum Eviction {
    WARN,
    REFUSE,
    IGNORE
  }

  private enum Local {
    /** Whether the server has a loopback address. */
    AUTO,
    TRUE,
    FALSE
  }

  private enum Layout {
    NATIVE,
    REDISSON
  }

  private static final String MIN_REPLICAS = "minReplicas";
  private static final String MIN_REPLICAS_TIMEOUT = "minReplicasTimeout";
  private static final String LONGEST_TTL = "longestTtl";
  private static final List<String> SUPPORTED =
      List.of(
          "ttl",
          "timeout",
          "connectTimeout",
          "prefix",
          "protocol",
          "db",
          "ca",
          "cert",
          "key",
          "verify",
          "sentinelUser",
          "sentinelPassword",
          "minReplicas",
          "minReplicasTimeout",
          "eviction",
          "layout",
          "longestTtl",
          "local");
  private static final List<String> SENTINEL_ONLY = List.of("sentinelUser", "sentinelPassword");
  private static final Duration REPLICAS_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration DEFAULT_LONGEST_TTL = Duration.ofSeconds(30);
  private static final int PORT = 6379;
  private static final int SENTINEL_PORT = 26_379;
  private static final int PREFIX_MAX = 64;
  private static final int REPLICAS_MAX = 99;

  private final Topology topology;
  private final List<Endpoint> servers;
  private final String master;
  private final int database;
  private final String prefix;
  private final Protocol protocol;
  private final Verify verify;
  private final Eviction eviction;
  private final boolean redissonLayout;
  private final boolean redlock;
  private final boolean credentialsSupplied;
  private final int minReplicas;
  private final Duration minReplicasTimeout;
  private final Duration longestTtl;
  private final Local local;

  private RedisOptions(StoreAddress address, boolean credentialsSupplied) {
    super(address, usesTls(address.scheme()), "Redis", SUPPORTED);
    this.credentialsSupplied = credentialsSupplied;
    this.redlock = address.scheme().startsWith("redlock");
    this.topology = topologyOf(address.scheme());
    checkSentinelOptions();
    this.servers = address.endpoints(topology == Topology.SENTINEL ? SENTINEL_PORT : PORT);
    this.master = topology == Topology.SENTINEL ? masterName(address) : "";
    this.database = database(address, topology);
    checkServers(address);
    this.prefix = prefix(options.text("prefix").orElse("hf"));
    this.protocol = enumOption("protocol", Protocol.AUTO);
    this.verify = enumOption("verify", Verify.FULL);
    this.eviction = enumOption("eviction", Eviction.WARN);
    this.redissonLayout = enumOption("layout", Layout.NATIVE) == Layout.REDISSON;
    require(
        topology != Topology.INDEPENDENT || options.text("layout").isEmpty(),
        "Option 'layout' applies only to redis://, redis-sentinel:// and redis-cluster://");
    this.minReplicas = minReplicas(options.text(MIN_REPLICAS).orElse("0"));
    this.minReplicasTimeout = options.timeout(MIN_REPLICAS_TIMEOUT, REPLICAS_TIMEOUT);
    if (options.text(MIN_REPLICAS).isEmpty() && options.text(MIN_REPLICAS_TIMEOUT).isPresent()) {
      throw new IllegalArgumentException(
          "minReplicasTimeout requires minReplicas, as in ?minReplicas=1&minReplicasTimeout=1s");
    }
    this.local = enumOption("local", Local.AUTO);
    this.longestTtl =
        options
            .text(LONGEST_TTL)
            .map(text -> DurationText.parse(LONGEST_TTL, text, Duration.ZERO, Duration.ofHours(1)))
            .orElse(hasSessionsOnly() ? DEFAULT_LONGEST_TTL : Duration.ZERO);
    require(
        longestTtl.isZero() || !redissonLayout,
        "longestTtl cannot be combined with layout=redisson: Redisson does not wait for holders");
    if (!address.user().isEmpty() && address.password().isEmpty() && !credentialsSupplied) {
      // The message omits the user name, because it may be a password written without the leading
      // colon.
      throw new IllegalArgumentException(
          "The address names a user without a password: write USER:PASSWORD@HOST, USER:@HOST for"
              + " one that needs none, or :PASSWORD@HOST for the default user; or use a"
              + " credentials supplier (CLI: --password-file)");
    }
    if (options.text("sentinelUser").isPresent() && options.text("sentinelPassword").isEmpty()) {
      throw new IllegalArgumentException("The option sentinelUser needs a sentinelPassword");
    }
  }

  /**
   * Validates an address.
   *
   * @throws IllegalArgumentException if it is not a valid Redis address; the message has no
   *     password
   */
  public static RedisOptions of(StoreAddress address) {
    return new RedisOptions(address, false);
  }

  /** As {@link #of(StoreAddress)}; with a credentials supplier, the address needs no password. */
  public static RedisOptions of(StoreAddress address, StoreContext context) {
    return new RedisOptions(address, context.credentials().isPresent());
  }

  /** Whether all locks belong to sessions, unlike plain locks and Redisson's hashes. */
  public boolean hasSessionsOnly() {
    return topology != Topology.INDEPENDENT && !redissonLayout;
  }

  private void checkSentinelOptions() {
    for (String name : SENTINEL_ONLY) {
      if (topology != Topology.SENTINEL && options.text(name).isPresent()) {
        throw new IllegalArgumentException(
            "Option '" + name + "' applies only to Sentinel, as in redis-sentinel://HOSTS/MASTER");
      }
    }
  }

  private void checkServers(StoreAddress address) {
    if (topology == Topology.SINGLE && servers.size() > 1) {
      throw new IllegalArgumentException(
          "Several Redis addresses (%s) require redis-sentinel:// or redis-cluster://; for a"
                  .formatted(address.hosts())
              + " standalone server, give one address");
    }
  }

  private static boolean usesTls(String scheme) {
    return scheme.startsWith("rediss") || scheme.equals("redlocks");
  }

  private static Topology topologyOf(String scheme) {
    if (scheme.startsWith("redlock") || scheme.endsWith("-plain")) {
      return Topology.INDEPENDENT;
    }
    if (scheme.endsWith("-sentinel")) {
      return Topology.SENTINEL;
    }
    return scheme.endsWith("-cluster") ? Topology.CLUSTER : Topology.SINGLE;
  }

  private static String masterName(StoreAddress address) {
    if (address.path().isEmpty()) {
      throw new IllegalArgumentException(
          "A Sentinel address needs the master name, as in"
              + " redis-sentinel://host1,host2,host3/mymaster");
    }
    return address.path();
  }

  private static int database(StoreAddress address, Topology topology) {
    @Nullable String option = address.options().get("db");
    if (topology == Topology.SENTINEL) {
      return option == null ? 0 : databaseNumber(option);
    }
    if (topology == Topology.CLUSTER && !(option == null && address.path().isEmpty())) {
      throw new IllegalArgumentException(
          "A Cluster has no database numbers: omit the path and db=");
    }
    if (option != null && !address.path().isEmpty() && !option.equals(address.path())) {
      throw new IllegalArgumentException(
          "The address names two databases, " + address.path() + " in the path and db=" + option);
    }
    String text = option != null ? option : address.path();
    require(
        topology != Topology.SINGLE || !address.path().matches("\\p{Alpha}.*"),
        "The database '"
            + text
            + "' is not a number, as in redis://localhost/0; a master name needs redis-sentinel://");
    return text.isEmpty() ? 0 : databaseNumber(text);
  }

  private static int databaseNumber(String text) {
    if (!text.matches("[0-9]{1,5}")) {
      throw new IllegalArgumentException(
          "The database '" + text + "' is not a number, as in redis://localhost/0");
    }
    return Integer.parseInt(text);
  }

  private static String prefix(String text) {
    if (!text.matches("[!-z|~]{1," + PREFIX_MAX + "}")) {
      throw new IllegalArgumentException(
          "prefix="
              + text
              + " is not allowed: 1 to "
              + PREFIX_MAX
              + " printable ASCII characters without spaces or braces (braces would select"
              + " the Cluster slot)");
    }
    return text;
  }

  private static int minReplicas(String text) {
    if (!text.matches("[0-9]{1,2}")) {
      throw new IllegalArgumentException(
          "minReplicas=" + text + " is not a number of replicas, 0 to " + REPLICAS_MAX);
    }
    return Integer.parseInt(text);
  }

  /** Returns the hosts and ports, for messages. */
  public String hostAndPort() {
    return topology == Topology.SENTINEL ? hosts() + "/" + master : hosts();
  }

  /** Returns the kind of deployment. */
  public Topology topology() {
    return topology;
  }

  /** Returns the listed servers: the single server, the sentinels, or the seeds of a Cluster. */
  @Override
  public List<Endpoint> endpoints() {
    return servers;
  }

  /** Returns the host and port of each listed server, for messages. */
  public List<String> serverNames() {
    return servers.stream().map(Endpoint::toString).toList();
  }

  /** Returns the Sentinel master name. */
  public String master() {
    return master;
  }

  /** Returns the Sentinel user; empty for none. */
  public String sentinelUser() {
    return options.text("sentinelUser").orElse("");
  }

  /** Returns the Sentinel password, which never defaults to that of the data servers. */
  public Optional<String> sentinelPassword() {
    return options.text("sentinelPassword");
  }

  public String sentinelLoginHint() {
    return AddressOptions.strayCharacterHint("sentinelUser", sentinelUser())
        + AddressOptions.strayCharacterHint("sentinelPassword", sentinelPassword().orElse(""));
  }

  /**
   * Returns a hint for a master name that the sentinels do not know. A name may legally contain a
   * slash, so a database number in the path cannot be rejected earlier.
   */
  public String unknownMasterHint() {
    Matcher slash = Pattern.compile("(.+?)/([0-9]*)/?").matcher(master);
    if (!slash.matches()) {
      return AddressOptions.strayCharacterHint("the name", master);
    }
    return "; the whole path is the name, so you may mean /"
        + slash.group(1)
        + (slash.group(2).isEmpty() ? "" : "?db=" + slash.group(2));
  }

  public boolean credentialsSupplied() {
    return credentialsSupplied;
  }

  public boolean isRedlock() {
    return redlock;
  }

  public Eviction eviction() {
    return eviction;
  }

  /** Whether a server is refused if it reports a policy that can evict locks. */
  public boolean refusesEvictingServer() {
    return eviction == Eviction.REFUSE || (hasSessionsOnly() && options.text("eviction").isEmpty());
  }

  public int database() {
    return database;
  }

  public Verify verify() {
    return verify;
  }

  public Protocol protocol() {
    return protocol;
  }

  /** Returns how many replicas must confirm a grant; 0 for none. */
  public int minReplicas() {
    return minReplicas;
  }

  /** Returns how long replicas may take to confirm. */
  public Duration minReplicasTimeout() {
    return minReplicasTimeout;
  }

  /** Returns the session TTL that a grace period allows for at least; zero for no grace period. */
  public Duration longestTtl() {
    return longestTtl;
  }

  /** Whether the client begins grace periods, and reclaims the leases that Redis has lost. */
  public boolean reclaims() {
    return !longestTtl.isZero();
  }

  /** Whether a session counts as extended only once others confirm the primary. */
  public boolean confirmsPrimary() {
    return (topology == Topology.SENTINEL || topology == Topology.CLUSTER) && reclaims();
  }

  /** Whether an empty server that has just started is probably used for development or tests. */
  public boolean isLocal(boolean loopback) {
    return local == Local.AUTO ? loopback : local == Local.TRUE;
  }

  /** Whether locks are shared with Redisson's {@code RLock}. */
  public boolean redissonLayout() {
    return redissonLayout;
  }

  /** Returns the key prefix, which is inside the hash tag. */
  public String prefix() {
    return prefix;
  }
}
