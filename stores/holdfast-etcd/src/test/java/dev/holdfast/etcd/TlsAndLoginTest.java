package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.TestCertificates;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class TlsAndLoginTest {

  private static final Duration WAIT = Duration.ofSeconds(5);

  @TempDir private Path folder;

  private static void assertLockingWorks(String uri) throws Exception {
    try (LockClient a = LockClient.connect(uri);
        LockClient b = LockClient.connect(uri);
        Lease lease = a.lock("n").acquire(WAIT)) {
      assertThat(lease.isHeld()).isTrue();
      assertThat(b.lock("n").tryLock()).isFalse();
      assertThat(b.lock("n").inspect().holders()).hasSize(1);
    }
  }

  @Test
  void mutualTls_worksWithFileAndInMemoryCertificates() throws Exception {
    TestCertificates certificates = TestCertificates.create(folder);
    try (EtcdServer server = EtcdServer.start(certificates)) {
      String clientCerts =
          "&cert=" + certificates.clientCertificate() + "&key=" + certificates.clientKey();
      assertLockingWorks(server.uri() + "?ca=" + certificates.caCertificate() + clientCerts);
      assertLockingWorks(
          "etcds://localhost:"
              + server.port()
              + "?ca="
              + certificates.caCertificate()
              + clientCerts);
      assertThatThrownBy(() -> LockClient.connect(server.uri()).close())
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("failed the TLS handshake");
      try (LockClient withInMemoryCertificates =
          LockClient.builder(server.uri())
              .tls(certificates.clientKeyManagers(), certificates.trustManagers())
              .connect()) {
        assertThat(withInMemoryCertificates.lock("n").tryLock()).isTrue();
      }
    }
  }

  @Test
  void certificatesRotate_refusalIsLogged_andTheLeaseSurvives(@TempDir Path clientCerts)
      throws Exception {
    Duration timeout = Duration.ofSeconds(30);
    TestCertificates certificates = TestCertificates.create(folder);
    Path ca = Files.copy(certificates.caCertificate(), clientCerts.resolve("ca"));
    Path cert = Files.copy(certificates.clientCertificate(), clientCerts.resolve("cert"));
    Path key = Files.copy(certificates.clientKey(), clientCerts.resolve("key"));
    String options = "?ttl=2m&connectTimeout=30s&ca=" + ca + "&cert=" + cert + "&key=" + key;
    try (EtcdServer server = EtcdServer.start(certificates);
        LogCapture warnings = LogCapture.warningsOf("dev.holdfast.etcd");
        LockClient client = LockClient.connect(server.uri() + options);
        Lease lease = client.lock("n").acquire(timeout)) {
      server.kill();
      Files.writeString(key, "half written");
      warnings.awaitMessageWith(":" + server.port(), "previous certificates");
      Files.copy(certificates.clientKey(), key, StandardCopyOption.REPLACE_EXISTING);

      TestCertificates renewed = TestCertificates.create(folder);
      Files.copy(renewed.caCertificate(), ca, StandardCopyOption.REPLACE_EXISTING);
      server.restart();
      warnings.awaitMessageWith(":" + server.port(), "TLS handshake");

      Files.copy(renewed.clientCertificate(), cert, StandardCopyOption.REPLACE_EXISTING);
      Files.copy(renewed.clientKey(), key, StandardCopyOption.REPLACE_EXISTING);
      await().atMost(timeout).ignoreExceptions().until(() -> client.lock("n").inspect().inUse());
      assertThat(lease.isHeld()).isTrue();
    }
  }

  @Test
  void passwordAuthentication_acceptsOnlyValidCredentials() throws Exception {
    try (EtcdServer server = EtcdServer.start()) {
      server.raw().enableAuth("s3cret");
      assertLockingWorks("etcd://root:s3cret@" + server.hostAndPort());
      assertThatThrownBy(
              () -> LockClient.connect("etcd://root:wrong@" + server.hostAndPort()).close())
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("check the user and password")
          .hasMessageNotContaining("wrong");
      // Depending on the etcd version, either connecting or the first acquisition is refused.
      assertThatThrownBy(() -> assertLockingWorks(server.uri()))
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("etcd://USER:PASSWORD@HOST");
    }
  }

  /**
   * etcd keeps its default ("simple") auth tokens only in memory, so a restart invalidates them.
   */
  @Test
  void tokenLostInARestart_clientLogsInAgain() throws Exception {
    try (EtcdServer server = EtcdServer.start()) {
      server.raw().enableAuth("s3cret");
      try (LockClient client = LockClient.connect("etcd://root:s3cret@" + server.hostAndPort());
          Lease lease = client.lock("n").acquire(WAIT)) {
        server.kill();
        server.restart();
        client.lock("other").acquire(Duration.ofSeconds(20)).close();
        assertThat(lease.isHeld()).isTrue();
      }
    }
  }

  @Test
  void permissionOnThePrefix_isSufficient_andRequired() throws Exception {
    try (EtcdServer server = EtcdServer.start()) {
      server.raw().addUser("locks", "pw", "hf/");
      server.raw().enableAuth("s3cret");
      String uri = "etcd://locks:pw@" + server.hostAndPort();
      assertLockingWorks(uri);
      assertThatThrownBy(() -> assertLockingWorks(uri + "?prefix=other"))
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("docs/stores/etcd.md");
    }
  }
}
