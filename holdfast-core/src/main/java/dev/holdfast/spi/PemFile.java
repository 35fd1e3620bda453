package dev.holdfast.spi;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Reads certificate and key files. Pass the results to a driver instead of the paths: drivers
 * accept fewer formats, and report a bad file as an unreachable server.
 *
 * <p>Blanks, byte order marks, other blocks and the text around blocks are ignored. Error messages
 * name the file and the cause, and never quote a key.
 */
public final class PemFile {

  private static final int BYTES_MAX = 16 << 20;

  private final String option;
  private final Path path;
  private final byte[] content;
  private final List<PemBlock> blocks;

  private PemFile(String option, Path path) {
    this.option = option;
    this.path = path;
    this.content = read();
    this.blocks = PemBlock.findAll(content);
  }

  /**
   * Checks that a file contains a certificate.
   *
   * @param option the option that names it, for messages
   * @param path the file
   * @throws IllegalArgumentException if the file is unreadable or has no certificate
   */
  public static void checkCertificates(String option, Path path) {
    var _ = readCertificates(option, path);
  }

  /**
   * Checks that a file contains an unencrypted private key.
   *
   * @param option the option that names it, for messages
   * @param path the file
   * @throws IllegalArgumentException if the file is unreadable or has no such key
   */
  public static void checkKey(String option, Path path) {
    var _ = readKey(option, path);
  }

  /**
   * Reads the certificates of a PEM, DER or PKCS #7 file.
   *
   * @param option the option that names it, for messages
   * @param path the file
   * @return at least one certificate, in the file's order
   * @throws IllegalArgumentException if the file is unreadable, damaged or has no certificate
   */
  public static List<X509Certificate> readCertificates(String option, Path path) {
    return new PemFile(option, path).certificates(block -> true);
  }

  /**
   * Like {@link #readCertificates}, but omits those that the file marks as not trusted for servers.
   *
   * @param option the option that names it, for messages
   * @param path the file
   * @return at least one certificate
   * @throws IllegalArgumentException if the file is unreadable, damaged or has no such certificate
   */
  public static List<X509Certificate> readIssuers(String option, Path path) {
    PemFile file = new PemFile(option, path);
    List<X509Certificate> issuers = file.certificates(PemBlock::mayIssueForServers);
    if (issuers.isEmpty()) {
      throw file.invalid("marks all its certificates as not trusted for servers");
    }
    return issuers;
  }

  /**
   * Reads the first private key of a file, in PKCS #8 or the traditional RSA or EC format.
   *
   * @param option the option that names it, for messages
   * @param path the file
   * @return the key
   * @throws IllegalArgumentException if the file is unreadable, damaged or has no unencrypted key
   */
  public static PrivateKey readKey(String option, Path path) {
    return new PemFile(option, path).key();
  }

  private List<X509Certificate> certificates(Predicate<PemBlock> wanted) {
    List<PemBlock> found = blocks.stream().filter(PemBlock::hasCertificates).toList();
    if (found.isEmpty()) {
      List<X509Certificate> binary = parseCertificates(content);
      if (binary.isEmpty()) {
        throw missing("certificate");
      }
      return binary;
    }
    List<X509Certificate> certificates = new ArrayList<>();
    for (PemBlock block : found) {
      List<X509Certificate> parsed = parseCertificates(withoutTrustSettings(decode(block)));
      if (parsed.isEmpty()) {
        throw invalid(block, "is damaged, or of a kind that this JVM does not support");
      }
      if (wanted.test(block)) {
        certificates.addAll(parsed);
      }
    }
    return List.copyOf(certificates);
  }

  private static byte[] withoutTrustSettings(byte[] der) {
    List<Der> values = Der.parse(der);
    return values.size() == 2 ? Der.encode(Der.SEQUENCE, values.get(0).content()) : der;
  }

  private static List<X509Certificate> parseCertificates(byte[] der) {
    try {
      return CertificateFactory.getInstance("X.509")
          .generateCertificates(new ByteArrayInputStream(der))
          .stream()
          .map(X509Certificate.class::cast)
          .toList();
    } catch (CertificateException invalid) {
      // The exception's own message is not actionable.
      return List.of();
    }
  }

  private PrivateKey key() {
    PemBlock block = blocks.stream().filter(PemBlock::isPrivateKey).findFirst().orElse(null);
    if (block == null) {
      return PrivateKeys.decode(content).orElseThrow(() -> missing("private key"));
    }
    if (block.isEncrypted()) {
      throw invalid("is encrypted; decrypt it with: openssl pkey -in " + path + " -out FILE");
    }
    String problem =
        "is damaged or not supported; use an RSA key, an Ed25519 key, or an EC key with a named curve";
    return PrivateKeys.decode(decode(block)).orElseThrow(() -> invalid(block, problem));
  }

  private byte[] decode(PemBlock block) {
    if (!block.isComplete()) {
      throw invalid(block, "has no END line; copy the whole file again");
    }
    try {
      return block.decode();
    } catch (IllegalArgumentException malformed) {
      throw invalid(block, "is not valid Base64; look for lost or stray characters, such as \\n");
    }
  }

  private byte[] read() {
    String reason;
    try (InputStream in = Files.newInputStream(path)) {
      byte[] bytes = in.readNBytes(BYTES_MAX + 1);
      if (bytes.length <= BYTES_MAX) {
        return bytes;
      }
      reason = "it is larger than 16 MiB";
    } catch (NoSuchFileException absent) {
      reason = (path.isAbsolute() ? "it" : path.toAbsolutePath()) + " does not exist";
    } catch (AccessDeniedException denied) {
      reason = "permission denied";
    } catch (IOException other) {
      reason = Files.isDirectory(path) ? "it is a directory" : String.valueOf(other.getMessage());
    }
    throw invalid("is not a readable file: " + reason);
  }

  private IllegalArgumentException missing(String what) {
    String detail;
    if (content.length == 0) {
      detail = ": it is empty";
    } else if (blocks.isEmpty()) {
      detail = "; use a PEM file, which has a -----BEGIN line, and not a PKCS #12 or JKS key store";
    } else {
      detail =
          ", only: "
              + blocks.stream().map(PemBlock::label).distinct().collect(Collectors.joining(", "));
    }
    return invalid("contains no " + what + detail);
  }

  private IllegalArgumentException invalid(PemBlock block, String problem) {
    return invalid(
        "is unusable: the " + block.label() + " at line " + block.line() + " " + problem);
  }

  private IllegalArgumentException invalid(String problem) {
    return new IllegalArgumentException(option + "=" + path + " " + problem);
  }
}
