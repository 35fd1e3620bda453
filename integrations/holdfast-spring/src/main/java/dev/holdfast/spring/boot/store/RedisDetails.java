package dev.holdfast.spring.boot.store;

/**
 * The application's Redis connection, independent of the Spring Boot version. Used if no other lock
 * store is configured.
 */
@FunctionalInterface
public interface RedisDetails {
  RedisAddress address();
}
