package dev.holdfast.spring.boot.store;

import dev.holdfast.LockClientBuilder;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.security.KeyStore;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.KeyManagerFactorySpi;
import javax.net.ssl.ManagerFactoryParameters;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.TrustManagerFactorySpi;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.SslManagerBundle;

/**
 * Key and trust manager factories that follow the reloads of an SSL bundle. The lock client gets
 * new managers from these factories for every connection, so new connections use the reloaded
 * certificates.
 */
public final class ReloadingTls {

  private record Factories(KeyManagerFactory keys, TrustManagerFactory trust) {
    static Factories of(SslBundle bundle) {
      SslManagerBundle managers = bundle.getManagers();
      return new Factories(managers.getKeyManagerFactory(), managers.getTrustManagerFactory());
    }
  }

  private static final Logger LOGGER = System.getLogger(ReloadingTls.class.getName());

  // Loaded and written by Spring's file watcher thread, so that network threads never read files.
  private volatile Factories current;

  private ReloadingTls(Factories initial) {
    current = initial;
  }

  /**
   * Configures a client with a bundle. If the bundle is in the registry, the client also follows
   * its reloads.
   */
  public static void apply(
      SslBundle bundle, @Nullable SslBundles registry, LockClientBuilder builder) {
    Factories initial = Factories.of(bundle);
    ReloadingTls tls = new ReloadingTls(initial);
    if (registry != null) {
      // Spring's connection details provide the bundle but not its name, so search the registry for
      // it.
      for (String name : registry.getBundleNames()) {
        if (registry.getBundle(name).equals(bundle)) {
          registry.addBundleUpdateHandler(name, updated -> tls.reload(name, updated));
        }
      }
    }
    KeyManagerFactory keys = initial.keys();
    TrustManagerFactory trust = initial.trust();
    builder.tls(
        keys == null
            ? null
            : new KeyManagerFactory(
                tls.new ReloadingKeySpi(), keys.getProvider(), keys.getAlgorithm()) {},
        trust == null
            ? null
            : new TrustManagerFactory(
                tls.new ReloadingTrustSpi(), trust.getProvider(), trust.getAlgorithm()) {});
  }

  private void reload(String name, SslBundle updated) {
    try {
      current = Factories.of(updated);
    } catch (RuntimeException unusable) {
      LOGGER.log(
          Level.WARNING,
          "The reloaded SSL bundle '"
              + name
              + "' is unusable; the lock client keeps the previous one",
          unusable);
    }
  }

  private static UnsupportedOperationException alreadyInitialized() {
    return new UnsupportedOperationException("The SSL bundle has initialized this factory");
  }

  private final class ReloadingKeySpi extends KeyManagerFactorySpi {
    @Override
    protected KeyManager[] engineGetKeyManagers() {
      return current.keys().getKeyManagers();
    }

    @Override
    protected void engineInit(KeyStore store, char[] password) {
      throw alreadyInitialized();
    }

    @Override
    protected void engineInit(ManagerFactoryParameters parameters) {
      throw alreadyInitialized();
    }
  }

  private final class ReloadingTrustSpi extends TrustManagerFactorySpi {
    @Override
    protected TrustManager[] engineGetTrustManagers() {
      return current.trust().getTrustManagers();
    }

    @Override
    protected void engineInit(KeyStore store) {
      throw alreadyInitialized();
    }

    @Override
    protected void engineInit(ManagerFactoryParameters parameters) {
      throw alreadyInitialized();
    }
  }
}
