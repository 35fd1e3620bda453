package dev.holdfast.store.support;

import dev.holdfast.spi.PemFile;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * The contents of the files {@code cert} and {@code key} at one time. Faults such as expiry are
 * reported only after a failure, because a server may never ask for the certificate. Thread-safe.
 */
final class ClientCertificate {
  private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
  private static final String ANY_USAGE = "2.5.29.37.0";

  private final Path certFile;
  private final Path keyFile;
  private final List<X509Certificate> chain;
  private final PrivateKey key;

  // Cached, because it takes a signature. Threads that race compute the same text.
  private volatile @Nullable String advice;

  ClientCertificate(Path certFile, Path keyFile) {
    this.certFile = certFile;
    this.keyFile = keyFile;
    this.chain = PemFile.readCertificates("cert", certFile);
    this.key = PemFile.readKey("key", keyFile);
  }

  List<X509Certificate> chain() {
    return chain;
  }

  KeyManagerFactory keyManagers() {
    return KeyStores.keyManagers(key, chain, "cert=" + certFile);
  }

  /** Says why a server would reject this certificate. */
  String advice() {
    String text = advice;
    if (text == null) {
      text = diagnose(chain.get(0));
      advice = text;
    }
    return text;
  }

  private String diagnose(X509Certificate leaf) {
    if (hasAnotherKey(leaf)) {
      return "key=%s does not belong to the first certificate in cert=%s"
          .formatted(keyFile, certFile);
    }
    String subject = "the client certificate in cert=" + certFile;
    if (!isValidNow(leaf)) {
      return "%s is valid only from %s to %s; renew it"
          .formatted(subject, leaf.getNotBefore().toInstant(), leaf.getNotAfter().toInstant());
    }
    if (!isForClients(leaf)) {
      return subject + " lacks the extended key usage clientAuth";
    }
    return "check that the server accepts %s, with its %s key and its issuer %s"
        .formatted(subject, key.getAlgorithm(), leaf.getIssuerX500Principal());
  }

  private boolean hasAnotherKey(X509Certificate leaf) {
    if (key instanceof RSAKey own) {
      return !(leaf.getPublicKey() instanceof RSAKey other
          && own.getModulus().equals(other.getModulus()));
    }
    try {
      String algorithm = key.getAlgorithm();
      Signature signature =
          Signature.getInstance(algorithm.equals("EC") ? "SHA256withECDSA" : algorithm);
      signature.initSign(key);
      signature.update((byte) 0);
      return !verifies(signature, signature.sign(), leaf);
    } catch (GeneralSecurityException cannotTell) {
      return false;
    }
  }

  private static boolean verifies(Signature signature, byte[] signed, X509Certificate leaf) {
    try {
      signature.initVerify(leaf.getPublicKey());
      signature.update((byte) 0);
      return signature.verify(signed);
    } catch (GeneralSecurityException otherKindOfKey) {
      return false;
    }
  }

  private static boolean isValidNow(X509Certificate leaf) {
    try {
      leaf.checkValidity();
      return true;
    } catch (CertificateException outsideValidity) {
      return false;
    }
  }

  private static boolean isForClients(X509Certificate leaf) {
    try {
      List<String> usages = leaf.getExtendedKeyUsage();
      return usages == null || usages.contains(CLIENT_AUTH) || usages.contains(ANY_USAGE);
    } catch (CertificateException cannotTell) {
      return true;
    }
  }
}
