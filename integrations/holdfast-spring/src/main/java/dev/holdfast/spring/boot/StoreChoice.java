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

/** Where the locks are: the first that says so. */
final class StoreChoice {

  private final HoldfastProperties properties;
  private final ObjectProvider<HoldfastConnectionDetails> details;
  private final ObjectProvider<RedisDetails> redis;
  private final ObjectProvider<SslBundles> bundles;
  private final Environment environment;

  /**
   * A store that was chosen.
   *
   * @param url its address, with its secrets
   * @param ssl the certificates for it; null for what the address and the JVM say
   */
  record Store(String url, @Nullable SslBundle ssl) {

    static Store of(RedisAddress redis) {
      return new Store(redis.url(), redis.ssl());
    }

    /** Sets the layout. Other stores then refuse it, except the one that stands in for tests. */
    Store with(HoldfastProperties.@Nullable Layout layout) {
      StoreAddress address = parse(url);
      if (layout == null || address.scheme().equals("memory")) {
        return this;
      }
      String name = layout.name().toLowerCase(Locale.ROOT);
      return new Store(address.with(Map.of("layout", name)).withSecrets(), ssl);
    }

    /** The address with the property's {@code eviction} option in place of its own, if Redis. */
    String urlWith(HoldfastProperties.@Nullable Eviction eviction) {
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
   * The store.
   *
   * @throws HoldfastConfigurationException if nothing says so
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
          withLogin(url.strip()), bundle == null ? null : bundles.getObject().getBundle(bundle));
    }
    RedisDetails applicationRedis = redis.getIfAvailable();
    if (applicationRedis != null) {
      return Store.of(applicationRedis.address());
    }
    return new RedisSettings(environment, bundles)
        .store()
        .orElseThrow(HoldfastConfigurationException::noStore);
  }

  /** Passwords are often handed out as they are, and would have to be encoded in an address. */
  private String withLogin(String url) {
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

  /** What meters and traces call the store of this address. */
  static String kind(String address) {
    String scheme =
        address.substring(0, Math.max(0, address.indexOf(':'))).toLowerCase(Locale.ROOT);
    return scheme.startsWith("redis") ? "redis" : scheme;
  }
}
