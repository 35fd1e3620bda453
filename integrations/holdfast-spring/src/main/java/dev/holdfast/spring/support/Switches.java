package dev.holdfast.spring.support;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.convert.ConversionException;
import org.springframework.core.env.Environment;

/** Reads the boolean properties that apply without Spring Boot, and before beans are created. */
public final class Switches {
  /** A remedy for old snapshots, without its full stop. */
  public static final String READ_COMMITTED_POOL =
      "To do that for the whole application, set"
          + " spring.datasource.hikari.transaction-isolation=TRANSACTION_READ_COMMITTED";

  private Switches() {}

  public static boolean isOn(BeanFactory beans, String name) {
    try {
      return beans.containsBean("environment")
          && beans.getBean("environment") instanceof Environment environment
          && environment.getProperty(name, Boolean.class, false);
    } catch (ConversionException malformed) {
      throw new IllegalArgumentException(name + " must be true or false", malformed);
    }
  }
}
