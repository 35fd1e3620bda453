package dev.holdfast.spring.boot.properties;

import static dev.holdfast.spring.boot.properties.PropertyNames.PREFIX;
import static dev.holdfast.spring.boot.properties.PropertyNames.normalize;

import dev.holdfast.spring.boot.HoldfastConfigurationException;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Reports {@code holdfast.*} properties that nothing binds. Values are never printed, because a
 * misspelled property may contain a password.
 */
public final class UnknownProperties {

  private static final String LAYOUT = "redis.layout";
  private static final String PREVIOUS_URL = "previous-url";
  private static final ConfigurationPropertyName GROUPS = nameOf("metrics.groups");
  private static final List<String> SECRETS =
      List.of("password", "url", PREVIOUS_URL, "jdbc.listen-url");

  /**
   * Environment variables that are never reported, although they may resemble a property. The
   * command-line tool and test runs use them, and Kubernetes describes its services with them.
   */
  private static final String UNRELATED_VARIABLES =
      "locks?|lease|token|password\\.file|guard\\.url|(test|run|caller|demo)\\..*"
          + "|(.*\\.)?(host|port|service)\\b.*";

  private final Environment environment;
  private final Set<ConfigurationPropertyName> seen = new HashSet<>();

  private UnknownProperties(Environment environment) {
    this.environment = environment;
  }

  /**
   * Logs a warning for each unknown property.
   *
   * @throws HoldfastConfigurationException if one of them was meant to select Redisson's layout or
   *     a previous store
   */
  public static void report(Environment environment) {
    UnknownProperties check = new UnknownProperties(environment);
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      if (source instanceof IterableConfigurationPropertySource names) {
        names.forEach(name -> check.check(source, name));
      }
    }
  }

  private void check(ConfigurationPropertySource source, ConfigurationPropertyName name) {
    // Also check spring.holdfast.*: in YAML, it is easy to indent the block under "spring".
    String text = name.toString().replaceFirst("^spring\\.", "");
    ConfigurationProperty property =
        text.startsWith(PREFIX) ? source.getConfigurationProperty(name) : null;
    if (property == null || isValid(source, property) || !seen.add(name)) {
      return;
    }
    String actual = text.substring(PREFIX.length());
    if (isEnvironment(source) && actual.matches(UNRELATED_VARIABLES)) {
      return;
    }
    Optional<String> secret = secretWithoutSeparator(actual, property);
    if (secret.isPresent()) {
      Reporter.LOG_ONLY.report(Warning.SECRET_IN_PROPERTY_NAME, PREFIX + secret.get());
      return;
    }
    String place = name + (property.getOrigin() == null ? "" : " (" + property.getOrigin() + ")");
    String unknown = "The property " + place + " is unknown";
    if (requestsIgnoredRedissonLayout(name)) {
      throw new HoldfastConfigurationException(
          unknown + ", so Holdfast and Redisson could hold the same lock at once.",
          "Replace it with\n\n    holdfast.redis.layout=redisson");
    }
    if (meansPreviousUrl(actual) && !isEmpty(property) && valueOf(nameOf(PREVIOUS_URL)).isBlank()) {
      throw new HoldfastConfigurationException(
          unknown + ", so instances on the previous store could hold the same lock at once.",
          "Replace it with holdfast.previous-url.");
    }
    // Other programs may set HOLDFAST_* environment variables too.
    if (isEnvironment(source) && !PropertyNames.resemblesAny(actual)) {
      return;
    }
    Reporter.LOG_ONLY.report(
        Warning.UNKNOWN_PROPERTY,
        place,
        actual.contains("prefix")
            ? " Instances with different prefixes do not exclude each other, so stop all of them"
                + " before you change it."
            : "");
  }

  private static boolean meansPreviousUrl(String name) {
    return normalize(name).matches("previous.*|.*prev(ious)?ur[li]")
        || PropertyNames.isMisspelling(
            name.replaceFirst("^(redis|jdbc|store|spring)\\.", ""), PREVIOUS_URL);
  }

  private static boolean isValid(
      ConfigurationPropertySource source, ConfigurationProperty property) {
    ConfigurationPropertyName name = property.getName();
    for (String each : PropertyNames.ALL) {
      ConfigurationPropertyName valid = nameOf(each);
      boolean isEmptyBlock = name.isAncestorOf(valid) && isEmpty(property);
      // HOLDFAST_KEY_PREFIX is listed as holdfast.key.prefix, but binds to holdfast.key-prefix.
      boolean isVariable =
          isEnvironment(source)
              && normalize(name.toString()).equals(normalize(valid.toString()))
              && source.getConfigurationProperty(valid) != null;
      if (name.equals(valid) || isEmptyBlock || isVariable) {
        return true;
      }
    }
    return GROUPS.isAncestorOf(name)
        || (nameOf("spring.strict-exempt").isParentOf(name) && name.isLastElementIndexed());
  }

  /**
   * Returns the secret property that this name starts with, if the '=' after it seems to be
   * missing. The secret is then part of the name, so the name must not be logged.
   */
  private static Optional<String> secretWithoutSeparator(
      String actual, ConfigurationProperty property) {
    return SECRETS.stream()
        .filter(it -> isEmpty(property) && normalize(actual).matches(normalize(it) + ".+"))
        .findFirst();
  }

  private boolean requestsIgnoredRedissonLayout(ConfigurationPropertyName name) {
    return valueOf(name).strip().equalsIgnoreCase("redisson")
        && valueOf(nameOf(LAYOUT)).isBlank()
        && !valueOf(nameOf("url")).matches("(?is).*[?&]layout=.*");
  }

  private String valueOf(ConfigurationPropertyName name) {
    return String.valueOf(Binder.get(environment).bind(name, Bindable.of(String.class)).orElse(""));
  }

  private static boolean isEmpty(ConfigurationProperty property) {
    return property.getValue().toString().isEmpty();
  }

  private static boolean isEnvironment(ConfigurationPropertySource source) {
    return source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource;
  }

  private static ConfigurationPropertyName nameOf(String withoutPrefix) {
    return ConfigurationPropertyName.of(PREFIX + withoutPrefix);
  }
}
