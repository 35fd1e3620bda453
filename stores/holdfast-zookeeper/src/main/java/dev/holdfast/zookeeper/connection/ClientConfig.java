package dev.holdfast.zookeeper.connection;

import java.util.List;
import org.apache.zookeeper.client.ZKClientConfig;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one Apache client. System properties meant for the application's other ZooKeeper
 * clients are ignored, except those for SASL. For example, {@code zookeeper.disableAutoWatchReset}
 * would leave waiters without watches after a reconnect.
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
    // Limits the duration of blocking calls, including close().
    setProperty(ZOOKEEPER_REQUEST_TIMEOUT, Long.toString(options.timeout().toMillis()));
    setProperty(ENABLE_CLIENT_SASL_KEY, Boolean.toString(options.sasl().isPresent()));
    if (options.sasl().isPresent()) {
      setProperty(LOGIN_CONTEXT_NAME_KEY, options.sasl().get());
      // FIPS mode, the client's default, would reject a JAAS section that uses DIGEST-MD5.
      setProperty(FIPS_MODE, "false");
      SASL_PROPERTIES.forEach(key -> setProperty(key, System.getProperty(key, getProperty(key))));
    }
    if (tls != null) {
      setProperty(SECURE_CLIENT, "true");
      setProperty(ZOOKEEPER_CLIENT_CNXN_SOCKET, "org.apache.zookeeper.ClientCnxnSocketNetty");
      // The location is deliberately invalid: if the client ignores the context supplier, it must
      // fail rather than use the JVM's default trust store.
      setProperty("zookeeper.ssl.trustStore.location", "unused");
    }
  }

  @Override
  protected void handleBackwardCompatibility() {
    // Intentionally empty: the superclass would copy the system properties here.
  }

  @Override
  public @Nullable String getProperty(String key) {
    return tls != null && key.equals(CONTEXT_SUPPLIER)
        ? SslContextSupplier.offer(tls.currentContext())
        : super.getProperty(key);
  }
}
