package dev.holdfast.store.support;

import java.net.IDN;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.ManagerFactoryParameters;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.TrustManagerFactorySpi;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Also verifies servers whose names the JDK rejects even if their certificates list them, such as
 * {@code shop_redis_1}. The wrapped manager verifies every chain, and all other names.
 */
final class AnyNameTrustManager extends X509ExtendedTrustManager {

  /** The type of a subject alternative name that is a host name. */
  private static final Integer DNS_NAME = 2;

  private final X509ExtendedTrustManager issuers;

  private AnyNameTrustManager(X509ExtendedTrustManager issuers) {
    this.issuers = issuers;
  }

  /** Wraps the managers of a factory, or those of the JVM if there is none. */
  static TrustManagerFactory around(Optional<TrustManagerFactory> given) {
    TrustManagerFactory factory = given.orElseGet(AnyNameTrustManager::jvmDefault);
    return new TrustManagerFactory(
        new Factory(factory), factory.getProvider(), factory.getAlgorithm()) {};
  }

  private static TrustManagerFactory jvmDefault() {
    try {
      var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init((KeyStore) null);
      return factory;
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("The JVM's trust store is unusable: " + e.getMessage(), e);
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    String host = rejectedName(engine.getHandshakeSession(), engine.getSSLParameters());
    if (host == null) {
      issuers.checkServerTrusted(chain, authType, engine);
    } else {
      verify(chain, authType, host);
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    String host =
        socket instanceof SSLSocket tls
            ? rejectedName(tls.getHandshakeSession(), tls.getSSLParameters())
            : null;
    if (host == null) {
      issuers.checkServerTrusted(chain, authType, socket);
    } else {
      verify(chain, authType, host);
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    issuers.checkServerTrusted(chain, authType);
  }

  /** Returns the server's name if it must be verified, and the JDK would reject it. */
  private static @Nullable String rejectedName(
      @Nullable SSLSession handshake, SSLParameters parameters) {
    String host = handshake == null ? null : handshake.getPeerHost();
    return host != null
            && "HTTPS".equalsIgnoreCase(parameters.getEndpointIdentificationAlgorithm())
            && HostNames.isRejectedByTls(host)
        ? host
        : null;
  }

  private void verify(X509Certificate[] chain, String authType, String host)
      throws CertificateException {
    issuers.checkServerTrusted(chain, authType);
    String name = IDN.toASCII(HostNames.withoutFinalDot(host));
    // A wildcard stands for the whole first label, and never directly below a top-level domain.
    String wildcard = name.replaceFirst("^[^.]+(?=\\.[^.]+\\.)", "*");
    Collection<List<?>> listed = chain[0].getSubjectAlternativeNames();
    if (listed == null
        || listed.stream()
            .filter(entry -> DNS_NAME.equals(entry.get(0)))
            .map(entry -> String.valueOf(entry.get(1)))
            .noneMatch(it -> it.equalsIgnoreCase(name) || it.equalsIgnoreCase(wildcard))) {
      throw new CertificateException("No subject alternative DNS name matches " + host);
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    issuers.checkClientTrusted(chain, authType, engine);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    issuers.checkClientTrusted(chain, authType, socket);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    issuers.checkClientTrusted(chain, authType);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return issuers.getAcceptedIssuers();
  }

  private static final class Factory extends TrustManagerFactorySpi {
    private final TrustManagerFactory wrapped;

    Factory(TrustManagerFactory wrapped) {
      this.wrapped = wrapped;
    }

    /** A manager that is not extended stays as it is, so that the JDK adds its check of names. */
    @Override
    protected TrustManager[] engineGetTrustManagers() {
      return Stream.of(wrapped.getTrustManagers())
          .map(it -> it instanceof X509ExtendedTrustManager x ? new AnyNameTrustManager(x) : it)
          .toArray(TrustManager[]::new);
    }

    @Override
    protected void engineInit(KeyStore store) {
      throw new IllegalStateException("Already initialized");
    }

    @Override
    protected void engineInit(ManagerFactoryParameters parameters) {
      throw new IllegalStateException("Already initialized");
    }
  }
}
