package dev.holdfast.spi;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Decodes unencrypted private keys. {@link KeyFactory} takes only PKCS #8, so RSA and EC blocks are
 * wrapped in that structure (RFC 5208). All strings here are DER in hexadecimal.
 */
final class PrivateKeys {
  private static final List<String> ALGORITHMS = List.of("RSA", "EC", "EdDSA", "RSASSA-PSS", "DSA");

  private static final String RSA = "06092a864886f70d0101010500";
  private static final String EC = "06072a8648ce3d0201";

  /** The identifier of P-256, P-384 or P-521, in the field {@code parameters} of RFC 5915. */
  private static final Pattern CURVE =
      Pattern.compile("a00[a7](06082a8648ce3d030107|06052b81040022|06052b81040023)");

  private PrivateKeys() {}

  /** Returns the key of a PEM block; empty if it is damaged or of an unsupported kind. */
  static Optional<PrivateKey> decode(String label, byte[] content) {
    String key = HexFormat.of().formatHex(content);
    Matcher curve = CURVE.matcher(key);
    if (label.equals("RSA PRIVATE KEY")) {
      key = pkcs8(RSA, key);
    } else if (label.equals("EC PRIVATE KEY") && curve.find()) {
      key = pkcs8(EC + curve.group(1), key);
    }
    PKCS8EncodedKeySpec spec = new PKCS8EncodedKeySpec(HexFormat.of().parseHex(key));
    for (String algorithm : ALGORITHMS) {
      try {
        return Optional.of(KeyFactory.getInstance(algorithm).generatePrivate(spec));
      } catch (GeneralSecurityException otherAlgorithm) {
        // Each factory accepts only its own keys.
      }
    }
    return Optional.empty();
  }

  /** A sequence (30) of the version 0, the algorithm, and the key as an octet string (04). */
  private static String pkcs8(String algorithm, String key) {
    return tagged("30", "020100" + tagged("30", algorithm) + tagged("04", key));
  }

  private static String tagged(String tag, String content) {
    int length = content.length() / 2;
    String prefix = length < 0x80 ? "" : length < 0x100 ? "81" : "82";
    return tag + prefix + HexFormat.of().toHexDigits(length, length < 0x100 ? 2 : 4) + content;
  }
}
