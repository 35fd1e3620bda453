package dev.holdfast.demo.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RedisServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the pause demo with and without the database's fencing token check (the guard), the queue
 * demo, and Ctrl-C.
 */
@Tag("slow")
class PauseAndQueueTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @TempDir Path folder;

  /**
   * The unguarded run proves that the exit code detects a lost update. It uses an external server,
   * whose password must not be printed.
   */
  @Test
  void pause_guardRejectsTheStaleWrite_andWithoutItTheDemoFails() throws Exception {
    try (RedisServer redis = RedisServer.builder().password("secret").start();
        DemoProcess guarded = DemoProcess.start(folder, "pause", "--out", "pictures");
        DemoProcess unguarded =
            DemoProcess.start(folder, "pause", "--no-guard", "--url", redis.uri())) {
      assertThat(guarded.awaitExit()).as(guarded.output() + guarded.errors()).isZero();
      assertThat(unguarded.awaitExit()).as(unguarded.output() + unguarded.errors()).isEqualTo(80);

      assertThat(guarded.output()).contains("LOST", "is refused by the database", "1 stale write");
      assertThat(guarded.errors()).isEmpty();
      Pictures.assertValid(folder.resolve("pictures/pause.svg"), "pause");
      assertThat(unguarded.output())
          .contains("FAILED with Holdfast")
          .doesNotContain("secret", "none lost");
    }
  }

  @Test
  @Tag("full")
  @Timeout(600)
  void all_endsWithASummary() throws Exception {
    try (DemoProcess demo = DemoProcess.start(folder, "all", "--out", "pictures")) {
      await()
          .atMost(Duration.ofMinutes(8))
          .until(() -> demo.output().contains("\nSummary\n") || !demo.errors().isEmpty());

      assertThat(demo.awaitExit()).as(demo.output() + demo.errors()).isZero();
      assertThat(demo.output().substring(demo.output().indexOf("\nSummary\n")))
          .contains("crash: passed", "queue: passed", "of them LOST", "none lost")
          .endsWith("5 of 5 demos passed. The pictures: pictures");
    }
  }

  @Test
  @Tag("full")
  void pause_keepsHoldfastsLockInASqlDatabase() throws Exception {
    try (DatabaseServer server = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
        DemoProcess demo =
            DemoProcess.start(
                folder,
                "pause",
                "--url",
                server.jdbcUrl() + "&password=secret&createTables=true&connectTimeout=30s");
        Connection connection = DriverManager.getConnection(server.jdbcUrl());
        Statement statement = connection.createStatement()) {
      assertThat(demo.awaitExit()).as(demo.output() + demo.errors()).isZero();

      assertThat(demo.output())
          .contains("on a temporary Redis", "LOST", "none lost; 1 stale write refused")
          .doesNotContain("secret");
      assertThat(demo.errors()).isEmpty();
      ResultSet locks =
          statement.executeQuery(
              "SELECT encode(name, 'escape') FROM holdfast_resource WHERE fence > 0");
      assertThat(locks.next()).isTrue();
      assertThat(locks.getString(1)).contains("holdfast-demo:");
    }
  }

  @Test
  @Tag("full")
  void queue_sendsFewerCommandsWithHoldfast() throws Exception {
    try (DemoProcess demo = DemoProcess.start(folder, "queue", "--out", "pictures")) {
      assertThat(demo.awaitExit()).as(demo.output() + demo.errors()).isZero();

      assertThat(demo.output().lines().filter(line -> line.contains("20 acquired"))).hasSize(2);
      assertThat(demo.errors()).isEmpty();
      Pictures.assertValid(folder.resolve("pictures/queue.svg"), "queue");
    }
  }

  @Test
  void ctrlC_killsAllChildProcesses() throws Exception {
    try (DemoProcess demo = DemoProcess.start(folder, "overrun")) {
      demo.process().await(line -> line.contains("reads 0"), TIMEOUT);
      List<ProcessHandle> children = demo.children();
      assertThat(children).hasSizeGreaterThanOrEqualTo(4);

      demo.pressCtrlC();

      assertThat(demo.awaitExit()).isEqualTo(130);
      await().atMost(TIMEOUT).until(() -> children.stream().noneMatch(ProcessHandle::isAlive));
      assertThat(demo.errors()).isEmpty();
      assertThat(demo.leftoverFiles()).allMatch(name -> name.startsWith("holdfast-pictures-"));
    }
  }
}
