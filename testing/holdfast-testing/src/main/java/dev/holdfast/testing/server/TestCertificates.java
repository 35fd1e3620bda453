package dev.holdfast.testing.server;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * A CA, a server and a client certificate for one test, created with {@code openssl} and valid for
 * a day. All files are PEM.
 */
public final class TestCertificates {

  private static final char[] NO_PASSWORD = new char[0];

  private final Path folder;

  private TestCertificates(Path folder) {
    this.folder = folder;
  }

  /**
   * Creates certificates for a server on localhost.
   *
   * @param folder an existing folder for the files, such as a {@code @TempDir}
   * @throws IOException if openssl is missing or fails
   */
  public static TestCertificates create(Path folder) throws IOException {
    return create(folder, "DNS:localhost,IP:127.0.0.1");
  }

  /**
   * Creates certificates for a server with other names, to test host name verification.
   *
   * @param folder an existing folder for the files
   * @param serverNames subject alternative names in openssl syntax, such as {@code DNS:other}
   * @throws IOException if openssl is missing or fails
   */
  public static TestCertificates create(Path folder, String serverNames) throws IOException {
    TestCertificates certificates = new TestCertificates(folder);
    certificates.createCa();
    certificates.createSignedCertificate("server", "subjectAltName=" + serverNames);
    certificates.createSignedCertificate("client", "extendedKeyUsage=clientAuth");
    return certificates;
  }

  public Path caCertificate() {
    return folder.resolve("ca.crt");
  }

  public Path serverCertificate() {
    return folder.resolve("server.crt");
  }

  /** The server's private key, as unencrypted PKCS #8. */
  public Path serverKey() {
    return folder.resolve("server.key");
  }

  public Path clientCertificate() {
    return folder.resolve("client.crt");
  }

  /** The client's private key, as unencrypted PKCS #8. */
  public Path clientKey() {
    return folder.resolve("client.key");
  }

  /** Creates a context that trusts the CA and presents the client certificate. */
  public SSLContext clientContext() throws IOException {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(clientKeyManagers().getKeyManagers(), trustManagers().getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException e) {
      throw unusable(e);
    }
  }

  /** Creates key managers for the client certificate and its key. */
  public KeyManagerFactory clientKeyManagers() throws IOException {
    try {
      // Use JKS: a PKCS12 store would run 20,000 hash rounds on the key for every connection.
      KeyStore keyStore = KeyStore.getInstance("JKS");
      keyStore.load(null, NO_PASSWORD);
      Certificate[] chain = {certificate(clientCertificate())};
      keyStore.setKeyEntry("client", key(clientKey()), NO_PASSWORD, chain);
      KeyManagerFactory keys =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(keyStore, NO_PASSWORD);
      return keys;
    } catch (GeneralSecurityException e) {
      throw unusable(e);
    }
  }

  /** Creates trust managers that trust the CA. */
  public TrustManagerFactory trustManagers() throws IOException {
    try {
      KeyStore trusted = KeyStore.getInstance("PKCS12");
      trusted.load(null, NO_PASSWORD);
      trusted.setCertificateEntry("authority", certificate(caCertificate()));
      TrustManagerFactory trust =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(trusted);
      return trust;
    } catch (GeneralSecurityException e) {
      throw unusable(e);
    }
  }

  private IOException unusable(GeneralSecurityException cause) {
    return new IOException("The certificates in " + folder + " can't be used", cause);
  }

  private void createCa() throws IOException {
    createKey("ca");
    openssl("req -x509 -new -key ca.key -days 1 -subj /CN=holdfast-test-ca -out ca.crt");
  }

  /** Replaces the client's key with the result of an openssl command, and certifies it. */
  public void replaceClientKey(String command) throws IOException {
    openssl(command + " -out client.key");
    sign("client", "extendedKeyUsage=clientAuth");
  }

  private void createSignedCertificate(String name, String extension) throws IOException {
    createKey(name);
    sign(name, extension);
  }

  private void sign(String name, String extension) throws IOException {
    Files.writeString(folder.resolve(name + ".ext"), extension + "\n");
    openssl(
        "req -new -key %s.key -subj /CN=holdfast-test-%s -out %s.csr".formatted(name, name, name));
    openssl(
        ("x509 -req -in %s.csr -CA ca.crt -CAkey ca.key -CAcreateserial -days 1"
                + " -extfile %s.ext -out %s.crt")
            .formatted(name, name, name));
  }

  private void createKey(String name) throws IOException {
    openssl("genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out " + name + ".key");
  }

  /** Runs openssl in the folder of the files. */
  public void openssl(String arguments) throws IOException {
    List<String> command = List.of(("openssl " + arguments).split(" ", -1));
    Process process =
        new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    try {
      if (process.waitFor() != 0) {
        throw new IOException(command + " failed: " + output);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("Interrupted while creating certificates", e);
    }
  }

  private static Certificate certificate(Path pem) throws IOException, GeneralSecurityException {
    try (InputStream in = Files.newInputStream(pem)) {
      return CertificateFactory.getInstance("X.509").generateCertificate(in);
    }
  }

  private static PrivateKey key(Path pem) throws IOException, GeneralSecurityException {
    String base64 = Files.readString(pem).replaceAll("-----[A-Z ]+-----|\\s", "");
    PKCS8EncodedKeySpec spec = new PKCS8EncodedKeySpec(Base64.getDecoder().decode(base64));
    return KeyFactory.getInstance("EC").generatePrivate(spec);
  }
}
