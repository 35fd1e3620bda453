package dev.holdfast.zookeeper.connection;

import dev.holdfast.spi.TlsManagers;
import dev.holdfast.store.support.KeyStores;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.apache.zookeeper.Version;

/** The TLS context of a store. PEM files are read for every connection, so they can be renewed. */
final class Tls {

  private final ZooKeeperOptions options;
  private final Optional<TlsManagers> managers;
  private volatile SSLContext lastLoaded;

  Tls(ZooKeeperOptions options, Optional<TlsManagers> managers) {
    if (Version.getVersion().matches("3\\.([0-8]\\.\\d+|9\\.[0-5])(\\D.*)?")) {
      throw new IllegalArgumentException(
          "zookeepers:// needs org.apache.zookeeper:zookeeper 3.9.6 or later, but the application has "
              + Version.getVersion());
    }
    this.options = options;
    this.managers = managers;
    lastLoaded = load();
  }

  SSLContext currentContext() {
    try {
      lastLoaded = load();
    } catch (IllegalArgumentException beingReplaced) {
      // The previous certificates may still be valid.
    }
    return lastLoaded;
  }

  private SSLContext load() {
    SslContextBuilder builder =
        SslContextBuilder.forClient()
            .sslProvider(SslProvider.JDK)
            .keyStoreType(KeyStores.inMemoryType());
    managers
        .flatMap(TlsManagers::issuers)
        .ifPresentOrElse(
            builder::trustManager,
            () -> options.file("ca").ifPresent(ca -> builder.trustManager(ca.toFile())));
    managers
        .flatMap(TlsManagers::keys)
        .ifPresentOrElse(
            builder::keyManager,
            () ->
                options
                    .file("cert")
                    .ifPresent(
                        cert ->
                            builder.keyManager(
                                cert.toFile(), options.file("key").orElseThrow().toFile())));
    try {
      return ((JdkSslContext) builder.build()).context();
    } catch (SSLException e) {
      throw new IllegalArgumentException("The TLS certificates are unusable: " + e.getMessage(), e);
    }
  }
}
