package dev.holdfast.redis;

import static dev.holdfast.redis.Clients.PATIENCE;
import static dev.holdfast.redis.Clients.assertLocks;
import static dev.holdfast.redis.Clients.at;
import static dev.holdfast.redis.Clients.command;
import static dev.holdfast.redis.Clients.patient;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Credentials;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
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

  private static final String RIGHTS = "on >first-secret ~* &* +@all";

  private final AtomicReference<String> password = new AtomicReference<>("first-secret");

  private static RedisServer server() {
    return RedisServer.builder().user("app", RIGHTS).password("of-default").start();
  }

  private void assertSurvivesRotation(String uri, List<RedisServer> servers) throws Exception {
    try (LockClient client =
            patient(uri).credentials(() -> Credentials.ofPassword(password.get())).connect();
        Lease lease = client.lock("n").acquire(PATIENCE)) {
      servers.forEach(server -> command(server, "ACL", "SETUSER", "app", ">second-secret"));
      password.set("second-secret");
      for (RedisServer server : servers) {
        command(server, "ACL", "SETUSER", "app", "<first-secret");
        command(server, "CLIENT", "KILL", "USER", "app");
      }
      assertLocks(client);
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
      assertSurvivesRotation(uri.formatted(at(server)), List.of(server));
    }
  }

  @Test
  @Tag("slow")
  void cluster_usesTheSupplierForDiscoveryToo() throws Exception {
    try (RedisCluster cluster =
        RedisCluster.builder()
            .replicas(0)
            .servers(server -> server.user("app", RIGHTS).password("of-default"))
            .start()) {
      assertSurvivesRotation(cluster.uri().replace(":of-default@", "app@"), cluster.servers());
    }
  }

  @Test
  @Tag("slow")
  void sentinels_keepTheirOwnPassword_andReplicaConfirmationUsesTheSupplier() throws Exception {
    try (RedisSentinel group =
        RedisSentinel.builder()
            .servers(server -> server.user("app", RIGHTS).password("of-default"))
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
            patient("redis://other@" + at(server))
                .credentials(
                    () -> {
                      if (calls.incrementAndGet() == 2) {
                        throw new IOException("the token service is down");
                      }
                      return new Credentials("app", password.get());
                    })
                .connect()) {
      command(server, "CLIENT", "KILL", "USER", "app");
      assertLocks(client);
      assertThat(calls).hasValue(3);
    }
  }

  @Test
  void addressWithAnEmptyPassword_needsNoSupplier() throws Exception {
    try (RedisServer server = RedisServer.builder().user("app", "on nopass ~* &* +@all").start();
        LockClient client = patient("redis://app:@" + at(server)).connect()) {
      assertLocks(client);
    }
  }

  @Test
  void wrongSuppliedPassword_namesTheSupplier_andNotTheSecret() {
    try (RedisServer server = server()) {
      assertThatThrownBy(
              () ->
                  patient(server.uri())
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
        Logged log = Logged.by("dev.holdfast.redis.connection.LinkKeeper");
        LockClient client =
            patient("redis://app:first-secret@127.0.0.1:" + proxy.port()).connect()) {
      proxy.refuse();
      command(server, "ACL", "DELUSER", "app");
      await()
          .atMost(PATIENCE)
          .until(() -> log.warnings().toString().contains(proxy.port() + " can't be reached"));
      proxy.restore();
      await()
          .atMost(PATIENCE)
          .until(() -> log.warnings().toString().contains(proxy.port() + " refused: WRONGPASS"));
    }
  }

  @Test
  @Tag("slow")
  void certificateFiles_areReadForEachConnection(@TempDir Path folder, @TempDir Path other)
      throws Exception {
    TestCertificates files = TestCertificates.create(folder);
    TestCertificates.create(other);
    String options =
        "?ca=%s&cert=%s&key=%s"
            .formatted(files.authority(), files.clientCertificate(), files.clientKey());
    try (RedisServer server =
            RedisServer.builder()
                .version(RedisVersion.DISTRIBUTION.assumeAvailable())
                .tlsWithClientCertificates(files)
                .start();
        LockClient client = patient(server.uri() + options).connect();
        LockClient plain = patient("rediss-plain://" + at(server) + options).connect();
        Lease lease = client.lock("n").acquire(PATIENCE)) {
      server.shutDown();
      try (Stream<Path> renewed = Files.list(other)) {
        for (Path file : renewed.toList()) {
          Files.copy(file, folder.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
        }
      }
      server.restartWithData();
      assertLocks(client);
      assertLocks(plain);
      assertThat(lease.isHeld()).isTrue();
    }
  }
}
