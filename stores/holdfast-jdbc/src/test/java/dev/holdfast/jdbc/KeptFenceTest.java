package dev.holdfast.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.jdbc.JdbcFenceContract.Isolation;
import dev.holdfast.jdbc.state.LockRules;
import dev.holdfast.jdbc.state.MutableRow;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.table.RowWrite;
import dev.holdfast.jdbc.table.RowWriter.Condition;
import dev.holdfast.jdbc.table.RowWriter.Outcome;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.testing.server.DatabaseProgram;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A grant that keeps the fence column conflicts with FOR KEY SHARE like one that changes it. */
class KeptFenceTest {

  static Stream<Arguments> singleAndGroupedWrites() {
    return Stream.of(Isolation.values())
        .flatMap(level ->
            Stream.of(Arguments.of(level, List.of("a")), Arguments.of(level, List.of("a", "b"))));
  }

  @ParameterizedTest
  @MethodSource("singleAndGroupedWrites")
  void grant_waitsForCheckedTransactions_andIsSeenByOlderSnapshots(
      Isolation isolation, List<String> names) throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      RawSession holder = database.session();
      RawSession waiter = database.session();
      names.forEach(holder::acquire);
      long fence = database.row("a").fence();
      Sql stale = database.beginTransaction().sql();
      stale.connection().setTransactionIsolation(isolation.level);
      stale.queryString("SELECT 1");
      // Two lockers and an update between them make the server use a multixact.
      List<Sql> checked =
          List.of(database.beginTransaction().sql(), database.beginTransaction().sql());
      for (Sql transaction : checked) {
        assertThat(lockRow(database, transaction)).contains(holder.id());
        names.forEach(name -> waiter.send(RawSession.waitFor(name)));
      }
      List<RowWrite> grants = new ArrayList<>();
      for (String name : names) {
        Row row = database.row(name);
        MutableRow edited =
            new MutableRow(row, database.clock(), Map.of(holder.id(), 0L, waiter.id(), 1L), 0);
        LockRules.grantWaiters(edited);
        grants.add(new RowWrite(row, edited.toRow()));
      }
      Condition inTime =
          new Condition(Long.MAX_VALUE, null, true, OptionalLong.empty(), database.serverNumber());

      for (Sql transaction : checked) {
        assertThat(database.direct().writer().write(grants, inTime)).containsOnly(Outcome.BLOCKED);
        transaction.connection().commit();
      }
      assertThat(database.direct().writer().write(grants, inTime)).containsOnly(Outcome.WRITTEN);

      assertThat(database.row("a").fence()).isEqualTo(fence);
      if (isolation == Isolation.READ_COMMITTED) {
        assertThat(lockRow(database, stale)).doesNotContain(holder.id());
      } else {
        assertThatThrownBy(() -> lockRow(database, stale))
            .isInstanceOfSatisfying(
                SQLException.class, error -> assertThat(error.getSQLState()).isEqualTo("40001"));
      }
    }
  }

  private static String lockRow(StoreFixture database, Sql transaction) throws SQLException {
    return transaction.queryString(
        "SELECT convert_from(state, 'UTF8') FROM %s WHERE name = 'La' FOR KEY SHARE"
            .formatted(database.resourceTable()));
  }
}
