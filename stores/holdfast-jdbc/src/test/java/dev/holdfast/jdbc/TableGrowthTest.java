package dev.holdfast.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.LockSummary;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.spi.Request;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.server.DatabaseProgram;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The rows that the server reads for a call do not grow with the table. */
class TableGrowthTest {

  @ParameterizedTest
  @ValueSource(ints = {1, 16})
  void statementsPreparedForATinyTable_readFewRowsOfALargeOne(int concurrentCalls)
      throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      String table = database.resourceTable();
      database.update("ALTER TABLE " + table + " SET (autovacuum_enabled = false)");
      StatementInterceptor network = new StatementInterceptor(database.dataSource());
      RawSession session = database.session(network.dataSource());
      cycle(session, "warm", 1);
      database.update("ANALYZE " + table);
      for (int i = 0; i < 30; i++) {
        cycle(session, "warm", concurrentCalls);
      }
      int unusedRows = 20_000;
      database.update(
          "INSERT INTO %s SELECT ('Lunused' || i)::bytea, 1, 0, '' FROM generate_series(1, ?) i"
              .formatted(table),
          unusedRows);

      for (int i = 0; i < 30; i++) {
        cycle(session, "new" + i, concurrentCalls);
      }

      publishStatistics(database, network, session);
      assertThat(statistic(database, "seq_tup_read + idx_tup_fetch")).isLessThan(unusedRows);
    }
  }

  /** Two clients alternate, so that each acquire finds its cached row outdated and reads it. */
  @ParameterizedTest
  @CsvSource({"1, 3000", "8, 500"})
  @Tag("slow")
  void openSnapshot_addsFewBuffersAndIndexEntriesPerCycle(int names, int cycles) throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      database.update(
          "ALTER TABLE " + database.resourceTable() + " SET (autovacuum_enabled = false)");
      long buffersWithout = buffersPerCycle(database, names, 200);
      Sql backup = database.beginTransaction().sql();
      backup.connection().setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
      backup.queryString("SELECT 1");

      long buffersWith = buffersPerCycle(database, names, cycles);

      assertThat(buffersWith).isLessThan(10 * buffersWithout);
      assertThat(statistic(database, "n_tup_upd - n_tup_hot_upd")).isLessThan(names * cycles / 3);
    }
  }

  private static long buffersPerCycle(StoreFixture database, int names, int cycles)
      throws SQLException {
    String buffers = "heap_blks_hit + heap_blks_read + idx_blks_hit + idx_blks_read";
    long before = statistic(database, buffers);
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession[] sessions = {
      database.session(network.dataSource()), database.session(network.dataSource())
    };
    for (int i = 0; i < cycles; i++) {
      cycle(sessions[i % 2], "busy", names);
    }
    publishStatistics(database, network, sessions);
    return (statistic(database, buffers) - before) / cycles / names;
  }

  /** A backend publishes its counters before it exits. */
  private static void publishStatistics(
      StoreFixture database, StatementInterceptor network, RawSession... sessions) {
    List.of(sessions).forEach(RawSession::close);
    for (long id : network.connectionIds()) {
      Waits.await("the end of the connection")
          .until(() -> database.count("pg_stat_activity WHERE pid = " + id) == 0);
    }
    Waits.await("the counters").until(() -> statistic(database, "n_tup_upd") >= 30);
  }

  @OnEachDatabase
  void list_skipsUnusedRowsInFewStatements(StoreFixture database) throws Exception {
    String numbers =
        IntStream.range(100, 250)
            .mapToObj(i -> "SELECT '" + i + "' n")
            .collect(Collectors.joining(" UNION ALL "));
    database.update(
        "INSERT INTO %s SELECT CONCAT('Lm', a.n, b.n)%s, ?, 0, '' FROM (%3$s) a, (%3$s) b"
            .formatted(database.resourceTable(), database.isPostgres() ? "::bytea" : "", numbers),
        database.clock());
    RawSession holder = database.session();
    List<String> names = List.of("a", "m200200x", "m249249x", "z");
    names.forEach(holder::acquire);
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    LockClient client = database.connect(network.dataSource());
    int before = network.statements().size();

    assertThat(client.list("*")).extracting(LockSummary::name).containsExactlyElementsOf(names);

    assertThat(
            network.statements().stream().skip(before).filter(s -> s.contains("length(state) > 0")))
        // Two ranges, and the reports of long holds and waits.
        .hasSize(3);
  }

  private static void cycle(RawSession session, String prefix, int names) {
    List<Request> requests =
        IntStream.range(0, names).mapToObj(i -> RawSession.tryOnce(prefix + "-" + i)).toList();
    requests.stream().map(session.spi()::request).toList().forEach(TestSession::await);
    requests.stream()
        .map(request -> session.spi().release(request.resource(), request.id()))
        .toList()
        .forEach(TestSession::await);
  }

  private static long statistic(StoreFixture database, String expression) throws SQLException {
    String query =
        "SELECT %s FROM pg_stat_user_tables NATURAL JOIN pg_statio_user_tables WHERE relname = ?"
            .formatted(expression);
    return Long.parseLong(database.direct().sql().queryString(query, database.resourceTable()));
  }
}
