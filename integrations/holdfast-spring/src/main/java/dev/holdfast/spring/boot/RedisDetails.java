package dev.holdfast.spring.boot;

/**
 * The application's Redis connection, independent of the Spring Boot version. Used if no other lock
 * store is configured.
 */
@FunctionalInterface
public interface RedisDetails {

  /**
   * Returns the application's Redis connection settings.
   *
   * @return the address
   */
  RedisAddress address();
}
