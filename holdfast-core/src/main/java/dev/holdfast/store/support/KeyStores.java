package dev.holdfast.store.support;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Security;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;

/** Passes certificates and keys to the JDK, through key stores in memory. */
final class KeyStores {

  private static final char[] NO_PASSWORD = new char[0];

  private KeyStores() {}

  static KeyManagerFactory keyManagers(PrivateKey key, List<X509Certificate> chain, String source) {
    try {
      KeyStore store = empty();
      store.setKeyEntry("key", key, NO_PASSWORD, chain.toArray(X509Certificate[]::new));
      KeyManagerFactory factory =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      factory.init(store, NO_PASSWORD);
      return factory;
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalArgumentException(source + " is unusable: " + e.getMessage(), e);
    }
  }

  static TrustManagerFactory trustManagers(List<X509Certificate> issuers, String source) {
    try {
      KeyStore store = empty();
      for (X509Certificate issuer : issuers) {
        store.setCertificateEntry("issuer" + store.size(), issuer);
      }
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(store);
      return factory;
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalArgumentException(source + " is unusable: " + e.getMessage(), e);
    }
  }

  private static KeyStore empty() throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance(inMemoryType());
    store.load(null, null);
    return store;
  }

  /**
   * Returns the type for a key store that never leaves memory: JKS if the JVM's default is PKCS12.
   * PKCS12 encrypts and decrypts the key with 10,000 hash rounds each, which would stall a network
   * thread for every connection. Any other default type, as in a FIPS setup, is kept.
   */
  private static String inMemoryType() {
    String type = KeyStore.getDefaultType();
    return type.equalsIgnoreCase("PKCS12") && Security.getProviders("KeyStore.JKS") != null
        ? "JKS"
        : type;
  }
}
