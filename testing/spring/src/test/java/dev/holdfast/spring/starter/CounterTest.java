package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spring.Locked;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RedisServer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/**
 * Two instances increment one row. A lock that was released before its commit would lose updates.
 */
class CounterTest {

  private static final int THREADS = 8;
  private static final int CALLS = 100;

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  @Import(Counter.class)
  static class Application {}

  static class Counter {
    private final JdbcTemplate database;

    Counter(JdbcTemplate database) {
      this.database = database;
    }

    @Locked("counter")
    @Transactional
    public void increment() {
      int current = database.queryForObject("SELECT n FROM counter", Integer.class);
      database.update("UPDATE counter SET n = ?", current + 1);
    }
  }

  @Test
  void twoInstances_withFourThreadsEach_countEveryCall() throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try (RedisServer redis = RedisServer.start();
        DatabaseServer postgres = DatabaseServer.start(DatabaseProgram.POSTGRESQL)) {
      String url = "spring.datasource.url=" + postgres.jdbcUrl();
      try (Instance first = Instance.start(Application.class, redis, url);
          Instance second = Instance.start(Application.class, redis, url)) {
        JdbcTemplate database = first.bean(JdbcTemplate.class);
        database.execute("CREATE TABLE counter (n INT)");
        database.update("INSERT INTO counter VALUES (0)");
        List<Future<?>> running = new ArrayList<>();
        for (int thread = 0; thread < THREADS; thread++) {
          Counter counter = (thread % 2 == 0 ? first : second).bean(Counter.class);
          running.add(
              threads.submit(() -> {
                for (int call = 0; call < CALLS; call++) {
                  counter.increment();
                }
              }));
        }
        for (Future<?> future : running) {
          future.get();
        }
        assertThat(database.queryForObject("SELECT n FROM counter", Integer.class))
            .isEqualTo(THREADS * CALLS);
      }
    } finally {
      threads.shutdownNow();
    }
  }
}
