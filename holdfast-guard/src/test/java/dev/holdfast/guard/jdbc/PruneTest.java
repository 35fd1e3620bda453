package dev.holdfast.guard.jdbc;

import static dev.holdfast.guard.jdbc.PrunedTable.WEEK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.StaleTokenException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Which rows {@link JdbcGuard#prune} deletes. */
class PruneTest {

  static List<GuardDatabase> withRowLocks() {
    return GuardDatabase.available().filter(it -> it != GuardDatabase.SQLITE).toList();
  }

  @ParameterizedTest
  @EachDatabase
  void rows_areDeleted_onlyOnceTheirNotesAreOldEnough(GuardDatabase database) throws SQLException {
    try (PrunedTable table = new PrunedTable(database)) {
      assertThat(table.prune()).isZero();
      table.fill("order:", 2000);
      for (String name : List.of(" ", "a", "A", "a ", "'?\\", "\uD83D\uDD12", "ü".repeat(512))) {
        table.write(name, 1);
      }

      assertThat(table.prune()).isZero();
      assertThat(table.count(table.notes)).isEqualTo(2007);
      table.moveNotesBack(WEEK.minusMinutes(10));
      assertThat(table.prune()).isZero();
      table.moveNotesBack(Duration.ofMinutes(11));
      assertThat(table.guard.prune(table.pool, ChronoUnit.FOREVER.getDuration())).isZero();

      assertThat(table.prune()).isEqualTo(2007);
      assertThat(table.rowCount()).isZero();
      assertThat(table.count(table.notes)).isZero();
    }
  }

  /** The tokens of two stores differ by orders of magnitude, which says nothing about age. */
  @ParameterizedTest
  @EachDatabase
  void changedAndNewRows_areKept_andRejectStaleWriters(GuardDatabase database) throws SQLException {
    long high = 1L << 60;
    try (PrunedTable table = new PrunedTable(database)) {
      for (String name : List.of("old", "raised", "checked")) {
        table.write("low:" + name, 5);
        table.write("high:" + name, high);
      }
      table.age();
      table.write("low:raised", 6);
      table.write("high:raised", high + 1);
      table.write("low:checked", 5);
      table.write("high:checked", high);
      table.write("low:new", 5);
      table.write("high:new", high);

      assertThat(table.prune()).isEqualTo(2);

      for (String name : List.of("raised", "checked", "new")) {
        assertThatThrownBy(() -> table.write("low:" + name, 4))
            .isInstanceOf(StaleTokenException.class);
        assertThatThrownBy(() -> table.write("high:" + name, high - 1))
            .isInstanceOf(StaleTokenException.class);
      }
      assertThat(table.prune()).isZero();
      table.moveNotesBack(WEEK.plusMinutes(1));
      assertThat(table.prune()).isEqualTo(6);
    }
  }

  @ParameterizedTest
  @EachDatabase
  void rowThatChangesJustBeforeItsDeletion_isKept(GuardDatabase database) throws SQLException {
    try (PrunedTable table = new PrunedTable(database)) {
      table.fill("order:", 3);
      table.age();
      DataSource source =
          table.before(
              table.deletion(),
              _ -> {
                table.write("order:0", 5);
                // As if it had been deleted and written again.
                table.admin.update(
                    "UPDATE " + table.name + " SET token = 6 WHERE resource = ?",
                    table.key("order:1"));
              });

      assertThat(table.guard.prune(source, WEEK)).isOne();

      assertThat(table.prune()).isZero();
      assertThatThrownBy(() -> table.write("order:0", 4)).isInstanceOf(StaleTokenException.class);
      assertThatThrownBy(() -> table.write("order:1", 5)).isInstanceOf(StaleTokenException.class);
    }
  }

  @ParameterizedTest
  @MethodSource("withRowLocks")
  void lockedRows_areSkipped_untilALaterCall(GuardDatabase database) throws SQLException {
    try (PrunedTable table = new PrunedTable(database);
        Connection paused = database.begin()) {
      table.fill("order:", 10);
      table.age();
      table.guard.check(paused, "order:3", 6);
      table.guard.checkReader(paused, "order:5", 6);
      table.guard.check(paused, "order:55", 6);

      assertThat(table.prune()).isEqualTo(8);

      paused.rollback();
      assertThat(table.prune()).isEqualTo(2);
    }
  }

  @ParameterizedTest
  @EachDatabase
  void pausedPruner_holdsNoLock(GuardDatabase database) throws SQLException {
    try (PrunedTable table = new PrunedTable(database)) {
      table.fill("order:", 5);
      table.age();
      DataSource source =
          table.before(
              "DELETE FROM " + table.notes,
              _ -> {
                table.write("order:1", 6);
                assertThat(table.prune()).isZero();
              });

      assertThat(table.guard.prune(source, WEEK)).isEqualTo(5);

      assertThat(table.rowCount()).isOne();
      assertThat(table.count(table.notes)).isOne();
    }
  }

  @ParameterizedTest
  @EachDatabase
  void oldNotesWithoutRows_areRemoved(GuardDatabase database) throws SQLException {
    try (PrunedTable table = new PrunedTable(database)) {
      table.fill("order:", 1500);
      table.age();
      table.admin.update("DELETE FROM " + table.name);

      assertThat(table.prune()).isZero();

      assertThat(table.count(table.notes)).isZero();
    }
  }

  @ParameterizedTest
  @EachDatabase
  void severalPruners_deleteEachRowOnce(GuardDatabase database) throws Exception {
    try (PrunedTable table = new PrunedTable(database)) {
      table.fill("order:", 3500);

      assertThat(pruneTogether(table)).isZero();
      table.moveNotesBack(WEEK.plusMinutes(1));
      table.fill("order:2:", 1500);
      // They may all skip a row that another has locked for a moment.
      assertThat(pruneTogether(table) + table.prune()).isEqualTo(3500);

      assertThat(table.rowCount()).isEqualTo(1500);
      assertThat(table.count(table.notes)).isEqualTo(1500);
    }
  }

  private static long pruneTogether(PrunedTable table) throws Exception {
    CyclicBarrier start = new CyclicBarrier(4);
    Callable<Long> pruner =
        () -> {
          start.await();
          return table.prune();
        };
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      long deleted = 0;
      for (Future<Long> result : threads.invokeAll(Collections.nCopies(4, pruner))) {
        deleted += result.get();
      }
      return deleted;
    } finally {
      threads.shutdownNow();
    }
  }

  @ParameterizedTest
  @EachDatabase
  void walk_ends_althoughNamesAreAddedFasterThanItReads(GuardDatabase database)
      throws SQLException {
    try (PrunedTable table = new PrunedTable(database)) {
      table.fill("a:", 1200);
      AtomicInteger batches = new AtomicInteger();
      DataSource source =
          table.before(
              "INTO " + table.notes,
              _ -> {
                assertThat(batches.incrementAndGet()).isLessThan(3);
                table.fill("b" + batches + ":", 1100);
              });

      table.guard.prune(source, WEEK);

      assertThat(table.count(table.notes)).isEqualTo(1200);
    }
  }

  @Test
  void interrupt_stopsAfterTheBatch() throws SQLException {
    try (PrunedTable table = new PrunedTable(GuardDatabase.POSTGRESQL)) {
      table.fill("order:", 2500);
      table.age();
      DataSource source = table.before(table.deletion(), _ -> Thread.currentThread().interrupt());
      try {
        assertThat(table.guard.prune(source, WEEK)).isEqualTo(1000);
      } finally {
        assertThat(Thread.interrupted()).isTrue();
      }
      assertThat(table.prune()).isEqualTo(1500);
    }
  }

  @ParameterizedTest
  @EachDatabase
  void notedTime_isNotBeforeTheRowWasSeen_inAnyTimeZone(GuardDatabase database)
      throws SQLException {
    String setZone =
        switch (database) {
          case POSTGRESQL, H2 -> "SET TIME ZONE 'America/Los_Angeles'";
          case MARIADB, MYSQL -> "SET time_zone = '-08:00'";
          case SQLITE -> "SELECT 1";
        };
    try (PrunedTable table = new PrunedTable(database)) {
      table.fill("order:", 1);
      Instant before = Instant.now();

      table.guard.prune(table.before("SELECT", it -> it.createStatement().execute(setZone)), WEEK);

      long seenAt = table.admin.queryForObject("SELECT seen_at FROM " + table.notes, Long.class);
      assertThat(Instant.ofEpochSecond(seenAt)).isBetween(before, Instant.now().plusSeconds(1));
    }
  }

  @ParameterizedTest
  @EachDatabase
  void longQualifiedNames_getNotesOfTheirOwn(GuardDatabase database) throws SQLException {
    String schema = database == GuardDatabase.SQLITE ? "main" : GuardDatabase.uniqueName("tenant");
    if (database != GuardDatabase.SQLITE) {
      database.execute("CREATE SCHEMA " + schema);
    }
    String stem = schema + "." + "g".repeat(62);
    try (PrunedTable first = new PrunedTable(database, stem + "1");
        PrunedTable second = new PrunedTable(database, stem + "2")) {
      first.fill("order:", 3);
      second.fill("order:", 3);
      first.prune();
      // The name is a stored format.
      first.admin.update(
          "UPDATE " + schema + "." + "g".repeat(49) + "_a081e3f4_seen SET seen_at = 0");

      assertThat(second.prune()).isZero();
      assertThat(first.prune()).isEqualTo(3);
    }
  }

  @Test
  void lessThanAnHour_throwsIllegalArgumentException() throws SQLException {
    for (Duration time :
        List.of(Duration.ofHours(1).minusNanos(1), Duration.ofSeconds(Long.MIN_VALUE))) {
      assertThatThrownBy(() -> JdbcGuard.create().prune(new DriverManagerDataSource(), time))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("at least 1 hour");
    }
    try (PrunedTable table = new PrunedTable(GuardDatabase.H2)) {
      assertThat(table.guard.prune(table.pool, Duration.ofHours(1))).isZero();
    }
  }
}
