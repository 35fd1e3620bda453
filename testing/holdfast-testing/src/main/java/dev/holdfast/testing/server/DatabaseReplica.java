package dev.holdfast.testing.server;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.holdfast.testing.process.Polling;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;

/**
 * A server that replicates another asynchronously, and can fall behind: a hot standby on
 * PostgreSQL, and otherwise a reader of the binary log. Close it before its primary. Thread-safe.
 */
public class DatabaseReplica implements AutoCloseable {

  /** The application's user on MariaDB and MySQL. Unlike root, it is bound by {@code read_only}. */
  public static final String USER = "app";

  protected static final int SERVER_ID = 2;
  private static final Duration LAG = Duration.ofMillis(500);

  protected final boolean standby;
  private final DatabaseServer server;
  private final RawDatabase admin;

  // Guarded by this.
  private CountDownLatch earlyLagEnd = new CountDownLatch(0);
  private CompletableFuture<?> resumed = CompletableFuture.completedFuture(true);

  /** Starts a replica. A standby ignores the options, and has those of its primary. */
  public DatabaseReplica(DatabaseServer primary, String... options) {
    standby = primary.program() == DatabaseProgram.POSTGRESQL;
    server = standby ? primary.startStandby() : start(primary.program(), SERVER_ID, options);
    // The server's own URL would log a CREATE DATABASE for each connection.
    admin = standby ? server.raw() : server.raw().named("");
    if (!standby) {
      admin.execute(changeSource(primary.program(), primary.port(), ""), "START REPLICA");
    }
  }

  /** Starts a server that can have replicas. The options are for MariaDB and MySQL. */
  public static DatabaseServer startPrimary(DatabaseProgram program, String... options) {
    if (program == DatabaseProgram.POSTGRESQL) {
      // Replicas receive an asynchronous commit only when the WAL writer next wakes up.
      return DatabaseServer.startWith(program, "--synchronous_commit=on");
    }
    Stream<String> log = Stream.of("--log-bin=binlog", "--sync-binlog=0");
    DatabaseServer primary =
        start(program, 1, Stream.concat(log, Stream.of(options)).toArray(String[]::new));
    primary.raw().execute("CREATE USER " + USER);
    return primary;
  }

  private static DatabaseServer start(DatabaseProgram program, int id, String... options) {
    Stream<String> all = Stream.concat(Stream.of("--server-id=" + id), Stream.of(options));
    return DatabaseServer.startWithLogins(program, all.toArray(String[]::new));
  }

  /** Creates a database on a server from {@link #startPrimary}, for the application's user. */
  public static RawDatabase createDatabase(DatabaseServer primary, String name) {
    RawDatabase database = primary.raw().createDatabase(name);
    if (primary.program() == DatabaseProgram.POSTGRESQL) {
      return database;
    }
    primary.raw().execute("GRANT ALL ON %s.* TO %s".formatted(name, USER));
    return database.as(USER);
  }

  /**
   * The statement that points MariaDB or MySQL at a primary.
   *
   * @param further more settings in MySQL's spelling, each after a comma
   */
  public static String changeSource(DatabaseProgram program, int port, String further) {
    String source = "SOURCE_HOST='127.0.0.1', SOURCE_USER='root', SOURCE_PORT=" + port + further;
    return program == DatabaseProgram.MARIADB
        ? "CHANGE MASTER TO " + source.replace("SOURCE", "MASTER")
        : "CHANGE REPLICATION SOURCE TO " + source;
  }

  public final DatabaseServer server() {
    return server;
  }

  /** Has all privileges, and changes nothing by connecting. */
  public final RawDatabase admin() {
    return admin;
  }

  /** Has no effect on a standby, which is always read-only. */
  public final void setReadOnly(boolean readOnly) {
    if (!standby) {
      admin.execute("SET GLOBAL read_only = " + readOnly);
    }
  }

  /** From its return until {@link #resume}, the replica applies nothing. */
  public final void pause() {
    admin.execute(standby ? "SELECT pg_wal_replay_pause()" : "STOP REPLICA SQL_THREAD");
    Polling.until(
        Duration.ofSeconds(60),
        () -> !standby || admin.query("SELECT pg_get_wal_replay_pause_state()").equals("paused"),
        () -> "the standby to pause");
  }

  public final void resume() {
    admin.execute(standby ? "SELECT pg_wal_replay_resume()" : "START REPLICA SQL_THREAD");
  }

  /** Pauses once any earlier lag has ended. A new thread resumes half a second later. */
  public final synchronized void lag() {
    awaitLagEnd();
    pause();
    CountDownLatch end = new CountDownLatch(1);
    earlyLagEnd = end;
    resumed = CompletableFuture.runAsync(() -> resumeAfter(end), task -> new Thread(task).start());
  }

  private void resumeAfter(CountDownLatch end) {
    try {
      end.await(LAG.toMillis(), MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    resume();
  }

  /** Ends a lag early. */
  public final synchronized void endLag() {
    earlyLagEnd.countDown();
    awaitLagEnd();
  }

  protected final synchronized void awaitLagEnd() {
    resumed.join();
  }

  @Override
  public final void close() {
    try (server) {
      endLag();
    }
  }
}
