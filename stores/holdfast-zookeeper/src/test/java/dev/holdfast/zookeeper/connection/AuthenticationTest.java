package dev.holdfast.zookeeper.connection;

import static dev.holdfast.zookeeper.connection.ConnectionTestSupport.WAIT;
import static dev.holdfast.zookeeper.connection.ConnectionTestSupport.assertCanAcquire;
import static dev.holdfast.zookeeper.connection.ConnectionTestSupport.assertFails;
import static dev.holdfast.zookeeper.connection.ConnectionTestSupport.createChroot;
import static dev.holdfast.zookeeper.connection.ConnectionTestSupport.withLongTimeouts;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Credentials;
import dev.holdfast.CredentialsSupplier;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.Ports;
import dev.holdfast.testing.server.TestCertificates;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.URIParameter;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import javax.security.auth.login.Configuration;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZKUtil;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Digest, SASL, ACLs and mutual TLS, on one server with a plaintext port and a TLS port. */
@Tag("slow")
class AuthenticationTest {

  private static final int TLS_PORT = Ports.free();

  @TempDir static Path folder;
  private static TestCertificates certificates;
  private static ZooKeeperNode server;

  @BeforeAll
  static void start() throws Exception {
    certificates = TestCertificates.create(folder, "IP:127.0.0.1");
    Path keys =
        Files.writeString(
            folder.resolve("keys.pem"),
            Files.readString(certificates.serverKey())
                + Files.readString(certificates.serverCertificate()));
    Path jaas =
        Files.writeString(
            folder.resolve("jaas.conf"),
            """
            Server { %1$s user_alice="s3cret-a" user_bob="s3cret-b"; };
            Alice { %1$s username="alice" password="s3cret-a"; };
            Bob { %1$s username="bob" password="s3cret-b"; };
            Wrong { %1$s username="alice" password="s3cret-x"; };
            """
                .formatted("org.apache.zookeeper.server.auth.DigestLoginModule required"));
    Configuration.setConfiguration(
        Configuration.getInstance("JavaLoginConfig", new URIParameter(jaas.toUri())));
    server =
        ZooKeeperNode.start(
            "-Djava.security.auth.login.config=" + jaas,
            "fips-mode=false",
            "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
            "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
            "secureClientPortAddress=127.0.0.1",
            "secureClientPort=" + TLS_PORT,
            "ssl.keyStore.location=" + keys,
            "ssl.trustStore.location=" + certificates.caCertificate(),
            "ssl.trustStore.type=PEM",
            "-Dznode.container.checkIntervalMs=3600000");
    await()
        .atMost(WAIT)
        .ignoreExceptions()
        .untilAsserted(() -> new Socket(InetAddress.getLoopbackAddress(), TLS_PORT).close());
  }

  @AfterAll
  static void stop() {
    Configuration.setConfiguration(null);
    server.close();
  }

  private static ACL digest(String login) throws Exception {
    return new ACL(
        ZooDefs.Perms.ALL, new Id("digest", DigestAuthenticationProvider.generateDigest(login)));
  }

  private static String uriWithLogin(String login, String rest) {
    return "zookeeper://" + login + "@" + server.hostAndPort() + rest;
  }

  private static ZooKeeper admin(String login) throws IOException {
    ZooKeeper client = server.client();
    client.addAuthInfo("digest", login.getBytes(StandardCharsets.UTF_8));
    return client;
  }

  private static String tlsUri(String host, String chroot) {
    return "zookeepers://%s:%d%s?ca=%s&cert=%s&key=%s"
        .formatted(
            host,
            TLS_PORT,
            chroot,
            certificates.caCertificate(),
            certificates.clientCertificate(),
            certificates.clientKey());
  }

  @Test
  void digest_everyNodeInheritsTheAcl_soUsersShareLocks() throws Exception {
    ACL[] acl = {digest("a:s3cret"), digest("b:s3cret")};
    createChroot(server, "/digest", acl);

    try (LockClient a = withLongTimeouts(uriWithLogin("a:s3cret", "/digest")).connect();
        LockClient b = withLongTimeouts(uriWithLogin("b:s3cret", "/digest")).connect();
        ZooKeeper admin = admin("a:s3cret");
        Lease lease = a.lock("job").acquire(WAIT)) {
      a.semaphore("pool").trySetPermits(2);
      assertThat(ZKUtil.listSubTreeBFS(admin, "/digest"))
          .hasSizeGreaterThan(3)
          .allSatisfy(path -> assertThat(admin.getACL(path, null)).containsExactly(acl));
      assertThat(b.lock("job").tryLock()).isFalse();
    }
    try (ZooKeeper admin = admin("a:s3cret")) {
      List<String> before = ZKUtil.listSubTreeBFS(admin, "/digest");
      assertFails(uriWithLogin("a:s3cret-x", "/digest"), "no permission", "/digest", "credentials");
      assertFails(server.uri() + "/digest", "no permission", "user:password@");
      assertThat(ZKUtil.listSubTreeBFS(admin, "/digest")).hasSameElementsAs(before);
    }
  }

