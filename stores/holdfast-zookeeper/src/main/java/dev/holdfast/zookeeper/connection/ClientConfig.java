package dev.holdfast.zookeeper.connection;

import java.util.List;
import org.apache.zookeeper.client.ZKClientConfig;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one Apache client. System properties meant for the application's other ZooKeeper
 * clients are ignored, except those for SASL: {@code zookeeper.disableAutoWatchReset}, for one,
 * would strand waiters.
 */
final class ClientConfig extends ZKClientConfig {

  private static final String CONTEXT_SUPPLIER = "zookeeper.ssl.context.supplier.class";
  private static final String FIPS_MODE = "zookeeper.fips-mode";
  private static final List<String> SASL_PROPERTIES =
      List.of(
          ZK_SASL_CLIENT_USERNAME,
          ZK_SASL_CLIENT_CANONICALIZE_HOSTNAME,
          ZOOKEEPER_SERVER_PRINCIPAL,
          ZOOKEEPER_SERVER_REALM,
          KINIT_COMMAND,
          JGSS_NATIVE,
          FIPS_MODE);

  private final @Nullable Tls tls;

  ClientConfig(ZooKeeperOptions options, @Nullable Tls tls) {
    this.tls = tls;
    setProperty(JUTE_MAXBUFFER, Integer.toString(options.maxBuffer()));
    // Bounds the blocking calls, close() among them.
    setProperty(ZOOKEEPER_REQUEST_TIMEOUT, Long.toString(options.timeout().toMillis()));
    setProperty(ENABLE_CLIENT_SASL_KEY, Boolean.toString(options.sasl().isPresent()));
    if (options.sasl().isPresent()) {
      setProperty(LOGIN_CONTEXT_NAME_KEY, options.sasl().get());
      // The client's default would reject a section that uses DIGEST-MD5.
      setProperty(FIPS_MODE, "false");
      SASL_PROPERTIES.forEach(key -> setProperty(key, System.getProperty(key, getProperty(key))));
    }
    if (tls != null) {
      setProperty(SECURE_CLIENT, "true");
      setProperty(ZOOKEEPER_CLIENT_CNXN_SOCKET, "org.apache.zookeeper.ClientCnxnSocketNetty");
      // A client that ignored the supplier must fail, not fall back to the JVM's trusted issuers.
      setProperty("zookeeper.ssl.trustStore.location", "unused");
    }
  }

  @Override
  protected void handleBackwardCompatibility() {
    // The superclass copies the system properties here.
  }

  @Override
  public @Nullable String getProperty(String key) {
    return tls != null && key.equals(CONTEXT_SUPPLIER)
        ? SslContextSupplier.offer(tls.currentContext())
        : super.getProperty(key);
  }
}
