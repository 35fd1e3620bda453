package dev.holdfast.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.table.Snapshot;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.testing.server.DatabaseProgram;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RowReaderTest {

  @Test
  void queryThatFailsToSerialize_isRepeated() throws SQLException {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      Sql sql = database.direct().sql();
      sql.update("CREATE TEMPORARY SEQUENCE attempts");
      sql.update(
          "CREATE FUNCTION pg_temp.third() RETURNS int8 LANGUAGE plpgsql AS 'BEGIN"
              + " IF nextval(''attempts'') < 3 THEN RAISE serialization_failure; END IF;"
              + " RETURN currval(''attempts''); END'");

      assertThat(sql.queryString("SELECT pg_temp.third()")).isEqualTo("3");
    }
  }

  /** The rows of one group commit have the same version. */
  @ParameterizedTest
  @EnumSource(DatabaseProgram.class)
  void stateIsOmitted_onlyForTheRowWhoseVersionIsCached(DatabaseProgram program) {
    try (TestTables tables = new TestTables(StoreFixture.SHARED.get(program))) {
      List<RowKey> keys = Stream.of("a", "b", "c").map(name -> new RowKey('S', name)).toList();
      byte[] state = "v=1 permits=1\n".getBytes(UTF_8);
      for (RowKey key : keys) {
        String insert = "INSERT INTO " + tables.names().resource() + " VALUES (?, 7, 0, ?)";
        tables.run(t -> t.sql().update(insert, key.bytes(), state));
      }

      Snapshot read = tables.run(t -> t.reader().read(keys, List.of(7L, 6L, 0L), List.of()));

      assertThat(keys)
          .extracting(key -> read.rows().get(key).state())
          .containsExactly(null, state, state);
    }
  }
}
