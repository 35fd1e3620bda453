package dev.holdfast.spring.boot;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.diagnostics.FailureAnalyzer;

/** Gives tests in other packages the classes that only Spring Boot may load. */
public final class BootClasses {

  /** Holdfast's auto-configuration, both for when it is enabled and for when it is not. */
  @ImportAutoConfiguration({
    HoldfastAutoConfiguration.class,
    HoldfastDisabledAutoConfiguration.class
  })
  public static class AutoConfigured {}

  private BootClasses() {}

  public static FailureAnalyzer failureAnalyzer() {
    return new HoldfastFailureAnalyzer();
  }
}
