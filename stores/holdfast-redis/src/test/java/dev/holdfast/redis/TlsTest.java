package dev.holdfast.redis;

import static dev.holdfast.redis.Peer.waitingRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import dev.holdfast.testing.server.TestCertificates;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TlsTest {

  @TempDir private Path folder;

  private RedisServer server;

  private TestCertificates startServer(String subjectAltNames, boolean clientCertificates)
      throws Exception {
    TestCertificates certificates = TestCertificates.create(folder, subjectAltNames);
    var builder = RedisServer.builder().version(RedisVersion.DISTRIBUTION.assumeAvailable());
    server =
        clientCertificates
            ? builder.tlsWithClientCertificates(certificates).start()
            : builder.tls(certificates).start();
    return certificates;
  }

  @AfterEach
  void stop() {
    if (server != null) {
      server.close();
    }
  }

  private void assertWorks(String uri) throws Exception {
    try (Peer a = Peer.connect(uri, "a");
        Peer b = Peer.connect(uri, "b")) {
      assertThat(a.request(waitingRequest("r1", "n"))).isInstanceOf(Granted.class);
      b.request(waitingRequest("r2", "n"));
      a.release("r1", "n");
      b.awaitEvents(Event.Granted.class, 1);
      b.release("r2", "n");
    }
  }

  private static void assertRefused(String uri, String... reasons) {
    assertThatThrownBy(() -> Peer.connect(uri, "a"))
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("failed the TLS handshake")
        .hasMessageContainingAll(reasons);
  }

  @ParameterizedTest
  @ValueSource(strings = {"auto", "resp2"})
  void trustedIssuerAndName_areAccepted(String protocol) throws Exception {
    TestCertificates certificates = startServer("IP:127.0.0.1", false);
    assertWorks(server.uri() + "?ca=" + certificates.caCertificate() + "&protocol=" + protocol);
  }

  @Test
  void unknownIssuer_isRefused_unlessVerificationIsOff() throws Exception {
    startServer("IP:127.0.0.1", false);
    assertRefused(server.uri(), "certification path", "?ca=FILE");
    assertRefused(server.uri() + "?verify=ca", "certification path");
    assertWorks(server.uri() + "?verify=none");
    Path other = folder.resolve("client.crt");
    assertRefused(server.uri() + "?ca=" + other, "an issuer in ca=" + other);
    assertWorks(server.uri() + "?verify=none&ca=" + other);
  }

  @Test
  void wrongHostName_isRefused_unlessOnlyTheIssuerIsVerified() throws Exception {
    TestCertificates certificates = startServer("DNS:other.example", false);
    assertRefused(
        server.uri() + "?ca=" + certificates.caCertificate(),
        "No subject alternative",
        "for another host");
    assertWorks(server.uri() + "?verify=ca&ca=" + certificates.caCertificate());
  }

  @Test
  void clientCertificate_isPresented_andRequired() throws Exception {
    TestCertificates certificates = startServer("IP:127.0.0.1", true);
    String uri = server.uri() + "?ca=" + certificates.caCertificate();
    assertWorks(
        uri + "&cert=" + certificates.clientCertificate() + "&key=" + certificates.clientKey());
    assertThatThrownBy(() -> Peer.connect(uri, "a"))
        .isInstanceOfAny(StoreRefusedException.class, StoreUnavailableException.class)
        .hasMessageContainingAll("127.0.0.1", "no client certificate is set");
    String wrongKey =
        uri + "&cert=" + certificates.clientCertificate() + "&key=" + certificates.serverKey();
    assertThatThrownBy(() -> Peer.connect(wrongKey, "a")).hasMessageContaining("does not belong");
  }

  @Test
  @Tag("slow")
  void pastedFiles_andOtherKeyFormats_work() throws Exception {
    TestCertificates files = startServer("IP:127.0.0.1", true);
    String uri =
        "%s?ca=%s&cert=%s&key=%s"
            .formatted(
                server.uri(), files.caCertificate(), files.clientCertificate(), files.clientKey());
    Files.writeString(
        files.caCertificate(),
        "\uFEFF" + Files.readString(files.caCertificate()).replace("\n", " \r\n"));
    for (String key :
        List.of(
            "genrsa -traditional",
            "ecparam -genkey -name secp384r1",
            "genpkey -algorithm ed25519")) {
      files.replaceClientKey(key);
      assertWorks(uri);
    }
  }

  @Test
  @Tag("slow")
  void halfWrittenFile_isNamed_untilItIsComplete() throws Exception {
    TestCertificates files = startServer("IP:127.0.0.1", true);
    String uri =
        "%s?ca=%s&cert=%s&key=%s"
            .formatted(
                server.uri(), files.caCertificate(), files.clientCertificate(), files.clientKey());
    String key = Files.readString(files.clientKey());
    try (LockClient client = LockClient.connect(uri);
        var admin = server.raw()) {
      Files.writeString(files.clientKey(), key.substring(0, 100));
      admin.command("CLIENT", "KILL", "USER", "default");
      await()
          .atMost(Duration.ofSeconds(30))
          .untilAsserted(() ->
              assertThatThrownBy(() -> client.lock("n").isLocked())
                  .isInstanceOf(StoreUnavailableException.class)
                  .hasMessageContaining("key=" + files.clientKey()));
      Files.writeString(files.clientKey(), key);
      client.lock("n").acquire(Duration.ofSeconds(30)).close();
    }
  }

  @Test
  @Tag("slow")
  void clientKey_isNotEncryptedForEachConnection() throws Exception {
    TestCertificates files = startServer("IP:127.0.0.1", true);
    // A PKCS12 key store encrypts each key that is added, which is slow. With an unknown algorithm,
    // any such encryption fails the test.
    String algorithm = "keystore.pkcs12.keyProtectionAlgorithm";
    System.setProperty(algorithm, "unknown");
    try {
      assertWorks(
          "%s?ca=%s&cert=%s&key=%s"
              .formatted(
                  server.uri(),
                  files.caCertificate(),
                  files.clientCertificate(),
                  files.clientKey()));
    } finally {
      System.clearProperty(algorithm);
    }
  }

  @Test
  void inMemoryCertificates_areUsed() throws Exception {
    TestCertificates certificates = startServer("IP:127.0.0.1", true);
    try (LockClient client =
            LockClient.builder(server.uri())
                .tls(certificates.clientKeyManagers(), certificates.trustManagers())
                .connect();
        Lease lease = client.lock("n").acquire(Duration.ofSeconds(10))) {
      assertThat(lease.isHeld()).isTrue();
    }
    assertThatThrownBy(() -> LockClient.builder("redis://127.0.0.1:1").tls(null, null).connect())
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("rediss");
  }

  @Test
  void plaintextConnectionToATlsPort_failsInsteadOfHanging() throws Exception {
    startServer("IP:127.0.0.1", false);
    assertThatThrownBy(
            () -> Peer.connect("redis://127.0.0.1:" + server.port() + "?connectTimeout=2s", "a"))
        .isInstanceOf(StoreUnavailableException.class);
  }

  @Test
  @Tag("slow")
  void tlsConnectionToAPlaintextPort_isRefused() {
    try (RedisServer plaintextServer = RedisServer.start()) {
      assertThatThrownBy(() -> Peer.connect("rediss://127.0.0.1:" + plaintextServer.port(), "a"))
          .isInstanceOfAny(StoreRefusedException.class, StoreUnavailableException.class);
    }
  }

  @Test
  @Tag("slow")
  void blackHole_isDetected_andTheClientReconnects() throws Exception {
    TestCertificates certificates = startServer("IP:127.0.0.1", false);
    try (TcpProxy proxy = TcpProxy.ofBytes(server.host(), server.port());
        Peer peer =
            Peer.connect(
                "rediss://127.0.0.1:%d?timeout=3s&ca=%s"
                    .formatted(proxy.port(), certificates.caCertificate()),
                "a")) {
      peer.request(waitingRequest("r1", "n"));
      proxy.blackHole();
      assertThatThrownBy(() -> Peer.get(peer.session().renew()))
          .isInstanceOf(StoreUnavailableException.class);
      proxy.restore();
      peer.awaitEvents(Event.Attached.class, 1);
      assertThat(peer.request(waitingRequest("r1", "n"))).isInstanceOf(Granted.class);
    }
  }
}
