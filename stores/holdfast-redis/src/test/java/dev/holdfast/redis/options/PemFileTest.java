package dev.holdfast.redis.options;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spi.PemFile;
import dev.holdfast.testing.server.TestCertificates;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.RSAPrivateKey;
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
            write("TLS=\"" + both + "\""),
            write("Copy from -----BEGIN CERTIFICATE----- on\n" + both + "NOT ENCRYPTED"),
            write(other.replaceAll("(?m)^", "# ") + both),
            write("DISABLED" + other + both))) {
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
        "crl2pkcs7 -nocrl -certfile ca.crt",
        "crl2pkcs7 -nocrl -certfile ca.crt -outform DER"
      })
  void otherEncodings_haveTheSameIssuer(String command) throws Exception {
    assertThat(PemFile.readCertificates("ca", openssl(command)))
        .isEqualTo(PemFile.readCertificates("ca", files.caCertificate()));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "genrsa -traditional 2048",
        "ecparam -genkey -name prime256v1",
        "ecparam -genkey -name secp384r1",
        "ecparam -genkey -name secp521r1"
      })
  void rsaAndEcBlocks_haveTheKeyOfTheirPkcs8Form(String command) throws Exception {
    Path block = write("");
    files.openssl(command.replaceFirst(" ", " -out " + block.getFileName() + " "));
    Path pkcs8 = openssl("pkcs8 -topk8 -nocrypt -in " + block.getFileName());

    assertThat(block).content().containsPattern("BEGIN (RSA|EC) PRIVATE KEY");
    assertThat(PemFile.readKey("key", block))
        .extracting(PemFileTest::numbers)
        .isEqualTo(numbers(PemFile.readKey("key", pkcs8)));
  }

  private static List<BigInteger> numbers(PrivateKey key) {
    return key instanceof ECPrivateKey ec
        ? List.of(ec.getS(), ec.getParams().getOrder())
        : List.of(((RSAPrivateKey) key).getPrivateExponent(), ((RSAPrivateKey) key).getModulus());
  }

  @Test
  void certificateWithTrustSettings_isNeverTrusted() throws Exception {
    Path file = openssl("x509 -in ca.crt -addreject serverAuth");
    assertThatThrownBy(() -> PemFile.readCertificates("ca", file))
        .hasMessage("ca=" + file + " contains no certificate, only: TRUSTED CERTIFICATE");
    assertThat(PemFile.readCertificates("ca", write(Files.readString(file) + cert)))
        .isEqualTo(PemFile.readCertificates("cert", files.clientCertificate()));
  }

  @Test
  void unusableCertificate_namesTheFileAndTheCause() throws Exception {
    int next = (int) cert.lines().count() + 1;
    Map.of(
            Files.writeString(write(""), cert, StandardCharsets.UTF_16),
            "not UTF-16",
            write("CA=\"" + cert.strip().replace("\n", "\\n") + "\""),
            "stray characters, such as \\n",
            write(cert.substring(0, 150) + "\n" + cert),
            "at line 1 has no END line",
            write(cert + cert.replace(cert.lines().toList().get(2), "")),
            "at line " + next + " is damaged")
        .forEach((file, cause) ->
            assertThatThrownBy(() -> PemFile.readCertificates("ca", file))
                .hasMessageContainingAll("ca=" + file, cause));
  }

  @Test
  void unusableKey_namesTheFileAndTheCause_butNotTheKey() throws Exception {
    String secret = key.lines().toList().get(2);
    Map.ofEntries(
            entry(folder, "a directory"),
            entry(folder.resolve("absent"), "does not exist"),
            entry(write(""), "is empty"),
            entry(write(cert), "only: CERTIFICATE"),
            entry(write("\n\n" + key.substring(0, 150)), "at line 3 has no END line"),
            entry(write(key.replace("\n", "\\n")), "stray characters, such as \\n"),
            entry(write(key.replace(secret, "")), "is damaged"),
            entry(write(key.replaceAll("(EC )?PRIVATE", "RSA PRIVATE")), "label must match"),
            entry(Files.writeString(write(""), key, StandardCharsets.UTF_16), "not UTF-16"),
            entry(openssl("ec -in client.key -outform DER"), "a binary key"),
            entry(openssl("ec -in client.key -aes128 -passout pass:secret"), "is encrypted"),
            entry(openssl("ec -in client.key -param_enc explicit"), "named curve"),
            entry(
                openssl("pkcs12 -export -in client.crt -inkey client.key -passout pass:"),
                "PKCS #12"))
        .forEach((file, cause) ->
            assertThatThrownBy(() -> PemFile.readKey("key", file))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("key=" + file, cause)
                .hasMessageNotContaining(secret)
                .hasNoCause());
  }
}