  @Test
  void creatorAcl_excludesOtherUsers() throws Exception {
    assertCanAcquire(withLongTimeouts(uriWithLogin("a:s3cret", "?prefix=own&acl=creator")));

    assertThatThrownBy(
            () -> assertCanAcquire(withLongTimeouts(uriWithLogin("b:s3cret", "?prefix=own"))))
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("no permission");
  }

  @Test
  void aclWithHiddenPasswordHashes_isNotInherited() throws Exception {
    createChroot(
        server,
        "/masked",
        new ACL(ZooDefs.Perms.ALL & ~ZooDefs.Perms.ADMIN, digest("a:s3cret").getId()));

    assertFails(uriWithLogin("a:s3cret", "/masked"), "copy the chroot's ACL");
    assertCanAcquire(withLongTimeouts(uriWithLogin("a:s3cret", "/masked?acl=creator")));
  }

  @Test
  void rotatedPassword_keepsTheLease() throws Exception {
    createChroot(server, "/rotate", digest("app:old"), digest("app:new"));
    AtomicReference<String> password = new AtomicReference<>("old");
    AtomicInteger fetches = new AtomicInteger();
    CredentialsSupplier supplier =
        () -> {
          fetches.incrementAndGet();
          return Credentials.ofPassword(password.get());
        };
    try (LockClient client =
            withLongTimeouts(uriWithLogin("app", "/rotate?ttl=4s"))
                .credentials(supplier)
                .connect();
        ZooKeeper admin = admin("app:new");
        Lease lease = client.lock("job").acquire(WAIT)) {
      password.set("new");
      int before = fetches.get();
      await().atMost(WAIT).until(() -> fetches.get() >= before + 3);

      for (String path : ZKUtil.listSubTreeBFS(admin, "/rotate")) {
        admin.setACL(path, Arrays.asList(digest("app:new")), -1);
      }

      client.lock("other").acquire(WAIT).close();
      assertThat(lease.isHeld()).isTrue();
    }
  }

  @Test
  void sasl_eachClientUsesItsOwnJaasSection_evenAfterAReconnect() throws Exception {
    createChroot(server, "/sasl", new ACL(ZooDefs.Perms.ALL, new Id("sasl", "alice")));

    try (TcpProxy proxy = TcpProxy.ofBytes("127.0.0.1", server.port());
        LockClient alice =
            withLongTimeouts("zookeeper://127.0.0.1:" + proxy.port() + "/sasl?sasl=Alice&ttl=1m")
                .connect();
        Lease lease = alice.lock("job").acquire(WAIT)) {
      assertFails(server.uri() + "/sasl?sasl=Bob", "no permission", "'Bob'");
      assertFails(server.uri() + "/sasl?sasl=Wrong", "authentication", "'Wrong'");
      assertFails(server.uri() + "/sasl?sasl=Absent", "'Absent' is missing");
      assertFails(server.uri() + "/sasl", "no permission");
      proxy.cut();
      alice.lock("other").acquire(WAIT).close();
      assertThat(lease.isHeld()).isTrue();
    }
    assertCanAcquire(withLongTimeouts(tlsUri("127.0.0.1", "/sasl") + "&sasl=Alice"));
  }

  @Test
  void serverThatRequiresSasl_isExplained() {
    try (ZooKeeperNode strict =
        ZooKeeperNode.start(
            "sessionRequireClientSASLAuth=true",
            "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider")) {
      assertFails(strict.uri(), "authentication", "sasl=");
    }
  }

  @Test
  void mutualTls_identifiesTheClient_fromFilesOrManagers() throws Exception {
    createChroot(
        server, "/x509", new ACL(ZooDefs.Perms.ALL, new Id("x509", "CN=holdfast-test-client")));

    assertCanAcquire(withLongTimeouts(tlsUri("127.0.0.1", "/x509")));
    assertCanAcquire(
        withLongTimeouts("zookeepers://127.0.0.1:" + TLS_PORT + "/x509")
            .tls(certificates.clientKeyManagers(), certificates.trustManagers()));
  }

  @Test
  void tlsMistakes_areExplained() {
    String uri = "zookeepers://127.0.0.1:" + TLS_PORT;

    assertFails(uri, "failed the TLS handshake", "ca=");
    assertFails(uri + "?ca=" + certificates.caCertificate(), "client certificate");
    assertFails(tlsUri("localhost", ""), "failed the TLS handshake", "localhost");
    assertFails("zookeeper://127.0.0.1:" + TLS_PORT, "zookeepers://");
  }

  /** Reconnects bypass {@link ServerProbe}, so the Apache client must verify the host name too. */
  @Test
  void apacheClient_verifiesTheHostNameItself() throws Exception {
    ZooKeeperOptions options =
        ZooKeeperOptions.of(StoreAddress.parse(tlsUri("localhost", "") + "&timeout=30s"), false);
    ClientConfig config = new ClientConfig(options, new Tls(options, Optional.empty()));

    try (ZooKeeper client = new ZooKeeper(options.hosts(), 30_000, event -> {}, config)) {
      assertThatThrownBy(() -> client.exists("/", false))
          .isInstanceOf(KeeperException.ConnectionLossException.class);
    }
  }
}
