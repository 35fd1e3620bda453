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
    } catch (CertificateException invalid) {
      // Reported below. The exception's own message is not actionable.
    }
    throw new IllegalArgumentException(
        option + "=" + path + " contains no certificate; use a PEM file");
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
          option + "=" + path + " contains no private key; use a PEM file");
    }
    if (text.contains("ENCRYPTED")) {
      throw new IllegalArgumentException(
          option + "=" + path + " is encrypted; use an unencrypted key");
    }
    if (!text.contains("-----BEGIN PRIVATE KEY-----")) {
      throw new IllegalArgumentException(
          "%s=%s is not in PKCS #8 format; convert it with: openssl pkcs8 -topk8 -nocrypt -in %s"
              .formatted(option, path, path));
    }
  }

  private static byte[] read(String option, Path path) {
    try {
      return Files.readAllBytes(path);
    } catch (IOException unreadable) {
      throw new IllegalArgumentException(
          option + "=" + path + " is not a readable file", unreadable);
    }
  }
}
