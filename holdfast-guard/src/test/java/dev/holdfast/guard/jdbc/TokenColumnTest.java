package dev.holdfast.guard.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.holdfast.guard.fence.table.GuardTable;
import dev.holdfast.sql.MysqlDialect;
import java.sql.Connection;
import java.sql.SQLDataException;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A column that would truncate or round a token must not accept it. */
class TokenColumnTest {

  private static final long TOKEN = (1L << 60) + 1;

  private final String table = GuardDatabase.uniqueName("narrow");
  private final FencedTable fenced = FencedTable.of(table, "id", "token");

  private static Connection connectWithoutStrictMode(GuardDatabase database) throws SQLException {
    Connection connection = database.connect();
    if (database == GuardDatabase.MARIADB || database == GuardDatabase.MYSQL) {
      try (Statement statement = connection.createStatement()) {
        statement.execute("SET sql_mode = ''");
      }
    }
    return connection;
  }

  private void create(GuardDatabase database, String type) throws SQLException {
    database.execute("CREATE TABLE " + table + " (id INT, body INT, token " + type + ")");
    database.execute("INSERT INTO " + table + " VALUES (1, 0, 0)");
  }

  private void assertRefused(ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOf(SQLDataException.class)
        .hasMessageContainingAll(table + ".token", "BIGINT");
  }

  static Stream<Arguments> narrowColumns() {
    return Stream.concat(
        GuardDatabase.mysqlFamily()
            .flatMap(database ->
                Stream.of(
                    arguments(database, "INT", 2147483647L),
                    arguments(database, "INT UNSIGNED", 4294967295L),
                    arguments(database, "MEDIUMINT", 8388607L),
                    arguments(database, "DECIMAL(10)", 9999999999L),
                    arguments(database, "DECIMAL(10, 2) UNSIGNED", 99999999L),
                    arguments(database, "FLOAT", 16777216L))),
        Stream.of(
            arguments(GuardDatabase.POSTGRESQL, "INT", 2147483647L),
            arguments(GuardDatabase.POSTGRESQL, "DOUBLE PRECISION", 9007199254740992L),
            arguments(GuardDatabase.H2, "REAL", 16777216L),
            arguments(GuardDatabase.SQLITE, "REAL", 9007199254740992L)));
  }

  @ParameterizedTest
  @MethodSource("narrowColumns")
  void fencedTable_acceptsOnlyTokensThatFit(GuardDatabase database, String type, long max)
      throws SQLException {
    create(database, type);
    try (Connection connection = connectWithoutStrictMode(database)) {
      assertRefused(() -> fenced.update(connection, 1, TOKEN, "body = 1"));
      assertThat(fenced.update(connection, 1, 5, "body = 2")).as("nothing was written").isTrue();
      assertThat(fenced.update(connection, 1, max, "body = 3")).isTrue();
      assertRefused(() -> fenced.update(connection, 1, max + 1, "body = 4"));
      assertRefused(() -> fenced.delete(connection, 1, TOKEN));
    }
  }

  static Stream<Arguments> wideColumns() {
    return Stream.concat(
        GuardDatabase.mysqlFamily().map(database -> arguments(database, "DECIMAL(19)")),
        Stream.of(
            arguments(GuardDatabase.POSTGRESQL, "NUMERIC"),
            arguments(GuardDatabase.H2, "BIGINT"),
            arguments(GuardDatabase.SQLITE, "INT")));
  }

  @ParameterizedTest
  @MethodSource("wideColumns")
  void wideColumns_areAccepted(GuardDatabase database, String type) throws SQLException {
    create(database, type);
    try (Connection connection = database.connect()) {
      assertThat(fenced.update(connection, 1, Long.MAX_VALUE, "body = 1")).isTrue();
    }
  }

  @Test
  void columnType_isLookedUpPerDatabase_andATextColumnIsRefused() throws SQLException {
    create(GuardDatabase.H2, "BIGINT");
    create(GuardDatabase.SQLITE, "TEXT");
    try (Connection wide = GuardDatabase.H2.connect();
        Connection text = GuardDatabase.SQLITE.connect()) {
      assertThat(fenced.update(wide, 1, 10, "body = 1")).isTrue();
      assertRefused(() -> fenced.update(text, 1, 10, "body = 1"));
    }
  }

  @ParameterizedTest
  @MethodSource("dev.holdfast.guard.jdbc.GuardDatabase#mysqlFamily")
  void guardTable_isRefusedUntilItsColumnIsWidened(GuardDatabase database) throws SQLException {
    database.execute(
        new GuardTable(table)
            .definition(MysqlDialect.INSTANCE)
            .replace("token BIGINT", "token INT"));
    JdbcGuard guard = JdbcGuard.inTable(table);
    try (Connection connection = connectWithoutStrictMode(database)) {
      connection.setAutoCommit(false);
      assertRefused(() -> guard.check(connection, "r", TOKEN));
      assertRefused(() -> guard.checkReader(connection, "r", TOKEN));
      connection.rollback();

      database.execute("ALTER TABLE " + table + " MODIFY token BIGINT NOT NULL");
      guard.check(connection, "r", TOKEN);
      assertThat(guard.acceptedToken(connection, "r")).hasValue(TOKEN);
    }
  }
}
