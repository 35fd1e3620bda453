package dev.holdfast.spring.boot;

/**
 * The application's Redis connection, independent of the Spring Boot version. Used if no other lock
 * store is configured.
 */
@FunctionalInterface
public interface RedisDetails {

  /**
   * The Redis of the application.
   *
   * @return its address
   */
  RedisAddress address();
}
