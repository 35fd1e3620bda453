package dev.holdfast.spring.boot3;

import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import dev.holdfast.spring.boot.HoldfastConfigurationException;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.AutoConfiguration;

/**
 * Fails startup if this starter, which is for Spring Boot 3, is used with another major version.
 */
@AutoConfiguration(before = HoldfastAutoConfiguration.class)
public class BootLineAutoConfiguration {

  /** Called by Spring. */
  public BootLineAutoConfiguration() {
    check(SpringBootVersion.getVersion());
  }

  static void check(String version) {
    if (!version.startsWith("3.")) {
      throw new HoldfastConfigurationException(
          "holdfast-spring-boot3-starter is for Spring Boot 3.5, and this is Spring Boot "
              + version
              + ".",
          "Replace the dependency with dev.holdfast:holdfast-spring-boot-starter.");
    }
  }
}
