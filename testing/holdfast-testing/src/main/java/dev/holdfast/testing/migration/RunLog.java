package dev.holdfast.testing.migration;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.UUID;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Checks mutual exclusion between application instances that compete for one lock. Each run of the
 * critical section is logged in PostgreSQL, as an interval on the server's clock.
 */
public final class RunLog {

  private static final int ROUNDS = 15;

  /** One process of an application. */
  public interface Instance {
    /** Runs the work under the lock, unless the lock is busy. */
    void attempt(Runnable work) throws InterruptedException;
  }

  private final String jdbcUrl;
  private final String table = "runs_" + UUID.randomUUID().toString().replace("-", "");

  private RunLog(String jdbcUrl) {
    this.jdbcUrl = jdbcUrl;
  }

  /**
   * Runs each instance on its own thread, and returns the number of pairs of runs that overlapped.
   * Each instance runs once per round, so an instance that polls for the lock cannot be starved. A
   * new round begins while the last run of the previous round is still in progress, so the first
   * attempts of the new round find the lock held.
   */
  public static int countOverlaps(String jdbcUrl, Instance... instances) throws Exception {
    RunLog log = new RunLog(jdbcUrl);
    try (Connection connection = DriverManager.getConnection(jdbcUrl);
        Statement sql = connection.createStatement()) {
      sql.execute("CREATE TABLE " + log.table + " (id serial, during tstzrange)");
      log.compete(instances);
      try (ResultSet count =
          sql.executeQuery(
              "SELECT count(*) FROM %1$s a JOIN %1$s b ON a.id < b.id AND a.during && b.during"
                  .formatted(log.table))) {
        count.next();
        return count.getInt(1);
      }
    }
  }

  private void compete(Instance... instances) throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      CompletionService<Boolean> loops = new ExecutorCompletionService<>(threads);
      Phaser rounds = new Phaser(instances.length);
      for (Instance instance : instances) {
        var _ = loops.submit(() -> loop(instance, rounds));
      }
      for (int i = 0; i < instances.length; i++) {
        loops.take().get();
      }
    } finally {
      threads.shutdownNow();
    }
  }

  private boolean loop(Instance instance, Phaser rounds) throws InterruptedException, SQLException {
    try (Connection connection = DriverManager.getConnection(jdbcUrl)) {
      for (int round = 0; round < ROUNDS; round++) {
        AtomicBoolean ran = new AtomicBoolean();
        while (!ran.get()) {
          if (Thread.interrupted()) {
            throw new InterruptedException();
          }
          instance.attempt(() -> {
            ran.set(true);
            rounds.arrive();
            recordRun(connection);
          });
        }
        rounds.awaitAdvanceInterruptibly(round);
      }
    }
    return true;
  }

  private void recordRun(Connection connection) {
    try (Statement sql = connection.createStatement()) {
      sql.execute(
          "INSERT INTO %s (during)".formatted(table)
              + " SELECT tstzrange(statement_timestamp(), clock_timestamp()) FROM pg_sleep(0.02)");
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }
}
