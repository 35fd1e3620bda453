package dev.holdfast.store.support;

import dev.holdfast.spi.AddressOptions;
import dev.holdfast.spi.TlsManagers;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Loads the TLS material of an address, and says which setting a failure is due to. Thread-safe.
 */
public final class TlsSettings {
  private final AddressOptions options;
  private final String plainScheme;

  // Written by whichever thread connects. Kept so that explaining a failure reads no file.
  private volatile @Nullable TlsMaterial lastLoaded;

  TlsSettings(AddressOptions options, String scheme) {
    this.options = options;
    this.plainScheme = scheme.replaceFirst("s(-|$)", "$1");
  }

  /**
   * Reads the files {@code ca}, {@code cert} and {@code key} as they are now.
   *
   * @param supplied the application's managers, which take precedence
   * @throws IllegalArgumentException if a file is unusable
   */
  public TlsMaterial load(Optional<TlsManagers> supplied) {
    TlsMaterial material = new TlsMaterial(options, supplied);
    lastLoaded = material;
    return material;
  }

  /**
   * Explains a failed handshake. The JDK and BoringSSL tell most causes apart only in their text.
   */
  public String handshakeAdvice(Throwable failure) {
    StringBuilder causes = new StringBuilder();
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      causes.append(cause).append('\n');
    }
    String text = causes.toString().toLowerCase(Locale.ROOT);
    TlsMaterial material = lastLoaded;
    if (containsAny(text, "not an ssl/tls record", "unrecognized ssl message")) {
      return "check the port, or write " + plainScheme + ":// to connect without TLS";
    } else if (containsAny(text, "no name matching", "no subject alternative")) {
      return "the server's certificate is for another host; connect to a name that it lists, or reissue it";
    } else if (containsAny(text, "certificateexpired", "certificatenotyetvalid")) {
      return "the server's certificate is not valid now; renew it, or correct this machine's clock";
    } else if (material != null
        && containsAny(text, "certification path", "trust anchors", "signature check failed")) {
      return material.issuerAdvice();
    } else if (containsAny(
        text, "no supported certificateverify", "unable to load certificate key")) {
      return "the server or this JVM does not support the type of the client's key; use RSA or P-256";
    } else if (containsAny(text, "protocol_version", "unsupported_protocol")) {
      return "the server and this JVM have no TLS version in common";
    } else if (text.contains("handshake_failure")) {
      return clientAdvice() + "; also check the server's cipher suites and key type";
    } else if (containsAny(text, "alert", "key_values_mismatch", "key_type_mismatch")) {
      return clientAdvice();
    }
    return "check the server's certificate, and the options ca, cert and key";
  }

  /**
   * Says what to check about the client certificate. This also suits a dropped connection: in TLS
   * 1.3, that is often all that a rejected client sees.
   */
  public String clientAdvice() {
    TlsMaterial material = lastLoaded;
    return material == null ? "check the client certificate" : material.clientAdvice();
  }

  private static boolean containsAny(String text, String... parts) {
    return Stream.of(parts).anyMatch(text::contains);
  }
}
