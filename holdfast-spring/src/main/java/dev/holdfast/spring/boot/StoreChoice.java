package dev.holdfast.spring.boot;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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

    /** The address with the property's {@code eviction} option in place of its own, if Redis. */
    String urlWith(HoldfastProperties.@Nullable Eviction eviction) {
      if (eviction == null || !(kind(url).equals("redis") || kind(url).startsWith("redlock"))) {
        return url;
      }
      String option = "eviction=" + eviction.name().toLowerCase(Locale.ROOT);
      Matcher own = Pattern.compile("(?<=[?&])eviction=[^&]*").matcher(url);
      return own.find() ? own.replaceFirst(option) : url + (url.contains("?") ? '&' : '?') + option;
    }

    @Override
    public String toString() {
      return kind(url);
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
    HoldfastConnectionDetails named = details.getIfAvailable();
    if (named != null) {
      return new Store(named.url(), named.sslBundle());
    }
    String url = properties.url();
    if (url != null && !url.isBlank()) {
      String bundle = properties.ssl().bundle();
      return new Store(
          withLogin(url.strip()), bundle == null ? null : bundles.getObject().getBundle(bundle));
    }
    RedisDetails application = redis.getIfAvailable();
    if (application != null) {
      return Store.of(application.address());
    }
    return new RedisSettings(environment, bundles)
        .store()
        .orElseThrow(HoldfastConfigurationException::noStore);
  }

  /** Passwords are often handed out as they are, and would have to be encoded in an address. */
  private String withLogin(String url) {
    if (properties.password() == null) {
      return url;
    }
    int hosts = url.indexOf("://") + 3;
    if (hosts < 3 || url.indexOf('@') >= 0) {
      throw new HoldfastConfigurationException(
          "holdfast.password is set, and holdfast.url has no place for it, or a login of its own.",
          "Write holdfast.url=redis://HOST:PORT, without a login, or leave holdfast.password out.");
    }
    return url.substring(0, hosts)
        + encoded(properties.username())
        + ':'
        + encoded(properties.password())
        + '@'
        + url.substring(hosts);
  }

  static String encoded(@Nullable String text) {
    return text == null ? "" : URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /** What meters and traces call the store of this address. */
  static String kind(String address) {
    String scheme =
        address.substring(0, Math.max(0, address.indexOf(':'))).toLowerCase(Locale.ROOT);
    return scheme.startsWith("redis") ? "redis" : scheme;
  }
}
