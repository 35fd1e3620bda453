package dev.holdfast.cli.process;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.Prerequisites;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A password file with spaces around its password is named when a store refuses the login. */
@Tag("slow")
class SpacedPasswordTest {

  private static final String HINT = "the password file 'spaced' has leading or trailing spaces";

  @TempDir Path folder;

  @BeforeEach
  void writeFiles() throws IOException {
    Files.writeString(folder.resolve("spaced"), "s3cret \r\n");
    Files.writeString(folder.resolve("wrong"), "s3cret-2\r\n\n");
  }

  @AfterEach
  void tearDown() {
    CliProcess.killAllIn(folder);
  }

  private CliProcess.Result run(String url, String file, String line, int exitCode)
      throws IOException {
    CliProcess.Result result =
        CliProcess.command(folder, line.split(" ", -1))
            .environment("HOLDFAST_URL", url)
            .environment("HOLDFAST_PASSWORD_FILE", file)
            .run()
            .expect(exitCode);
    assertThat(result.out() + result.err()).doesNotContain("s3cret");
    return result;
  }

  private void assertNamedByRunAndDoctor(String url) throws IOException {
    assertThat(run(url, "spaced", "run job --quiet -- true", 69).err()).contains(HINT);
    assertThat(run(url, "spaced", "doctor --json", 69).out()).contains(HINT);
  }

  private void assertNotNamed(String url, String file, String line, int exitCode)
      throws IOException {
    CliProcess.Result result = run(url, file, line, exitCode);
    assertThat(result.out() + result.err()).doesNotContain("trailing spaces");
  }

  private static String address(RedisServer server) {
    return "redis://127.0.0.1:" + server.port();
  }

  @Test
  void redis_namesTheFile_onlyIfItRefusesAPasswordWithSpaces() throws IOException {
    String url;
    try (RedisServer server = RedisServer.builder().password("s3cret").start()) {
      url = address(server);
      assertNamedByRunAndDoctor(url);
      assertThat(run(url, "spaced", "ls", 69).err()).contains(HINT);
      assertNotNamed(url, "wrong", "ls", 69);

      try (var admin = server.raw()) {
        admin.command("CONFIG", "SET", "requirepass", "s3cret ");
      }
      assertNotNamed(url, "spaced", "run job -- true", 0);
    }
    assertNotNamed(url, "spaced", "run job -- true", 69);
  }

  @Test
  @Tag("full")
  void refusalByAnotherStore_doesNotNameTheFile() throws IOException {
    try (RedisServer server = RedisServer.start();
        RedisServer other = RedisServer.builder().password("s3cret").start()) {
      try (var admin = server.raw()) {
        admin.command("CONFIG", "SET", "requirepass", "s3cret ");
      }
      String refused = "redis://:wrong@127.0.0.1:" + other.port();
      for (String line :
          List.of("ls --previous-url ", "doctor --previous-url ", "tokens raise --above ")) {
        assertNotNamed(address(server), "spaced", line + refused, 69);
      }
    }
  }

  @Test
  @Tag("full")
  void sentinel_namesTheFile_unlessTheSentinelsRefuse() throws IOException {
    try (RedisSentinel set =
        RedisSentinel.builder()
            .servers(it -> it.password("s3cret"))
            .sentinelPassword("other")
            .start()) {
      String url = "redis-sentinel://" + hosts(set.sentinels()) + "/main?sentinelPassword=";
      assertNamedByRunAndDoctor(url + "other");
      assertNotNamed(url + "wrong", "spaced", "doctor", 69);
    }
  }

  @Test
  @Tag("full")
  void redlock_namesTheFile() throws IOException {
    List<RedisServer> nodes =
        Stream.generate(() -> RedisServer.builder().password("s3cret").start()).limit(3).toList();
    try {
      assertNamedByRunAndDoctor("redlock://" + hosts(nodes) + "?longestTtl=0s");
    } finally {
      nodes.forEach(RedisServer::close);
    }
  }

  private static String hosts(List<RedisServer> servers) {
    return servers.stream().map(server -> "127.0.0.1:" + server.port()).collect(joining(","));
  }

  @Test
  void etcd_namesTheFile() throws IOException {
    try (EtcdServer server = EtcdServer.start()) {
      server.raw().enableAuth("s3cret");
      assertNamedByRunAndDoctor("etcd://root@" + server.hostAndPort());
    }
  }

  @Test
  @Tag("full")
  void zooKeeper_namesTheFile() throws Exception {
    try (ZooKeeperNode server = ZooKeeperNode.start()) {
      ZooKeeper admin = server.client();
      try {
        admin.addAuthInfo("digest", "app:s3cret".getBytes(StandardCharsets.UTF_8));
        admin.create("/app", new byte[0], ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
      } finally {
        admin.close();
      }
      String url = "zookeeper://app@" + server.hostAndPort() + "/app";
      assertNamedByRunAndDoctor(url);
      assertThat(run(url, "spaced", "ls", 69).err()).contains(HINT);
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("full")
  void database_namesTheFile(DatabaseProgram program) throws IOException {
    Prerequisites.assume(program.isAvailable(), program + " is not installed");
    try (DatabaseServer server = DatabaseServer.startWithLogins(program)) {
      assertNamedByRunAndDoctor(server.jdbcUrl().replaceFirst("\\?.*", "?user=app"));
    }
  }
}
