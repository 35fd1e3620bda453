package dev.holdfast.store.support;

import java.security.KeyStore;
import java.security.Security;

/** Chooses the key store through which a driver passes PEM files to the JDK. */
public final class KeyStores {

  private KeyStores() {}

  /**
   * Returns the type for a key store that never leaves memory: JKS if the JVM's default is PKCS12.
   * PKCS12 encrypts and decrypts the key with 10,000 hash rounds each, which would stall a network
   * thread for every connection. Any other default type, as in a FIPS setup, is kept.
   */
  public static String inMemoryType() {
    String type = KeyStore.getDefaultType();
    return type.equalsIgnoreCase("PKCS12") && Security.getProviders("KeyStore.JKS") != null
        ? "JKS"
        : type;
  }
}
