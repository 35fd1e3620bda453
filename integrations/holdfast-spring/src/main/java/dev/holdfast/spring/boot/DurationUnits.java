package dev.holdfast.spring.boot;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/** Warns at startup about durations without a unit, which Spring Boot parses as milliseconds. */
final class DurationUnits implements SmartInitializingSingleton {

  private static final Logger LOGGER = System.getLogger(DurationUnits.class.getName());
  private static final List<String> PROPERTIES =
      List.of(
          "holdfast.default-wait",
          "holdfast.shutdown-timeout",
          "holdfast.session.ttl",
          "holdfast.fencing.max-wait",
          "holdfast.fencing.idle-timeout",
          "holdfast.jdbc.timeout",
          "holdfast.jdbc.connect-timeout",
          "holdfast.redis.min-replicas-timeout");

  private final Environment environment;

  DurationUnits(Environment environment) {
    this.environment = environment;
  }

  @Override
  public void afterSingletonsInstantiated() {
    Binder binder = Binder.get(environment);
    for (String property : PROPERTIES) {
      String value = String.valueOf(binder.bind(property, String.class).orElse("")).strip();
      if (value.matches("\\+?0*[1-9]\\d*")) {
        LOGGER.log(
            Level.WARNING,
            "{0}={1} has no unit and means {1} milliseconds. Write {1}s for seconds, or {1}ms.",
            property,
            value);
      }
    }
  }
}
