package dev.holdfast.spring.boot.store;

import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.Environment;

/**
 * Where the settings of a store came from. Names properties and files, but never a value.
 *
 * @param address the source of the address, with its file or environment variable
 * @param settings a sentence that names the settings for the login and TLS
 */
public record StoreOrigin(String address, String settings) {
  private static final String REDIS = "spring.data.redis.";

  static StoreOrigin detailsBean() {
    return new StoreOrigin(
        "the HoldfastConnectionDetails bean", "That bean overrides holdfast.url and its login.");
  }

  static StoreOrigin dataSource(Environment environment) {
    return new StoreOrigin(
        "the application's DataSource, because of " + named(environment, "holdfast.store"),
        "Unless the application defines that bean, its settings are spring.datasource.*.");
  }

  static StoreOrigin url(Environment environment, boolean sql) {
    return new StoreOrigin(
        named(environment, "holdfast.url"),
        "The login can also be set with holdfast.username and holdfast.password"
            + (sql
                ? "; spring.datasource.* does not apply."
                : ", and certificates with holdfast.ssl.bundle; spring.data.redis.* does not apply."));
  }

  static StoreOrigin previousUrl(Environment environment) {
    return new StoreOrigin(
        named(environment, "holdfast.previous-url"),
        "That address needs its own login and TLS options.");
  }

  /** A connection details bean overrides the properties, so a property must also name the host. */
  static StoreOrigin redis(Environment environment, String host, boolean defaulted) {
    String fallback =
        defaulted
            ? "the default, because neither holdfast.url nor spring.data.redis.host is set"
            : "the application's Redis connection details";
    String address =
        Stream.of(
                "url",
                "sentinel.nodes",
                "sentinel.nodes[0]",
                "cluster.nodes",
                "cluster.nodes[0]",
                "host")
            .map(name -> REDIS + name)
            .filter(name ->
                String.valueOf(Binder.get(environment).bind(name, String.class).orElse(""))
                    .contains(host))
            .findFirst()
            .map(name -> named(environment, name))
            .orElse(fallback);
    return new StoreOrigin(
        address,
        "Its other settings are under spring.data.redis: "
            + (address.startsWith(REDIS + "url")
                ? "ssl.bundle for certificates. The login and the port come only from the URL."
                : "port, username, password, ssl.enabled, ssl.bundle, sentinel.* and cluster.nodes."));
  }

  /** Returns a property's name, followed by the file or variable that sets it. */
  static String named(Environment environment, String name) {
    for (var source : ConfigurationPropertySources.get(environment)) {
      ConfigurationProperty property =
          source.getConfigurationProperty(ConfigurationPropertyName.of(name));
      if (property != null && property.getOrigin() != null) {
        // A remote file is named by its URL, which may contain a login or a token.
        return name
            + " ("
            + String.valueOf(property.getOrigin()).replaceAll("(?<=//)\\S*@|\\?[^\\s\\]\"]*", "")
            + ")";
      }
    }
    return name;
  }

  String advice() {
    return "The address is from " + address + ". " + settings;
  }

  /** Adds the advice to a failure's stack trace, where the failure analyzer also finds it. */
  void attachTo(Throwable failure) {
    failure.addSuppressed(new Note(advice()));
  }

  /** Returns the advice that was attached to a failure. */
  public static Optional<String> adviceOf(Throwable failure) {
    return Stream.of(failure.getSuppressed())
        .filter(Note.class::isInstance)
        .findFirst()
        .map(Throwable::getMessage);
  }

  private static final class Note extends Exception {
    private static final long serialVersionUID = 1L;

    Note(String advice) {
      super(advice, null, false, false);
    }
  }
}
