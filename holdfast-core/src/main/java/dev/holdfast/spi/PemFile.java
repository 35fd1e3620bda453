package dev.holdfast.spi;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads certificate and key files. Pass the results to a driver instead of the paths: drivers
 * accept fewer formats, and report a bad file as an unreachable server.
 *
 * <p>The blocks are separated here, because {@link CertificateFactory} rejects a file that also has
 * a key. Error messages name the file and the cause, and never quote a key.
 */
public final class PemFile {

  private static final int BYTES_MAX = 16 << 20;

  /** Starts a line or a pasted value, or follows an END line. One in a comment does not match. */
  private static final Pattern BLOCK =
      Pattern.compile(
          "(?ms)(?:^(?:[^#\\n]*?[\"'=:])?|(?<=-----))[^\\p{Graph}\\n]*+"
              + "-----BEGIN (?<label>[A-Z0-9 #.]{1,40})-----"
              + "(?<body>.*?)(?:(?<end>-----END)|(?=-----)|\\z)");

  private final String option;
  private final Path path;
  private final byte[] content;
  private final String text;
  private final List<MatchResult> blocks;

  private PemFile(String option, Path path) {
    this.option = option;
    this.path = path;
    this.content = read();
    this.text = new String(content, StandardCharsets.UTF_8);
    this.blocks = BLOCK.matcher(text).results().toList();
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
    PemFile file = new PemFile(option, path);
    List<X509Certificate> certificates =
        file.blocks.isEmpty()
            ? certificates(file.content).orElse(List.of())
            : file.blocks("(X\\.?509 )?CERTIFICATE( CHAIN)?|PKCS ?#?7.*|CMS")
                .flatMap(block -> file.decode(block, PemFile::certificates, "").stream())
                .toList();
    if (certificates.isEmpty()) {
      throw file.missing("certificate");
    }
    return certificates;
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
    PemFile file = new PemFile(option, path);
    MatchResult block =
        file.blocks(".*PRIVATE KEY").findFirst().orElseThrow(() -> file.missing("private key"));
    String label = block.group("label");
    if (label.startsWith("ENCRYPTED") || block.group("body").contains(",ENCRYPTED")) {
      throw file.invalid("is encrypted; decrypt it with: openssl pkey -in " + path + " -out FILE");
    }
    return file.decode(
        block,
        der -> PrivateKeys.decode(label, der),
        ". The label must match the key, which must be RSA, Ed25519, or EC with a named curve");
  }

  private static Optional<List<X509Certificate>> certificates(byte[] der) {
    try {
      var all =
          CertificateFactory.getInstance("X.509")
              .generateCertificates(new ByteArrayInputStream(der));
      return Optional.of(all.stream().map(X509Certificate.class::cast).toList())
          .filter(list -> !list.isEmpty());
    } catch (CertificateException invalid) {
      // The exception's own message is not actionable.
      return Optional.empty();
    }
  }

  private Stream<MatchResult> blocks(String labels) {
    return blocks.stream().filter(block -> block.group("label").matches(labels));
  }

  private <T> T decode(MatchResult block, Function<byte[], Optional<T>> parser, String advice) {
    if (block.group("end") == null) {
      throw invalid(block, "has no END line; copy the whole file again");
    }
    Optional<T> value;
    try {
      value = parser.apply(Base64.getMimeDecoder().decode(block.group("body")));
    } catch (IllegalArgumentException notBase64) {
      value = Optional.empty();
    }
    String problem = "is damaged or not supported; look for lost or stray characters, such as \\n";
    return value.orElseThrow(() -> invalid(block, problem + advice));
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
      reason = String.valueOf(other.getMessage());
    }
    throw invalid("is not a readable file: " + reason);
  }

  private IllegalArgumentException missing(String what) {
    List<String> labels = blocks.stream().map(block -> block.group("label")).distinct().toList();
    String detail = ", only: " + String.join(", ", labels);
    if (content.length == 0) {
      detail = ": it is empty";
    } else if (labels.isEmpty()) {
      detail =
          "; use a PEM file, which has a -----BEGIN line, and not UTF-16 text, a binary key, or a"
              + " PKCS #12 or JKS key store";
    }
    return invalid("contains no " + what + detail);
  }

  private IllegalArgumentException invalid(MatchResult block, String problem) {
    long line = text.substring(0, block.start("label")).lines().count();
    return invalid("is unusable: the " + block.group("label") + " at line " + line + " " + problem);
  }

  private IllegalArgumentException invalid(String problem) {
    return new IllegalArgumentException(option + "=" + path + " " + problem);
  }
}
