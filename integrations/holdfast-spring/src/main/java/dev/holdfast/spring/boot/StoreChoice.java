package dev.holdfast.spring.boot;

import dev.holdfast.spi.StoreAddress;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.core.env.Environment;

/**
 * Selects the lock store from the first source that configures one: a {@link
 * HoldfastConnectionDetails} bean, {@code holdfast.url}, the application's Redis connection, or
 * {@code spring.data.redis.*}.
 */
final class StoreChoice {

  private final HoldfastProperties properties;
  private final ObjectProvider<HoldfastConnectionDetails> details;
  private final ObjectProvider<RedisDetails> redis;
  private final ObjectProvider<SslBundles> bundles;
  private final Environment environment;

  /**
   * The selected store.
   *
   * @param url its address, including secrets
   * @param ssl its certificates; null to use the address's options and the JVM's defaults
   */
  record Store(String url, @Nullable SslBundle ssl) {

    static Store of(RedisAddress redis) {
      return new Store(redis.url(), redis.ssl());
    }

    /**
     * Sets the address's {@code layout} option, which selects Holdfast's own or Redisson-compatible
     * Redis keys. Stores without this option reject such an address. An in-memory address is left
     * unchanged, because tests substitute it for Redis.
     */
    Store withLayout(HoldfastProperties.@Nullable Layout layout) {
      StoreAddress address = parse(url);
      if (layout == null || address.scheme().equals("memory")) {
        return this;
      }
      String name = layout.name().toLowerCase(Locale.ROOT);
      return new Store(address.with(Map.of("layout", name)).withSecrets(), ssl);
    }

    /** Returns the address; for Redis, the property overrides its {@code eviction} option. */
    String urlWithEviction(HoldfastProperties.@Nullable Eviction eviction) {
      StoreAddress address = parse(url);
      if (eviction == null || !address.scheme().matches("(redis|redlock).*")) {
        return url;
      }
      return address
          .with(Map.of("eviction", eviction.name().toLowerCase(Locale.ROOT)))
          .withSecrets();
    }

    @Override
    public String toString() {
      return StoreAddress.redact(url);
    }
  }

  StoreChoice(
      HoldfastProperties properties,
      ObjectProvider<HoldfastConnectionDetails> details,
      ObjectProvider<RedisDetails> redis,
      ObjectProvider<SslBundles> bundles,
      Environment environment) {
    this.properties = properties;
    this.details = details;
    this.redis = redis;
    this.bundles = bundles;
    this.environment = environment;
  }

  /**
   * Returns the selected store.
   *
   * @throws HoldfastConfigurationException if none is configured
   */
  Store get() {
    HoldfastConnectionDetails connectionDetails = details.getIfAvailable();
    if (connectionDetails != null) {
      return new Store(connectionDetails.url(), connectionDetails.sslBundle());
    }
    String url = properties.url();
    if (url != null && !url.isBlank()) {
      String bundle = properties.ssl().bundle();
      return new Store(
          withCredentials(url.strip()),
          bundle == null ? null : bundles.getObject().getBundle(bundle));
    }
    RedisDetails applicationRedis = redis.getIfAvailable();
    if (applicationRedis != null) {
      return Store.of(applicationRedis.address());
    }
    return new RedisSettings(environment, bundles)
        .store()
        .orElseThrow(HoldfastConfigurationException::noStore);
  }

  /**
   * Adds {@code holdfast.username} and {@code holdfast.password} to the address, so that users need
   * not URL-encode them.
   */
  private String withCredentials(String url) {
    String password = properties.password();
    if (password == null) {
      return url;
    }
    StoreAddress address = parse(url);
    if (!address.user().isEmpty() || address.password().isPresent()) {
      throw new HoldfastConfigurationException(
          "holdfast.password is set, but holdfast.url also contains credentials.",
          "Use holdfast.url=redis://HOST:PORT without credentials, or remove holdfast.password.");
    }
    return address
        .withLogin(Objects.requireNonNullElse(properties.username(), ""), password)
        .withSecrets();
  }

  static StoreAddress parse(String url) {
    try {
      return StoreAddress.parse(url);
    } catch (IllegalArgumentException malformed) {
      throw new HoldfastConfigurationException(
          "The address of the lock store is invalid: " + malformed.getMessage(),
          "Correct holdfast.url, or spring.data.redis.* if holdfast.url is not set.");
    }
  }

  /** Returns the store's label in meters and traces. */
  static String storeLabel(String address) {
    String scheme =
        address.substring(0, Math.max(0, address.indexOf(':'))).toLowerCase(Locale.ROOT);
    return scheme.startsWith("redis") ? "redis" : scheme;
  }
}
