package dev.holdfast.zookeeper.connection;

import dev.holdfast.spi.TlsManagers;
import java.util.Optional;
import javax.net.ssl.SSLContext;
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
    return options.tlsSettings().load(managers).newContext();
  }
}
