package dev.holdfast.spring.boot4;

import dev.holdfast.spring.boot.HoldfastConfigurationException;
import org.springframework.boot.SpringBootVersion;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Fails startup on a version of Spring Boot before 4. It is an initializer, not a bean, because on
 * the wrong version any bean could fail with a linkage error first.
 */
public final class BootVersionCheck
    implements ApplicationContextInitializer<ConfigurableApplicationContext> {

  /** Called by Spring Boot. */
  public BootVersionCheck() {}

  @Override
  public void initialize(ConfigurableApplicationContext context) {
    String version = String.valueOf(SpringBootVersion.getVersion());
    if (version.matches("[23]\\..*")) {
      throw new HoldfastConfigurationException(
          "holdfast-spring-boot-starter is for Spring Boot 4, and this is Spring Boot "
              + version
              + ".",
          "Replace the dependency with dev.holdfast:holdfast-spring-boot3-starter, which needs"
              + " Spring Boot 3.4.4 or newer.");
    }
  }
}
