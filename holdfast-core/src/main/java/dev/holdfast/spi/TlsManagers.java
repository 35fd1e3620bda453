package dev.holdfast.spi;

import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;

/**
 * TLS key and trust material supplied by the application instead of files.
 *
 * @param keys the client certificate and key; empty for none
 * @param issuers the trusted issuers; empty for the JVM's defaults
 */
public record TlsManagers(
    Optional<KeyManagerFactory> keys, Optional<TrustManagerFactory> issuers) {}
