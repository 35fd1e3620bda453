package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.testing.process.ChildProcess;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.ZooKeeperEnsemble;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A store whose tokens have fallen is repaired by the command that the guard prints. */
@Tag("slow")
@Timeout(300) // Each repair starts the CLI in a new JVM.
class RestoredStoreTest {

  private static final Duration WAIT = Duration.ofSeconds(60);
  private static final List<String> NAMES = List.of("early", "late");

  /** The command must keep the prefix, and protect it from the shell. */
  private static final String OPTIONS = "?prefix=shop$1&connectTimeout=30s";

  @AutoClose
  private static final DatabaseServer DATABASE = DatabaseServer.start(DatabaseProgram.POSTGRESQL);

  @TempDir Path folder;

  @Test
  void restoredEtcdSnapshot() throws Exception {
    try (EtcdServer etcd = EtcdServer.start()) {
      Path snapshot = etcd.saveSnapshot();
      checkRepair("etcd_guard", etcd.uri() + OPTIONS, () -> etcd.restoreSnapshot(snapshot));

      // Now the clock is no upper bound.
      try (LockClient client = LockClient.connect(etcd.uri() + OPTIONS)) {
        client.raiseTokens(2 * client.highestToken());
      }
      checkRepair("raised_guard", etcd.uri() + OPTIONS, () -> etcd.restoreSnapshot(snapshot));
    }
  }

  @Test
  void rebuiltZooKeeperEnsemble() throws Exception {
    try (ZooKeeperEnsemble ensemble = ZooKeeperEnsemble.start()) {
      checkRepair("zookeeper_guard", ensemble.uri() + OPTIONS, ensemble::rebuild);

      runInShell(
          "holdfast doctor --url '%s' --guard '%s' --guard-table zookeeper_guard"
              .formatted(ensemble.uri() + OPTIONS, DATABASE.jdbcUrl()));
      assertThat(folder.resolve("output"))
          .content()
          .contains("after a restore, raise it above")
          .doesNotContain("INFO");
    }
  }

  private void checkRepair(String table, String url, Runnable loseData) throws Exception {
    JdbcGuard guard = JdbcGuard.inTable(table);
    try (Connection connection = DriverManager.getConnection(DATABASE.jdbcUrl())) {
      guard.createTable(connection);
      connection.setAutoCommit(false);
      long highest = 0;
      long unseen = 0;
      try (LockClient client = LockClient.connect(url)) {
        for (String name : NAMES) {
          for (int i = 0; i < 30; i++) {
            highest = write(client, name, guard, connection);
          }
        }
        for (int i = 0; i < 30; i++) {
          try (Lease lease = client.lock("late").acquire(WAIT)) {
            unseen = lease.fencingToken();
          }
        }
      }

      loseData.run();

      try (LockClient client = LockClient.connect(url)) {
        StaleTokenException rejection =
            catchThrowableOfType(
                StaleTokenException.class, () -> write(client, "early", guard, connection));
        assertThat(rejection).hasMessageContaining("the store's tokens are behind");
        String message = rejection.getMessage();
        runInShell(message.substring(message.indexOf("holdfast tokens raise")));

        assertThat(guard.acceptedToken(connection, "late")).hasValue(highest);
        for (String name : NAMES) {
          assertThat(write(client, name, guard, connection)).isGreaterThan(unseen);
        }
      }
      long stale = unseen;
      assertThatThrownBy(() -> guard.check(connection, "late", stale))
          .isInstanceOf(StaleTokenException.class);
    }
  }

  private static long write(LockClient client, String name, JdbcGuard guard, Connection connection)
      throws SQLException, InterruptedException {
    try (Lease lease = client.lock(name).acquire(WAIT)) {
      guard.check(connection, lease);
      connection.commit();
      return lease.fencingToken();
    } finally {
      connection.rollback();
    }
  }

  private void runInShell(String command) throws Exception {
    Path output = folder.resolve("output");
    String function = "holdfast() { exec \"$JAVA\" dev.holdfast.cli.Holdfast \"$@\"; }; ";
    ProcessBuilder shell =
        new ProcessBuilder("sh", "-c", function + command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    shell.environment().keySet().removeIf(name -> name.startsWith("HOLDFAST_"));
    shell.environment().put("JAVA", System.getProperty("java.home") + "/bin/java");
    shell.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    ChildProcess process = ChildProcess.start("holdfast", shell);
    try {
      assertThat(process.awaitExit(WAIT)).as("%s: %s", command, Files.readString(output)).isZero();
    } finally {
      process.kill();
    }
  }
}
