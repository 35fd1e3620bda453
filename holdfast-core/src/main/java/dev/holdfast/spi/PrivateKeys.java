package dev.holdfast.spi;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/** Decodes unencrypted private keys: PKCS #8, PKCS #1 (RSA) and SEC 1 (EC). */
final class PrivateKeys {
  private static final List<String> ALGORITHMS = List.of("RSA", "EC", "EdDSA", "RSASSA-PSS", "DSA");

  private static final byte[] VERSION_0 = HexFormat.of().parseHex("020100");
  private static final byte[] RSA_OID = HexFormat.of().parseHex("06092a864886f70d010101");
  private static final byte[] EC_OID = HexFormat.of().parseHex("06072a8648ce3d0201");
  private static final byte[] NO_PARAMETERS = HexFormat.of().parseHex("0500");

  private PrivateKeys() {}

  /** Returns the key; empty if it is damaged or of a kind that the JVM lacks. */
  static Optional<PrivateKey> decode(byte[] der) {
    PKCS8EncodedKeySpec spec = new PKCS8EncodedKeySpec(toPkcs8(der));
    for (String algorithm : ALGORITHMS) {
      try {
        return Optional.of(KeyFactory.getInstance(algorithm).generatePrivate(spec));
      } catch (GeneralSecurityException otherAlgorithm) {
        // Each factory accepts only its own keys.
      }
    }
    return Optional.empty();
  }

  /** The second field tells the formats apart, even if the PEM label is wrong. */
  private static byte[] toPkcs8(byte[] key) {
    List<Der> fields = Der.parse(key).stream().findFirst().map(Der::children).orElse(List.of());
    if (fields.size() < 3) {
      return key;
    }
    return switch (fields.get(1).tag()) {
      case Der.INTEGER -> wrap(RSA_OID, NO_PARAMETERS, key);
      case Der.OCTET_STRING -> wrap(EC_OID, fields.get(2).content(), key);
      default -> key;
    };
  }

  private static byte[] wrap(byte[] algorithm, byte[] parameters, byte[] key) {
    return Der.encode(
        Der.SEQUENCE,
        VERSION_0,
        Der.encode(Der.SEQUENCE, algorithm, parameters),
        Der.encode(Der.OCTET_STRING, key));
  }
}
