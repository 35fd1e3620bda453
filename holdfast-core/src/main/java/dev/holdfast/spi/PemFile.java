package dev.holdfast.spi;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;

/**
 * Validates certificate and key files before connecting. Drivers read them late and report a bad
 * file as an unreachable server.
 */
public final class PemFile {

  private PemFile() {}

  /**
   * Checks that a file contains a certificate.
   *
   * @param option the option that names it, for messages
   * @param path the file
   * @throws IllegalArgumentException if the file is unreadable or has no certificate
   */
  public static void checkCertificates(String option, Path path) {
    byte[] content = read(option, path);
    try {
      if (!CertificateFactory.getInstance("X.509")
          .generateCertificates(new ByteArrayInputStream(content))
          .isEmpty()) {
        return;
      }
    } catch (CertificateException none) {
      // Said below; its text names nothing that could be changed.
    }
    throw new IllegalArgumentException(
        option + "=" + path + " has no certificate in it; it has to be a file in the form PEM");
  }

  /**
   * Checks that a file contains an unencrypted PKCS #8 private key.
   *
   * @param option the option that names it, for messages
   * @param path the file
   * @throws IllegalArgumentException if the file is unreadable or has no such key
   */
  public static void checkKey(String option, Path path) {
    String text = new String(read(option, path), StandardCharsets.ISO_8859_1);
    if (!text.contains("PRIVATE KEY-----")) {
      throw new IllegalArgumentException(
          option + "=" + path + " has no private key in it; it has to be a file in the form PEM");
    }
    if (text.contains("ENCRYPTED")) {
      throw new IllegalArgumentException(
          option + "=" + path + " is encrypted; name a file with the key as it is");
    }
    if (!text.contains("-----BEGIN PRIVATE KEY-----")) {
      throw new IllegalArgumentException(
          "%s=%s has a key in an older form; write it anew by: openssl pkcs8 -topk8 -nocrypt -in %s"
              .formatted(option, path, path));
    }
  }

  private static byte[] read(String option, Path path) {
    try {
      return Files.readAllBytes(path);
    } catch (IOException unreadable) {
      throw new IllegalArgumentException(
          option + "=" + path + " is not a file that can be read", unreadable);
    }
  }
}
