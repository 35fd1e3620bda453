package dev.holdfast.spring.boot.store;

import dev.holdfast.spi.DurationText;
import dev.holdfast.spring.boot.HoldfastProperties;
import dev.holdfast.spring.boot.store.StoreChoice.Store;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Warns about options in the store's address that a property replaces with another value. The CLI
 * and other applications that use the same address do not see the property. This is not an error,
 * because the properties are documented to take precedence.
 *
 * @param store the store before any property has been applied to its address
 */
public record OverriddenOptions(Store store) {

  private static final String NO_EXCLUSION =
      " Clients that use the address as it is may not exclude this one, so stop all instances"
          + " before you change the value in effect.";

  public void report(HoldfastProperties properties) {
    compare("session.ttl", properties.session().ttl(), "ttl");
    compare("release", properties.release(), "release");
    compare("lock-cache", properties.lockCache(), "lockCache");
    HoldfastProperties.Redis redis = properties.redis();
    if (store.supportsRedissonLayout()) {
      compare("redis.layout", redis.layout(), "layout");
      compare("redis.local", redis.local(), "local");
    }
    if (store.isRedis()) {
      compare("redis.eviction", redis.eviction(), "eviction");
      compare("redis.longest-ttl", redis.longestTtl(), "longestTtl");
      if (redis.minReplicas() != 0) {
        compare("redis.min-replicas", redis.minReplicas(), "minReplicas");
        compare("redis.min-replicas-timeout", redis.minReplicasTimeout(), "minReplicasTimeout");
      }
    }
    if (store.isSql()) {
      compareSql(properties.jdbc());
    }
    // A bundle replaces both, even if it has only a key or only issuers.
    for (String option : List.of("ca", "cert")) {
      if (store.ssl() != null && store.address().options().containsKey(option)) {
        warn("Spring's SSL configuration", option, "");
      }
    }
  }

  private void compareSql(HoldfastProperties.Jdbc jdbc) {
    compare("jdbc.table-prefix", jdbc.tablePrefix(), "prefix");
    compare("jdbc.timeout", jdbc.timeout(), "timeout");
    compare("jdbc.connect-timeout", jdbc.connectTimeout(), "connectTimeout");
    compare("jdbc.longest-ttl", jdbc.longestTtl(), "longestTtl");
    compare("jdbc.listen", jdbc.listen(), "listen");
    // Without the values, which may have passwords.
    if (differs(jdbc.listenUrl(), "listenUrl")) {
      warn("holdfast.jdbc.listen-url", "listenUrl", "");
    }
  }

  private void compare(String property, @Nullable Object value, String option) {
    if (value != null && differs(value, option)) {
      warn(
          "holdfast." + property + "=" + text(value),
          option + "=" + store.address().options().get(option),
          option.equals("layout") || option.equals("prefix") ? NO_EXCLUSION : "");
    }
  }

  private static void warn(String property, String option, String consequence) {
    Reporter.LOG_ONLY.report(Warning.OVERRIDDEN_OPTION, property, option, consequence);
  }

  private boolean differs(@Nullable Object value, String option) {
    String inAddress = store.address().options().get(option);
    if (value == null || text(value).isEmpty() || inAddress == null) {
      return false;
    }
    if (value instanceof Duration) {
      try {
        return !value.equals(DurationText.parse(option, inAddress));
      } catch (IllegalArgumentException notADuration) {
        return true;
      }
    }
    return value instanceof String
        ? !text(value).equals(inAddress.strip())
        : !text(value).equalsIgnoreCase(inAddress.strip());
  }

  private static String text(Object value) {
    if (value instanceof Duration duration) {
      return DurationText.of(duration);
    }
    return value instanceof Enum<?> constant
        ? constant.name().toLowerCase(Locale.ROOT)
        : value.toString().strip();
  }
}
