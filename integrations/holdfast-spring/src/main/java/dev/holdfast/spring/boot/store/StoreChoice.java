package dev.holdfast.spring.boot.store;

import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spring.boot.HoldfastConfigurationException;
import dev.holdfast.spring.boot.HoldfastConnectionDetails;
import dev.holdfast.spring.boot.HoldfastProperties;
import dev.holdfast.spring.boot.HoldfastProperties.Layout;
import dev.holdfast.spring.report.Reporter;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.container.ContainerImageMetadata;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.core.env.Environment;

/**
 * Selects the lock store from the first source that configures one: a {@link
 * HoldfastConnectionDetails} bean, {@code holdfast.store} or {@code holdfast.url}, the
 * application's Redis connection, or {@code spring.data.redis.*}.
 */
public record StoreChoice(
    HoldfastProperties properties,
    ObjectProvider<HoldfastConnectionDetails> details,
    ObjectProvider<RedisDetails> redis,
    ObjectProvider<SslBundles> bundles,
    Environment environment) {

  /** The name of the auto-configured client, which uses the chosen store. */
  public static final String CLIENT_BEAN = "holdfastLockClient";

  private static final String REDIS_ONLY_ADVICE = "Remove it; it applies only to Redis.";
  private static final String DRIVER_TLS_ADVICE =
      "Remove it, and use the JDBC driver's TLS options.";

  /**
   * The selected store.
   *
   * @param url its address, including secrets
   * @param ssl its certificates; null to use the address's options and the JVM's defaults
   */
  public record Store(String url, @Nullable SslBundle ssl) {

    /** The database of the application's {@code DataSource}. */
    static final Store APPLICATION_DATABASE = new Store("jdbc:", null);

    static Store of(RedisAddress redis) {
      return new Store(redis.url(), redis.ssl());
    }

    public StoreAddress address() {
      return parse(url, "holdfast.url, or spring.data.redis.* if holdfast.url is not set");
    }

    public boolean isMemory() {
      return address().scheme().equals("memory");
    }

    public boolean isApplicationDatabase() {
      return equals(APPLICATION_DATABASE);
    }

    public boolean isSql() {
      return StoreAddress.isSql(address().scheme());
    }

    /** Whether this is any store on Redis, including plain locks and Redlock. */
    boolean isRedis() {
      return address().scheme().matches("(redis|redlock).*");
    }

    /** Whether this is a Redis, Sentinel or Cluster store, which can use Redisson's layout. */
    public boolean supportsRedissonLayout() {
      return address().scheme().matches("rediss?(-sentinel|-cluster)?");
    }

    /**
     * Returns the name of the layout. A SQL store always has the native layout: a {@code layout}
     * option in its address is meant for the JDBC driver and is ignored here.
     */
    public String layout() {
      String layout = isSql() ? null : address().options().get("layout");
      return layout == null ? "native" : layout.toLowerCase(Locale.ROOT);
    }

    /**
     * Sets the address's {@code layout} option, which selects Holdfast's own or Redisson-compatible
     * Redis keys. Redisson's layout is also set for other stores, so that they reject it when they
     * connect. The in-memory store is left unchanged, because tests substitute it for Redis.
     */
    public Store withLayout(HoldfastProperties.@Nullable Layout layout) {
      if (layout == null || isMemory() || (layout == Layout.NATIVE && !supportsRedissonLayout())) {
        return this;
      }
      return with("layout", layout.name().toLowerCase(Locale.ROOT));
    }

    /** For Redis, a non-null argument replaces the address's option. */
    public Store withEviction(HoldfastProperties.@Nullable Eviction eviction) {
      return eviction == null || !isRedis()
          ? this
          : with("eviction", eviction.name().toLowerCase(Locale.ROOT));
    }

    /**
     * Replaces the address's option. The in-memory store is left unchanged, because tests
     * substitute it for Redis.
     */
    public Store withLongestTtl(Duration longestTtl) {
      if (isRedis()) {
        return with("longestTtl", DurationText.of(longestTtl));
      }
      rejectIf(
          !longestTtl.isZero() && !isMemory(),
          "holdfast.redis.longest-ttl",
          isApplicationDatabase() ? "holdfast.store=jdbc" : "the store " + address().scheme(),
          REDIS_ONLY_ADVICE);
      return this;
    }

    private Store with(String option, String value) {
      return new Store(address().with(Map.of(option, value)).withSecrets(), ssl);
    }

    @Override
    public String toString() {
      return StoreAddress.redact(url);
    }
  }

  /**
   * Returns the selected store.
   *
   * @throws HoldfastConfigurationException if none is configured, or settings conflict
   */
  public Store get() {
    Store store = select();
    if (store.isSql()) {
      String source = store.isApplicationDatabase() ? "holdfast.store=jdbc" : "a SQL address";
      HoldfastProperties.Redis redisOnly = properties.redis();
      rejectIf(
          redisOnly.layout() == Layout.REDISSON,
          "holdfast.redis.layout",
          source,
          REDIS_ONLY_ADVICE);
      rejectIf(
          redisOnly.minReplicas() != 0, "holdfast.redis.min-replicas", source, REDIS_ONLY_ADVICE);
      rejectIf(store.ssl() != null, "holdfast.ssl.bundle", source, DRIVER_TLS_ADVICE);
    }
    return store;
  }

  /**
   * Returns the store from which the application is moving, if any. An in-memory store that a test
   * has substituted replaces both stores.
   */
  public @Nullable Store previous() {
    String url = properties.previousUrl();
    HoldfastConnectionDetails substitute = details.getIfAvailable();
    if (url == null || (substitute != null && new Store(substitute.url(), null).isMemory())) {
      return null;
    }
    try {
      var _ = StoreAddress.parse(url);
      return new Store(url.strip(), null);
    } catch (IllegalArgumentException malformed) {
      throw new HoldfastConfigurationException(
          "holdfast.previous-url is invalid: " + malformed.getMessage(),
          "Set it to the address that the previous deployment logs at startup, with its login.");
    }
  }

  /** Returns where the selected store's settings came from. */
  public StoreOrigin origin(Store store) {
    if (details.getIfAvailable() != null) {
      return StoreOrigin.detailsBean();
    }
    if (store.isApplicationDatabase()) {
      return StoreOrigin.dataSource(environment);
    }
    if (properties.url() != null) {
      return StoreOrigin.url(environment, store.isSql());
    }
    String firstHost = store.address().hosts().replaceAll("(:\\d+)?(,.*)?$|[\\[\\]]", "");
    return StoreOrigin.redis(
        environment, firstHost.isEmpty() ? "localhost" : firstHost, defaultsToLocalhost(store));
  }

  /** Whether the selected store is on localhost only because no setting names a host. */
  public boolean defaultsToLocalhost(Store store) {
    StoreAddress address = store.address();
    if (store.isSql() || store.isMemory()) {
      return false;
    }
    if (address.hosts().matches("(:\\d+)?")) {
      return true;
    }
    return details.getIfAvailable() == null
        && properties.url() == null
        && redisSettings().defaultsTo(address);
  }

  /** Checks the database number, if the store comes from {@code spring.data.redis.*}. */
  public void checkDatabase(Store store, BeanFactory beans) {
    if (!store.isRedis() || details.getIfAvailable() != null || properties.url() != null) {
      return;
    }
    // Other details, such as those of Testcontainers, replace Boot's package-private class.
    boolean fromProperties =
        redis.getIfAvailable() == null
            || (beans.containsBean("holdfastRedisDetails")
                && beans.containsBean("redisConnectionDetails")
                && String.valueOf(beans.getType("redisConnectionDetails"))
                    .matches(".*[.]Properties(Data)?RedisConnectionDetails"));
    if (fromProperties) {
      redisSettings().checkDatabase(store, Reporter.of(beans));
    }
  }

  /**
   * Applies {@code holdfast.redis.local}. Without it, a container behind one of Boot's service
   * connections is local: it is new at every start, and its address is not a loopback one if Docker
   * runs elsewhere.
   */
  public Store withLocal(Store store, ConfigurableListableBeanFactory beans) {
    if (!store.supportsRedissonLayout()) {
      return store;
    }
    Boolean local = properties.redis().local();
    if (local != null) {
      return store.with("local", local.toString());
    }
    boolean container =
        details.getIfAvailable() == null
            && properties.url() == null
            && Stream.of(beans.getDependenciesForBean("holdfastRedisDetails"))
                .filter(beans::containsBeanDefinition)
                .map(beans::getBeanDefinition)
                .anyMatch(ContainerImageMetadata::isPresent);
    return container ? store.with("local", "true") : store;
  }

  private RedisSettings redisSettings() {
    return new RedisSettings(environment, bundles);
  }

  private Store select() {
    HoldfastConnectionDetails connectionDetails = details.getIfAvailable();
    if (connectionDetails != null) {
      return new Store(connectionDetails.url(), connectionDetails.sslBundle());
    }
    if (StoreProperty.isJdbc(environment)) {
      return applicationDatabase();
    }
    String url = properties.url();
    if (url != null) {
      StoreAddress address = parse(url.strip(), StoreOrigin.named(environment, "holdfast.url"));
      String bundle = properties.ssl().bundle();
      return new Store(
          withCredentials(url.strip(), address),
          bundle == null ? null : bundles.getObject().getBundle(bundle.strip()));
    }
    Store store = applicationRedis();
    rejectEmptyUrl(store);
    rejectIf(
        store.ssl() == null
            && !store.url().matches("(?is)\\s*(rediss|valkeys).*")
            && properties.ssl().bundle() != null,
        "holdfast.ssl.bundle",
        "spring.data.redis.* without TLS",
        "It applies only to holdfast.url. Set that, or spring.data.redis.ssl.bundle.");
    return store;
  }

  /**
   * An empty property may select a Redis that the application has named, but not a private one on
   * localhost. An empty variable is a deployment's mistake: other instances may have the address.
   */
  private void rejectEmptyUrl(Store fallback) {
    String variable = environment.getProperty("HOLDFAST_URL");
    if ((variable != null && variable.isBlank())
        || (Binder.get(environment).bind("holdfast.url", String.class).isBound()
            && defaultsToLocalhost(fallback))) {
      throw new HoldfastConfigurationException(
          StoreOrigin.named(environment, "holdfast.url") + " is empty.",
          "Set it to the address of the lock store, such as redis://HOST:6379. To use the Redis of"
              + " spring.data.redis.*, remove it.");
    }
  }

  private Store applicationRedis() {
    RedisDetails applicationRedis = redis.getIfAvailable();
    if (applicationRedis != null) {
      return Store.of(applicationRedis.address());
    }
    return redisSettings().store().orElseThrow(StoreChoice::noStore);
  }

  private static HoldfastConfigurationException noStore() {
    return new HoldfastConfigurationException(
        "No lock store is configured.",
        "Set the property holdfast.url, for example\n\n    holdfast.url=redis://localhost:6379\n\n"
            + "or spring.data.redis.host, or declare a bean of type LockClient. To keep locks in the"
            + " application's PostgreSQL, MariaDB or MySQL database, set holdfast.store=jdbc. In"
            + " tests, add dev.holdfast:holdfast-spring-boot-starter-test for in-memory locks. To"
            + " start without locks, set holdfast.enabled=false.");
  }

  private Store applicationDatabase() {
    String source = "holdfast.store=jdbc";
    rejectIf(
        properties.url() != null,
        "holdfast.url",
        source,
        "Keep holdfast.store for the application's database, or holdfast.url for the store at that"
            + " address. A profile can unset the other with an empty value. The CLI's variable"
            + " HOLDFAST_URL also sets holdfast.url.");
    String sameLogin = "Remove it. The client logs in as the application's DataSource does.";
    rejectIf(properties.username() != null, "holdfast.username", source, sameLogin);
    rejectIf(properties.password() != null, "holdfast.password", source, sameLogin);
    rejectIf(properties.ssl().bundle() != null, "holdfast.ssl.bundle", source, DRIVER_TLS_ADVICE);
    return Store.APPLICATION_DATABASE;
  }

  private static void rejectIf(boolean isSet, String property, String other, String action) {
    if (isSet) {
      throw new HoldfastConfigurationException(
          property + " cannot be combined with " + other + ".", action);
    }
  }

  /**
   * Adds {@code holdfast.username} and {@code holdfast.password} to the address, so that users need
   * not URL-encode them.
   */
  private String withCredentials(String url, StoreAddress address) {
    String password = properties.password();
    if (StoreAddress.isSql(address.scheme())) {
      return withSqlLogin(address).withSecrets();
    }
    if (password == null) {
      return withUser(url, address);
    }
    if (!address.user().isEmpty() || address.password().isPresent()) {
      throw new HoldfastConfigurationException(
          "holdfast.password is set, but holdfast.url also contains credentials.",
          "Use holdfast.url=redis://HOST:PORT without credentials, or remove holdfast.password.");
    }
    return address
        .withLogin(Objects.requireNonNullElse(properties.username(), ""), password)
        .withSecrets();
  }

  /** Adds a user without a password, which a store refuses unless it has a credentials supplier. */
  private String withUser(String url, StoreAddress address) {
    String user = Objects.requireNonNullElse(properties.username(), "");
    String scheme = address.scheme();
    boolean redisDefault = scheme.startsWith("red") && address.user().isEmpty();
    if (user.isEmpty()
        || scheme.equals("memory")
        || user.equals(redisDefault ? "default" : address.user())) {
      return url;
    }
    rejectIf(
        !address.user().isEmpty(),
        "holdfast.username",
        "a user in holdfast.url",
        "Remove one of them.");
    return new StoreAddress(
            scheme, user, address.password(), address.hosts(), address.path(), address.options())
        .withSecrets();
  }

  /**
   * Adds the user and the password as options, which is where a JDBC URL has them. Each is added on
   * its own, because a database may need a user but no password.
   */
  private StoreAddress withSqlLogin(StoreAddress address) {
    String action = "Remove one of them.";
    Map<String, String> login = new LinkedHashMap<>();
    String user = properties.username();
    if (user != null) {
      boolean inUrl = !address.user().isEmpty() || address.options().containsKey("user");
      rejectIf(inUrl, "holdfast.username", "a user in holdfast.url", action);
      login.put("user", user);
    }
    String password = properties.password();
    if (password != null) {
      boolean inUrl = address.password().isPresent() || address.options().containsKey("password");
      rejectIf(inUrl, "holdfast.password", "a password in holdfast.url", action);
      login.put("password", password);
    }
    return address.with(login);
  }

  private static StoreAddress parse(String url, String source) {
    try {
      return StoreAddress.parse(url);
    } catch (IllegalArgumentException malformed) {
      throw new HoldfastConfigurationException(
          "The address of the lock store is invalid: " + malformed.getMessage(),
          "Correct " + source + ".");
    }
  }

  /** Returns the store's label in meters and traces. */
  public static String storeLabel(String address) {
    String scheme =
        address.substring(0, Math.max(0, address.indexOf(':'))).toLowerCase(Locale.ROOT);
    return StoreAddress.isSql(address) ? "jdbc" : scheme.startsWith("redis") ? "redis" : scheme;
  }
}
