package dev.holdfast.redis;

import static dev.holdfast.redis.TestClients.WAIT_TIMEOUT;
import static dev.holdfast.redis.TestClients.assertCanLock;
import static dev.holdfast.redis.TestClients.lenientBuilder;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import dev.holdfast.testing.server.TestCertificates;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A host name with several addresses. The client runs in a child JVM with its own hosts file. */
@Tag("slow")
class HostAddressesTest {

  private static final String FIRST_ADDRESS = "127.0.0.2";

  private static LineProcess child;

  /** Acquires a lock at each URI from standard input, and prints the outcome. */
  public static final class Main {

    private Main() {}

    public static void main(String[] arguments) throws Exception {
      BufferedReader in =
          new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
      for (String uri = in.readLine(); uri != null; uri = in.readLine()) {
        try (LockClient client = lenientBuilder(uri).connect()) {
          assertCanLock(client);
          System.out.println(uri + " locked");
        } catch (HoldfastException failure) {
          System.out.println(uri + " " + failure.getMessage());
        }
      }
    }
  }

  @BeforeAll
  static void start(@TempDir Path folder) throws IOException {
    Path hosts =
        Files.write(
            folder.resolve("hosts"),
            List.of(FIRST_ADDRESS + " cache.test", "127.0.0.1 cache.test"));
    child = ChildJvm.of(Main.class).options("-Djdk.net.hosts.file=" + hosts).start();
  }

  @AfterAll
  static void stop() {
    child.close();
  }

  private static String tryLockInChildJvm(String uri) {
    child.send(uri);
    return child.await(uri + " ", WAIT_TIMEOUT.multipliedBy(3)).substring(uri.length() + 1);
  }

  private static ServerSocket listenSilentlyOnFirstAddress(RedisServer server) throws IOException {
    return new ServerSocket(server.port(), 50, InetAddress.getAllByName(FIRST_ADDRESS)[0]);
  }

  @ParameterizedTest
  @ValueSource(strings = {"redis", "redis-plain", "redlock"})
  void refusingAddress_isSkipped(String scheme) {
    try (RedisServer server = RedisServer.start()) {
      assertThat(tryLockInChildJvm(scheme + "://cache.test:" + server.port())).isEqualTo("locked");
    }
  }

  @Test
  void unresponsiveAddress_isSkipped_andTlsVerifiesTheName(@TempDir Path folder)
      throws IOException {
    TestCertificates files = TestCertificates.create(folder, "DNS:cache.test");
    try (RedisServer server =
            RedisServer.builder()
                .version(RedisVersion.DISTRIBUTION.assumeAvailable())
                .tls(files)
                .start();
        ServerSocket unresponsive = listenSilentlyOnFirstAddress(server)) {
      assertThat(
              tryLockInChildJvm(
                  "rediss://cache.test:%d?protocol=resp2&ca=%s"
                      .formatted(server.port(), files.caCertificate())))
          .isEqualTo("locked");
    }
  }

  @Test
  void unresponsiveAddress_ofAClusterSeed_isSkipped() throws IOException {
    try (RedisCluster cluster = RedisCluster.builder().replicas(0).start();
        ServerSocket unresponsive = listenSilentlyOnFirstAddress(cluster.servers().get(0))) {
      assertThat(tryLockInChildJvm("redis-cluster://cache.test:" + unresponsive.getLocalPort()))
          .isEqualTo("locked");
    }
  }

  @Test
  void unresponsiveAddress_ofASentinel_isSkipped() throws IOException {
    try (RedisSentinel group = RedisSentinel.builder().start();
        ServerSocket unresponsive = listenSilentlyOnFirstAddress(group.sentinels().get(0))) {
      assertThat(
              tryLockInChildJvm(
                  "redis-sentinel://cache.test:"
                      + unresponsive.getLocalPort()
                      + "/"
                      + RedisSentinel.MASTER))
          .isEqualTo("locked");
    }
  }

  @Test
  void serverRefusal_isReportedInsteadOfTheUnreachableAddress() {
    try (RedisServer server = RedisServer.builder().password("secret").start()) {
      assertThat(tryLockInChildJvm("redis://:wrong@cache.test:" + server.port()))
          .contains("WRONGPASS");
    }
  }

  @Test
  void unknownName_isReported() {
    assertThat(tryLockInChildJvm("redis://other.test")).contains("host name unknown");
  }
}
