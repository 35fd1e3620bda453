package dev.holdfast.spring.boot.store;

import static java.util.Objects.requireNonNullElse;

import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spring.boot.properties.PropertyBinding;
import dev.holdfast.spring.boot.store.RedisAddress.Kind;
import dev.holdfast.spring.boot.store.StoreChoice.Store;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.SslStoreBundle;
import org.springframework.core.env.Environment;

/**
 * Binds {@code spring.data.redis.*} when Spring Data Redis is not on the class path, so that an
 * application that uses Redis only for locks does not need that dependency.
 */
record RedisSettings(Environment environment, ObjectProvider<SslBundles> bundles) {

  private static final String PREFIX = "spring.data.redis";

  /** Returns the configured store; empty if no Redis property is set. */
  Optional<Store> store() {
    String url = stringProperty("url");
    if (url != null) {
      SslBundle ssl = ssl();
      Store plain = new Store(url, null);
      return Optional.of(
          ssl == null
              ? plain
              : new Store(plain.address().withSecrets().replaceFirst("^redis:", "rediss:"), ssl));
    }
    String master = stringProperty("sentinel.master");
    List<String> sentinels = nodes("sentinel.nodes");
    List<String> cluster = nodes("cluster.nodes");
    String host = stringProperty("host");
    Integer port = read("port", Integer.class);
    if (master != null && !sentinels.isEmpty()) {
      return Optional.of(storeAt(Kind.SENTINEL, sentinels, master));
    }
    if (!cluster.isEmpty()) {
      return Optional.of(storeAt(Kind.CLUSTER, cluster, ""));
    }
    if (host == null && port == null) {
      return Optional.empty();
    }
    String node = RedisAddress.node(host == null ? "localhost" : host, port == null ? 6379 : port);
    return Optional.of(storeAt(Kind.STANDALONE, List.of(node), ""));
  }

  /**
   * Spring Data Redis supplies localhost even if nothing is configured, so this checks that no
   * property names a host. Docker Compose and Testcontainers set no property either; they are
   * recognized by their different host or port.
   */
  boolean defaultsTo(StoreAddress address) {
    String port = requireNonNullElse(stringProperty("port"), "6379").strip();
    return stringProperty("url") == null
        && stringProperty("host") == null
        && address.scheme().matches("rediss?")
        && address.hosts().equals("localhost:" + port);
  }

  /** Warns of a database number that is not the store's. Boot reads the URL's only from 3.5. */
  void checkDatabase(Store store, Reporter reporter) {
    String used = databaseIn(store.url(), "0");
    for (String name : List.of("url", "database")) {
      String value = String.valueOf(stringProperty(name));
      String named = name.equals("url") ? databaseIn(value, used) : value.strip();
      if (named.matches("\\d+") && !named.matches("0*" + used)) {
        reporter.report(Warning.REDIS_DATABASE_IGNORED, PREFIX, name, named, used);
      }
    }
  }

  private static String databaseIn(String url, String fallback) {
    try {
      StoreAddress address = StoreAddress.parse(url);
      String path = address.scheme().endsWith("-sentinel") ? "" : address.path();
      return Integer.toString(Integer.parseInt(address.options().getOrDefault("db", path)));
    } catch (IllegalArgumentException noNumber) {
      return fallback;
    }
  }

  private Store storeAt(Kind kind, List<String> nodes, String master) {
    return Store.of(
        new RedisAddress(
            kind,
            nodes,
            master,
            requireNonNullElse(read("database", Integer.class), 0),
            stringProperty("username"),
            stringProperty("password"),
            stringProperty("sentinel.username"),
            stringProperty("sentinel.password"),
            ssl()));
  }

  private @Nullable SslBundle ssl() {
    String bundle = stringProperty("ssl.bundle");
    // As in Spring Boot, ssl.enabled decides. If it is unset, naming a bundle enables TLS.
    if (!requireNonNullElse(read("ssl.enabled", Boolean.class), bundle != null)) {
      return null;
    }
    return bundle == null
        ? SslBundle.of(SslStoreBundle.NONE)
        : bundles.getObject().getBundle(bundle);
  }

  private @Nullable String stringProperty(String name) {
    return read(name, String.class);
  }

  private List<String> nodes(String name) {
    return Binder.get(environment)
        .bind(PREFIX + "." + name, Bindable.listOf(String.class))
        .orElse(List.of())
        .stream()
        .filter(node -> !node.isBlank())
        // Spring Boot splits a node at its last colon, so an IPv6 address needs no brackets.
        .map(node -> node.replaceFirst("^([^\\[]*:.*):(\\d+)$", "[$1]:$2"))
        .toList();
  }

  private <T> @Nullable T read(String name, Class<T> type) {
    return PropertyBinding.read(environment, PREFIX + "." + name, type);
  }
}
