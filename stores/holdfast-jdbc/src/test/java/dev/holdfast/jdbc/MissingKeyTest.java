package dev.holdfast.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.RowWrite;
import dev.holdfast.jdbc.table.RowWriter.Condition;
import dev.holdfast.jdbc.table.RowWriter.Outcome;
import dev.holdfast.jdbc.table.TableNames;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A table loses a key under running clients, as after a restore that has failed. */
class MissingKeyTest {

  private static Condition always(Tables tables) throws SQLException {
    String number =
        tables.dialect() == Dialect.POSTGRESQL
            ? "(date_part('epoch', pg_postmaster_start_time()) * 1000000)::bigint"
            : "@@global.server_id";
    long server = Long.parseLong(tables.sql().queryString("SELECT " + number));
    return new Condition(Long.MAX_VALUE, null, false, OptionalLong.empty(), server);
  }

  @OnEachDialect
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

  @OnEachDialect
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
      LockClient client = clientWithKeptPlans(database);
      dropFenceIndex(database);

      assertRefused(client, "job", "ADD UNIQUE (name, fence)");
    }
  }

  /** The old indexes keep their names, so only the table's identity shows the difference. */
  @Test
  void tableSwappedForACopyWithoutKeys_isRefused() throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      LockClient client = clientWithKeptPlans(database);
      String table = database.resourceTable();
      database.update("ALTER TABLE %1$s RENAME TO %1$s_old".formatted(table));
      database.update("CREATE TABLE %1$s AS TABLE %1$s_old".formatted(table));

      assertRefused(client, "job", "has no primary key");
      assertThat(database.row("job").entries()).isEmpty();
      database.update("DROP TABLE %s_old".formatted(table));
    }
  }

  @Test
  void indexThatIsNotUnique_isRefused_despiteTheNameOfTheKey() throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      LockClient client = clientWithKeptPlans(database);
      dropFenceIndex(database);
      database.update(
          "CREATE INDEX %1$s_name_fence_key ON %1$s (name, fence)"
              .formatted(database.resourceTable()));

      assertRefused(client, "job", "ADD UNIQUE (name, fence)");
      assertThat(database.row("job").entries()).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ALTER TABLE %1$s DROP CONSTRAINT %1$s_pkey, ADD CONSTRAINT %1$s_pkey PRIMARY KEY (name)",
        "ALTER INDEX %1$s_pkey RENAME TO %1$s_renamed",
        "ALTER INDEX %1$s_pkey RENAME TO \"%1$s's key\"",
        "ALTER TABLE %1$s DROP CONSTRAINT %1$s_name_fence_key,"
            + " ADD CONSTRAINT %1$s_other UNIQUE (name, fence)"
      })
  void keyThatIsRebuiltOrRenamed_failsNoCall(String maintenance) throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      LockClient client = clientWithKeptPlans(database);
      Lease held = client.lock("job").acquire();
      database.update(maintenance.formatted(database.resourceTable()));

      held.close();

      assertThat(database.row("job").entries()).isEmpty();
      assertThat(client.lock("job").tryLock()).isTrue();
      assertThat(database.client().lock("job").tryLock()).isFalse();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void writes_readTheCatalog_onlyUnlessTheKeysAreRemembered(boolean remembered) throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      Tables tables = database.beginTransaction();
      if (remembered) {
        tables.rememberKeys();
        tables.sql().connection().commit();
      }
      Row absent = Row.absent(StoreFixture.keyOf("job"));
      Row first = Row.parse(absent.key(), 1, 0, new byte[0]);
      Row second = Row.parse(absent.key(), 2, 0, new byte[0]);

      for (RowWrite write : List.of(new RowWrite(absent, first), new RowWrite(first, second))) {
        assertThat(tables.writer().write(List.of(write), always(tables)))
            .containsExactly(Outcome.WRITTEN);
      }

      // A transaction keeps its locks on the indexes that the planner has considered.
      String locks =
          "SELECT count(*) FROM pg_locks WHERE pid = pg_backend_pid()"
              + " AND relation = 'pg_index_indrelid_index'::regclass";
      assertThat(tables.sql().queryString(locks)).isEqualTo(remembered ? "0" : "1");
    }
  }

  /** A new connection would verify the tables, which takes too long on a slow network. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void renamedKey_needsNoNewConnection(boolean append) throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      Tables tables = database.connectTo(database.server());
      tables.rememberKeys();
      insert(tables, "old");
      database.update(
          "ALTER INDEX %1$s_pkey RENAME TO %1$s_renamed".formatted(database.resourceTable()));

      Outcome outcome =
          append
              ? tables.writer().append(StoreFixture.keyOf("old"), new byte[0])
              : insert(tables, "new").get(0);

      assertThat(outcome).isEqualTo(Outcome.WRITTEN);
      dropFenceIndex(database);
      assertThatThrownBy(() -> insert(tables, "job")).hasMessageContaining("_unique_key");
    }
  }

  /** As behind a pooler, whose server connections may have different search paths. */
  @Test
  void prefixWithASchema_doesNotDependOnTheSearchPath() throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      Tables plain = database.connectTo(database.server());
      Tables tables =
          new Tables(
              plain.sql(), plain.dialect(), new TableNames("public." + plain.names().prefix()));
      tables.rememberKeys();
      tables.sql().update("SET search_path = ''");

      assertThat(insert(tables, "job")).containsExactly(Outcome.WRITTEN);
    }
  }

  @Test
  void indexWhoseConcurrentDropHasBegun_isRefused() throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      String table = database.resourceTable();
      dropFenceIndex(database);
      database.update("CREATE UNIQUE INDEX %1$s_own ON %1$s (name, fence)".formatted(table));
      Tables tables = database.connectTo(database.server());
      tables.rememberKeys();
      database.beginTransaction().sql().queryString("SELECT count(*) FROM " + table);
      Tables dropping = database.connectTo(database.server());
      dropping.sql().update("SET lock_timeout = '500ms'");
      assertThatThrownBy(() -> dropping.sql().update("DROP INDEX CONCURRENTLY " + table + "_own"))
          .hasMessageContaining("lock timeout");

      assertThatThrownBy(() -> insert(tables, "job")).hasMessageContaining("_unique_key");
    }
  }

  @Test
  @Tag("slow")
  void roleThatCannotLookUpTheKeys_stillWrites() throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      database.useOwnServer(DatabaseServer::start);
      database.update("REVOKE SELECT ON pg_constraint FROM PUBLIC");
      database.update("CREATE ROLE restricted");
      database.update("GRANT ALL ON %s TO restricted".formatted(database.resourceTable()));
      Tables tables = database.connectTo(database.server());
      tables.sql().update("SET ROLE restricted");

      tables.rememberKeys();

      assertThat(insert(tables, "job")).containsExactly(Outcome.WRITTEN);
    }
  }

  private static List<Outcome> insert(Tables tables, String name) throws SQLException {
    Row absent = Row.absent(StoreFixture.keyOf(name));
    RowWrite write = new RowWrite(absent, Row.parse(absent.key(), 1, 0, new byte[0]));
    return tables.writer().write(List.of(write), always(tables));
  }

  /** Runs enough cycles for the server to keep the plans of their statements. */
  private static LockClient clientWithKeptPlans(StoreFixture database) throws Exception {
    LockClient client = database.client();
    for (int i = 0; i < 20; i++) {
      client.lock("job").acquire().close();
    }
    return client;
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
