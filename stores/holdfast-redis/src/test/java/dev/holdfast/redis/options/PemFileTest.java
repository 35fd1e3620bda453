package dev.holdfast.redis.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spi.PemFile;
import dev.holdfast.testing.server.TestCertificates;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a class of the core module, which cannot use the test certificates. */
class PemFileTest {
  @TempDir static Path folder;
  private static TestCertificates files;
  private static String cert;
  private static String key;

  @BeforeAll
  static void create() throws Exception {
    files = TestCertificates.create(folder);
    cert = Files.readString(files.clientCertificate());
    key = Files.readString(files.clientKey());
  }

  private static Path write(String text) throws Exception {
    return Files.writeString(Files.createTempFile(folder, "", ".pem"), text);
  }

  private static Path openssl(String command) throws Exception {
    Path file = write("");
    files.openssl(command + " -out " + file.getFileName());
    return file;
  }

  @Test
  void pastedAndCombinedFiles_haveTheSameContents() throws Exception {
    String both = cert + key;
    String other = Files.readString(files.caCertificate());
    for (Path file :
        List.of(
            write(key + cert),
            write(cert.strip() + key.strip()),
            write("\uFEFF" + cert + "\uFEFF" + key),
            write(both.replace("\n", " \t\r\n")),
            write(both.replace("\n", "\u00A0\n\n")),
            write(both.replace("\n", " ")),
            write(both.indent(4)),
            write("Copy from -----BEGIN CERTIFICATE----- on\n" + both + "NOT ENCRYPTED"),
            write(other.replaceAll("(?m)^", "# ") + both),
            write("DISABLED" + other + both),
            Files.writeString(write(""), both, StandardCharsets.UTF_16))) {
      assertThat(PemFile.readCertificates("cert", file))
          .isEqualTo(PemFile.readCertificates("cert", files.clientCertificate()));
      assertThat(PemFile.readKey("key", file)).isEqualTo(PemFile.readKey("key", files.clientKey()));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "x509 -in ca.crt -text",
        "x509 -in ca.crt -outform DER",
        "x509 -in ca.crt -trustout",
        "x509 -in ca.crt -addtrust serverAuth",
        "crl2pkcs7 -nocrl -certfile ca.crt"
      })
  void otherEncodings_haveTheSameIssuer(String command) throws Exception {
    assertThat(PemFile.readIssuers("ca", openssl(command)))
        .isEqualTo(PemFile.readIssuers("ca", files.caCertificate()));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "-addreject serverAuth",
        "-addreject anyExtendedKeyUsage",
        "-addtrust emailProtection"
      })
  void distrustedIssuer_isOmitted(String setting) throws Exception {
    Path file = openssl("x509 -in ca.crt " + setting);
    assertThatThrownBy(() -> PemFile.readIssuers("ca", file)).hasMessageContaining("not trusted");
    assertThat(PemFile.readIssuers("ca", write(Files.readString(file) + cert))).hasSize(1);
  }

  @Test
  void unusableKey_namesTheFileAndTheCause_butNotTheKey() throws Exception {
    String secret = key.lines().toList().get(2);
    Map.of(
            folder,
            "is a directory",
            folder.resolve("absent"),
            "does not exist",
            write(""),
            "is empty",
            write(cert),
            "only: CERTIFICATE",
            write("\n\n" + key.substring(0, 150)),
            "at line 3 has no END line",
            write(key.replace("\n", "\\n")),
            "not valid Base64",
            write(key.replace(secret, "")),
            "is damaged",
            openssl("ec -in client.key -aes128 -passout pass:secret"),
            "is encrypted",
            openssl("ec -in client.key -param_enc explicit"),
            "named curve",
            openssl("pkcs12 -export -in client.crt -inkey client.key -passout pass:"),
            "PKCS #12")
        .forEach((file, cause) ->
            assertThatThrownBy(() -> PemFile.readKey("key", file))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("key=" + file, cause)
                .hasMessageNotContaining(secret)
                .hasNoCause());
  }
}
