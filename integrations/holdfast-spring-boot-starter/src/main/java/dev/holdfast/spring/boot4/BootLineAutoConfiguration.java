package dev.holdfast.spring.boot4;

import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import dev.holdfast.spring.boot.HoldfastConfigurationException;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.AutoConfiguration;

/** Fails startup if this starter, which is for Spring Boot 4, is used with Spring Boot 3. */
@AutoConfiguration(before = HoldfastAutoConfiguration.class)
public class BootLineAutoConfiguration {

  /** Called by Spring. */
  public BootLineAutoConfiguration() {
    check(SpringBootVersion.getVersion());
  }

  static void check(String version) {
    if (version.startsWith("3.")) {
      throw new HoldfastConfigurationException(
          "holdfast-spring-boot-starter is for Spring Boot 4, and this is Spring Boot "
              + version
              + ".",
          "Replace the dependency with dev.holdfast:holdfast-spring-boot3-starter.");
    }
  }
}
