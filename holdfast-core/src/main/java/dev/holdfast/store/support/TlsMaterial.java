package dev.holdfast.store.support;

import dev.holdfast.spi.AddressOptions;
import dev.holdfast.spi.PemFile;
import dev.holdfast.spi.TlsManagers;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * The certificates and key for one connection, in the form that every driver takes. Thread-safe.
 */
public final class TlsMaterial {
  private static final String SUPPLIED = "the SSL bundle or the builder's tls()";

  private final Optional<Path> caFile;
  private final List<X509Certificate> caCertificates;
  private final Optional<ClientCertificate> client;
  private final Optional<KeyManagerFactory> keys;
  private final Optional<TrustManagerFactory> issuers;

  TlsMaterial(AddressOptions options, Optional<TlsManagers> supplied) {
    Optional<KeyManagerFactory> suppliedKeys = supplied.flatMap(TlsManagers::keys);
    Optional<TrustManagerFactory> suppliedIssuers = supplied.flatMap(TlsManagers::issuers);
    caFile = options.file("ca").filter(file -> suppliedIssuers.isEmpty());
    caCertificates = caFile.map(file -> PemFile.readCertificates("ca", file)).orElse(List.of());
    issuers =
        caFile
            .map(file -> KeyStores.trustManagers(caCertificates, "ca=" + file))
            .or(() -> suppliedIssuers);
    client =
        options
            .file("cert")
            .filter(file -> suppliedKeys.isEmpty())
            .map(file -> new ClientCertificate(file, options.file("key").orElseThrow()));
    keys = client.map(ClientCertificate::keyManagers).or(() -> suppliedKeys);
  }

  /** Returns the client's certificate and key, if any. */
  public Optional<KeyManagerFactory> keys() {
    return keys;
  }

  /** Returns what verifies the server, by the configured issuers or else the JVM's. */
  public TrustManagerFactory trust() {
    return AnyNameTrustManager.around(issuers);
  }

  /** Whether a certificate in the files has an Ed25519 or Ed448 key. */
  public boolean usesEdDsa() {
    return Stream.concat(
            caCertificates.stream(), client.stream().flatMap(it -> it.chain().stream()))
        .anyMatch(certificate -> certificate.getPublicKey().getAlgorithm().startsWith("Ed"));
  }

  /** Creates a context for the JDK's sockets. */
  public SSLContext newContext() {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          keys.map(KeyManagerFactory::getKeyManagers).orElse(null),
          trust().getTrustManagers(),
          null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("The TLS certificates are unusable: " + e.getMessage(), e);
    }
  }

  String issuerAdvice() {
    if (caFile.isPresent()) {
      return "the server's certificate does not lead to an issuer in ca="
          + caFile.get()
          + "; add its CA, and any intermediate that the server does not send";
    }
    return issuers.isPresent()
        ? "the server's issuer is not in the trust store of " + SUPPLIED + "; add its CA"
        : "the JVM does not trust the server's issuer; name its certificate with ?ca=FILE";
  }

  String clientAdvice() {
    return client
        .map(ClientCertificate::advice)
        .orElse(
            keys.isPresent()
                ? "check that " + SUPPLIED + " has a client certificate that the server accepts"
                : "no client certificate is set; if the server requires one, add ?cert=FILE&key=FILE");
  }
}
