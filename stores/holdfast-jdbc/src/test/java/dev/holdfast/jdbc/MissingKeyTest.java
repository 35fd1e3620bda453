package dev.holdfast.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.server.DatabaseProgram;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A table loses a key under running clients, as after a restore that has failed. */
class MissingKeyTest {

  @OnEachDatabase
  void insertsAndUpdates_areRefused_untilTheAdviceWasFollowed(StoreFixture database)
      throws Exception {
    LockClient empty = database.client();
    LockClient inserter = database.client();
    LockClient updater = database.client();
    inserter.lock("warm").acquire().close();
    updater.lock("old").acquire().close();
    String table = database.resourceTable();
    dropPrimaryKey(database, table);

    assertRefused(empty, "new", table + " has no primary key");
    assertRefused(inserter, "new", table + " has no primary key");
    assertRefused(updater, "old", table + " has no primary key");
    assertThat(database.row("new").exists()).isFalse();
    assertThat(database.row("old").entries()).isEmpty();

    if (database.isPostgres()) {
      dropFenceIndex(database);
    }
    dropPrimaryKey(database, database.sessionTable());
    long version = database.row("old").version();
    database.update(
        "INSERT INTO %1$s SELECT name, version + 1, fence, state FROM %1$s".formatted(table));
    for (String each : List.of(table, database.sessionTable())) {
      database.update("INSERT INTO %1$s SELECT * FROM %1$s".formatted(each));
    }
    String advice = catchThrowable(database::client).getMessage();
    for (String statement : advice.split(", run ", 2)[1].split("; ", -1)) {
      database.update(statement);
    }

    assertThat(database.row("old").version()).isGreaterThan(version);
    Waits.await("the lock")
        .ignoreExceptions()
        .until(() -> inserter.lock("new").tryAcquire(Duration.ZERO).isPresent());
    assertThat(database.client().lock("new").tryLock()).isFalse();
  }

  @OnEachDatabase
  void sessionsAndTheFloor_needTheirKey(StoreFixture database) throws Exception {
    LockClient client = database.client();
    dropPrimaryKey(database, database.sessionTable());

    assertRefused(client, "job", database.sessionTable() + " has no primary key");
    assertThatThrownBy(() -> client.raiseTokens(4_000_000_000_000_000_000L))
        .hasMessageContaining("has no primary key");
    assertThat(database.count(database.sessionTable())).isZero();
  }

  @Test
  void grants_needTheFenceIndex() throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      LockClient client = database.client();
      // Enough for the server to keep the statement's plan.
      for (int i = 0; i < 20; i++) {
        client.lock("job").acquire().close();
      }
      dropFenceIndex(database);

      assertRefused(client, "job", "ADD UNIQUE (name, fence)");
    }
  }

  private static void assertRefused(LockClient client, String name, String problem) {
    assertThatThrownBy(() -> client.lock(name).tryLock())
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining(problem);
  }

  private static void dropPrimaryKey(StoreFixture database, String table) throws SQLException {
    String key = database.isPostgres() ? "CONSTRAINT " + table + "_pkey" : "PRIMARY KEY";
    database.update("ALTER TABLE " + table + " DROP " + key);
  }

  private static void dropFenceIndex(StoreFixture database) throws SQLException {
    database.update(
        "ALTER TABLE %1$s DROP CONSTRAINT %1$s_name_fence_key".formatted(database.resourceTable()));
  }
}
