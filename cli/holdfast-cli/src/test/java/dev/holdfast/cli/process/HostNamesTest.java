package dev.holdfast.cli.process;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.Prerequisites;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.Ports;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import dev.holdfast.testing.server.TestCertificates;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Every store, with the CLI's drivers, under unusual names that a child JVM maps to loopback. */
@Tag("slow")
class HostNamesTest {

  private static final Duration WAIT = Duration.ofSeconds(100);

  /** The names that the certificate covers. */
  private static final List<String> NAMES =
      List.of(
          "db.test",
          "DB.Test",
          "db.test.",
          "db.1a",
          "3f2a9c1b",
          "db-",
          "bücher.test",
          "shop_db_1",
          "Shop_DB_1.",
          "a_b.wild.test");

  private static final List<String> OTHER_NAMES =
      List.of("shop_db_2", "a.b_c.wild.test", "a_b.test");

  @TempDir static Path folder;
  private static TestCertificates certificates;

  @BeforeAll
  static void createFiles() throws IOException {
    certificates =
        TestCertificates.create(
            folder,
            "DNS:localhost,IP:127.0.0.1,DNS:db.test,DNS:db.1a,DNS:3f2a9c1b,DNS:db-,"
                + "DNS:xn--bcher-kva.test,DNS:shop_db_1,DNS:*.wild.test,DNS:*.test");
    Files.writeString(
        folder.resolve("hosts"),
        Stream.of(NAMES, OTHER_NAMES)
            .flatMap(List::stream)
            .map(name -> "127.0.0.1 " + name + "\n")
            .collect(joining()));
  }

  @Test
  void redis() {
    try (RedisServer plain = RedisServer.start();
        RedisServer tls = RedisServer.builder().tls(certificates).start()) {
      assertAllConnect("redis://HOST:" + plain.port());
      assertVerified("rediss://HOST:" + tls.port());
    }
  }

  @Test
  @Tag("full")
  void redisCluster_announcesANameWithUnderscores() {
    try (RedisServer node =
            RedisServer.builder()
                .version(RedisVersion.DISTRIBUTION)
                .tls(certificates)
                .config("cluster-enabled yes")
                .config("cluster-port " + Ports.free())
                .config("tls-cluster yes")
                .config("cluster-announce-ip shop_db_1")
                .start();
        var raw = node.raw()) {
      raw.command("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
      Awaitility.await()
          .atMost(WAIT)
          .until(() -> String.valueOf(raw.command("CLUSTER", "INFO")).contains("cluster_state:ok"));
      assertThat(String.valueOf(raw.command("CLUSTER", "SLOTS"))).contains("shop_db_1");
      assertAllConnect(
          "rediss-cluster://HOST:" + node.port() + "?ca=" + certificates.caCertificate());
    }
  }

  @Test
  @Tag("full")
  void etcd() {
    try (EtcdServer plain = EtcdServer.start();
        EtcdServer tls = EtcdServer.start(certificates)) {
      assertAllConnect("etcd://HOST:" + plain.port());
      assertVerified("etcds://HOST:" + tls.port());
    }
  }

  @Test
  @Tag("full")
  void zooKeeper() throws IOException {
    int port = Ports.free();
    Path keys =
        Files.writeString(
            folder.resolve("keys.pem"),
            Files.readString(certificates.serverKey())
                + Files.readString(certificates.serverCertificate()));
    try (ZooKeeperNode server =
        ZooKeeperNode.start(
            "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
            "secureClientPortAddress=127.0.0.1",
            "secureClientPort=" + port,
            "ssl.keyStore.location=" + keys,
            "ssl.trustStore.location=" + certificates.caCertificate(),
            "ssl.trustStore.type=PEM")) {
      assertAllConnect("zookeeper://HOST:" + server.port());
      assertVerified("zookeepers://HOST:" + port);
    }
  }

  @ParameterizedTest
  @EnumSource
  @CiCases("POSTGRESQL")
  void database(DatabaseProgram program) throws IOException {
    Prerequisites.assume(program.isAvailable(), program + " is not installed");
    try (DatabaseServer server = DatabaseServer.startWithTls(program, certificates)) {
      String url =
          server.jdbcUrl().replace("127.0.0.1", "HOST").replaceAll("&(useSSL|sslMode)=\\w+", "");
      assertAllConnect(url + "&createTables=true&sslmode=prefer");
      assertAllConnect(url + "&sslmode=verify-ca&ca=" + certificates.caCertificate());
    }
  }

  private static void assertAllConnect(String url) {
    assertThat(connect(url, NAMES)).containsOnly("locked");
  }

  private static void assertVerified(String url) {
    String client =
        "?cert=" + certificates.clientCertificate() + "&key=" + certificates.clientKey();
    String trusting = url + client + "&ca=" + certificates.caCertificate();
    assertAllConnect(trusting);
    assertThat(connect(trusting, OTHER_NAMES)).allMatch(it -> it.contains("is for another host"));
    assertThat(connect(url + client, List.of("shop_db_1")))
        .allMatch(it -> it.contains("does not trust"));
  }

  private static List<String> connect(String url, List<String> names) {
    try {
      // Unlike arguments, a file does not depend on the locale.
      Path urls = Files.createTempFile(folder, "urls", "");
      Files.write(urls, names.stream().map(name -> url.replace("HOST", name)).toList());
      try (LineProcess child =
          ChildJvm.of(Main.class, urls.toString())
              .options("-Djdk.net.hosts.file=" + folder.resolve("hosts"))
              .start()) {
        return names.stream()
            .map(name -> child.await("result", WAIT).substring("result ".length()))
            .toList();
      }
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  /** Takes a lock at each address of a file, and prints the results. */
  public static final class Main {
    private Main() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
      for (String url : Files.readAllLines(Path.of(arguments[0]))) {
        try (LockClient client =
            LockClient.connect(
                url + (url.contains("?") ? "&" : "?") + "connectTimeout=30s&timeout=30s")) {
          client.lock("job").acquire().close();
          System.out.println("result locked");
        } catch (RuntimeException failure) {
          System.out.println("result " + failure);
        }
      }
    }
  }
}
