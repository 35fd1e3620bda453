package dev.holdfast.spring.boot3;

import dev.holdfast.spring.boot.HoldfastConfigurationException;
import org.springframework.boot.SpringBootVersion;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Fails startup on a version of Spring Boot that this starter does not support. It is an
 * initializer, not a bean, because on the wrong version any bean could fail with a linkage error
 * first.
 */
public final class BootVersionCheck
    implements ApplicationContextInitializer<ConfigurableApplicationContext> {

  /** Called by Spring Boot. */
  public BootVersionCheck() {}

  @Override
  public void initialize(ConfigurableApplicationContext context) {
    check(String.valueOf(SpringBootVersion.getVersion()));
  }

  static void check(String version) {
    boolean tooOld = version.matches("(2|3\\.[0-3]|3\\.4\\.[0-3])\\b.*");
    if (tooOld || !version.startsWith("3.")) {
      throw new HoldfastConfigurationException(
          "holdfast-spring-boot3-starter needs Spring Boot 3.4.4 to 3.5, and this is Spring Boot "
              + version
              + ".",
          tooOld
              ? "Upgrade to Spring Boot 3.4.4 or newer."
              : "Replace the dependency with dev.holdfast:holdfast-spring-boot-starter.");
    }
  }
}
