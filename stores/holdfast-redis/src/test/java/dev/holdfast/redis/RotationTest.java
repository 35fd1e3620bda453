package dev.holdfast.redis;

import static dev.holdfast.redis.TestClients.WAIT_TIMEOUT;
import static dev.holdfast.redis.TestClients.assertCanLock;
import static dev.holdfast.redis.TestClients.command;
import static dev.holdfast.redis.TestClients.hostAndPort;
import static dev.holdfast.redis.TestClients.lenientBuilder;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Credentials;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import dev.holdfast.testing.server.TestCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Passwords and certificates change while a client holds a lock. */
class RotationTest {

  private static final String ACL_RULES = "on >first-secret ~* &* +@all";

  private final AtomicReference<String> password = new AtomicReference<>("first-secret");

  private static RedisServer server() {
    return RedisServer.builder().user("app", ACL_RULES).password("of-default").start();
  }

  private void assertSurvivesRotation(String uri, List<RedisServer> servers) throws Exception {
    try (LockClient client =
            lenientBuilder(uri)
                .credentials(() -> Credentials.ofPassword(password.get()))
                .connect();
        Lease lease = client.lock("n").acquire(WAIT_TIMEOUT)) {
      servers.forEach(server -> command(server, "ACL", "SETUSER", "app", ">second-secret"));
      password.set("second-secret");
      for (RedisServer server : servers) {
        command(server, "ACL", "SETUSER", "app", "<first-secret");
        command(server, "CLIENT", "KILL", "USER", "app");
      }
      assertCanLock(client);
      assertThat(lease.isHeld()).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "redis://app@%s",
        "redis://app:outdated@%s?protocol=resp2",
        "redis-plain://app@%s",
        "redlock://app@%s"
      })
  void password_isFetchedForEachConnection(String uri) throws Exception {
    try (RedisServer server = server()) {
      assertSurvivesRotation(uri.formatted(hostAndPort(server)), List.of(server));
    }
  }

  @Test
  @Tag("slow")
  void cluster_usesTheSupplierForDiscoveryToo() throws Exception {
    try (RedisCluster cluster =
        RedisCluster.builder()
            .replicas(0)
            .servers(server -> server.user("app", ACL_RULES).password("of-default"))
            .start()) {
      assertSurvivesRotation(cluster.uri().replace(":of-default@", "app@"), cluster.servers());
    }
  }

  @Test
  @Tag("slow")
  void sentinels_keepTheirOwnPassword_andReplicaConfirmationUsesTheSupplier() throws Exception {
    try (RedisSentinel group =
        RedisSentinel.builder()
            .servers(server -> server.user("app", ACL_RULES).password("of-default"))
            .sentinelPassword("of-sentinels")
            .downAfter(Duration.ofMinutes(10))
            .start()) {
      assertSurvivesRotation(
          group.uri().replace(":of-default@", "app@")
              + "?sentinelPassword=of-sentinels&minReplicas=1&minReplicasTimeout=10s",
          group.servers());
    }
  }

  @Test
  void failingSupplier_isRetried_andItsUserOverridesTheAddress() throws Exception {
    AtomicInteger calls = new AtomicInteger();
    try (RedisServer server = server();
        LockClient client =
            lenientBuilder("redis://other@" + hostAndPort(server))
                .credentials(() -> {
                  if (calls.incrementAndGet() == 2) {
                    throw new IOException("the token service is down");
                  }
                  return new Credentials("app", password.get());
                })
                .connect()) {
      command(server, "CLIENT", "KILL", "USER", "app");
      assertCanLock(client);
      assertThat(calls).hasValue(3);
    }
  }

  @Test
  void addressWithAnEmptyPassword_needsNoSupplier() throws Exception {
    try (RedisServer server = RedisServer.builder().user("app", "on nopass ~* &* +@all").start();
        LockClient client = lenientBuilder("redis://app:@" + hostAndPort(server)).connect()) {
      assertCanLock(client);
    }
  }

  @Test
  void wrongSuppliedPassword_namesTheSupplier_andNotTheSecret() {
    try (RedisServer server = server()) {
      assertThatThrownBy(() ->
              lenientBuilder(server.uri())
                  .credentials(() -> Credentials.ofPassword("wrong-secret"))
                  .connect())
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("credentials supplier")
          .hasMessageNotContaining("wrong-secret");
    }
  }

  @Test
  void refusalAfterAnOutage_isLogged() {
    try (RedisServer server = server();
        TcpProxy proxy = TcpProxy.to(server.host(), server.port());
        LogCapture log = LogCapture.warningsOf("dev.holdfast.redis.connection.ShardReconnector");
        LockClient client =
            lenientBuilder("redis://app:first-secret@127.0.0.1:" + proxy.port()).connect()) {
      proxy.refuse();
      command(server, "ACL", "DELUSER", "app");
      await()
          .atMost(WAIT_TIMEOUT)
          .until(() -> log.messages().toString().contains(proxy.port() + " can't be reached"));
      proxy.restore();
      await()
          .atMost(WAIT_TIMEOUT)
          .until(() -> log.messages().toString().contains(proxy.port() + " refused: WRONGPASS"));
    }
  }

  @Test
  @Tag("slow")
  void certificateFiles_areReadForEachConnection(@TempDir Path folder, @TempDir Path renewedFolder)
      throws Exception {
    TestCertificates files = TestCertificates.create(folder);
    TestCertificates.create(renewedFolder);
    String options =
        "?ca=%s&cert=%s&key=%s"
            .formatted(files.caCertificate(), files.clientCertificate(), files.clientKey());
    try (RedisServer server =
            RedisServer.builder()
                .version(RedisVersion.DISTRIBUTION.assumeAvailable())
                .tlsWithClientCertificates(files)
                .start();
        LockClient client = lenientBuilder(server.uri() + options + "&longestTtl=0s").connect();
        LockClient plainFormatClient =
            lenientBuilder("rediss-plain://" + hostAndPort(server) + options).connect();
        Lease lease = client.lock("n").acquire(WAIT_TIMEOUT)) {
      server.shutDown();
      try (Stream<Path> renewed = Files.list(renewedFolder)) {
        for (Path file : renewed.toList()) {
          Files.copy(file, folder.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
        }
      }
      server.restartWithData();
      assertCanLock(client);
      assertCanLock(plainFormatClient);
      assertThat(lease.isHeld()).isTrue();
    }
  }
}
