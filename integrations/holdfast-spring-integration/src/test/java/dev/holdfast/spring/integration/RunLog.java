package dev.holdfast.spring.integration;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.springframework.jdbc.core.JdbcTemplate;

/** Runs competing instances, and records the interval of each run by the database's clock. */
final class RunLog {

  private static final int RUNS_PER_INSTANCE = 15;

  /** One process of an application. */
  interface Instance {
    /** Runs the work under the lock, unless the lock is busy. */
    void attempt(Runnable work) throws InterruptedException;
  }

  private final JdbcTemplate sql;
  private final String table = "runs_" + UUID.randomUUID().toString().replace("-", "");

  RunLog(JdbcTemplate sql) {
    this.sql = sql;
    sql.execute("CREATE TABLE " + table + " (id serial, instance int, during tstzrange)");
  }

  /** Lets all instances compete until each has run often enough. */
  void compete(Instance... instances) throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      List<Future<?>> loops = new ArrayList<>();
      for (int index = 0; index < instances.length; index++) {
        int id = index;
        loops.add(threads.submit(() -> loop(instances[id], id, instances.length)));
      }
      for (Future<?> loop : loops) {
        loop.get(60, TimeUnit.SECONDS);
      }
    } finally {
      threads.shutdownNow();
    }
  }

  private boolean loop(Instance instance, int id, int instances) throws InterruptedException {
    String finished =
        "SELECT count(*) FROM (SELECT FROM %s GROUP BY instance HAVING count(*) >= %d) finished"
            .formatted(table, RUNS_PER_INSTANCE);
    String run =
        "INSERT INTO %s (instance, during)".formatted(table)
            + " SELECT ?, tstzrange(statement_timestamp(), clock_timestamp()) FROM pg_sleep(0.02)";
    while (count(finished) < instances) {
      instance.attempt(() -> sql.update(run, id));
      // Gives instances that poll a chance.
      Thread.sleep(ThreadLocalRandom.current().nextInt(60));
    }
    return true;
  }

  /** The number of pairs of runs that overlapped. */
  int overlaps() {
    return count(
        "SELECT count(*) FROM %1$s a JOIN %1$s b ON a.id < b.id AND a.during && b.during"
            .formatted(table));
  }

  private int count(String query) {
    return Objects.requireNonNull(sql.queryForObject(query, Integer.class));
  }
}
