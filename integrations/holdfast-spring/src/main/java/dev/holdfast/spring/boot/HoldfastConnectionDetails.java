package dev.holdfast.spring.boot;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;
import org.springframework.boot.ssl.SslBundle;

/**
 * Connection details of the lock store, for Testcontainers, Docker Compose or a service binding. A
 * bean of this type overrides {@code holdfast.store}, {@code holdfast.url} and the application's
 * Redis.
 */
public interface HoldfastConnectionDetails extends ConnectionDetails {

  /**
   * The address of the store.
   *
   * @return the address, such as {@code redis://localhost:6379}; may have a password
   */
  String url();

  /**
   * The certificates for connections to the store.
   *
   * @return the SSL bundle for a TLS address; null to use the address's options and the JVM's
   *     defaults
   */
  default @Nullable SslBundle sslBundle() {
    return null;
  }
}
