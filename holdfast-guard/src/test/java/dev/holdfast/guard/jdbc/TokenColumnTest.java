package dev.holdfast.guard.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLDataException;
import java.sql.SQLException;
import java.sql.Statement;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A column that would truncate or round a token must not accept it. */
class TokenColumnTest {

  private static final long TOKEN = (1L << 60) + 1;

  private final String table = TestDatabase.unique("narrow");
  private final FencedTable fenced = FencedTable.of(table, "id", "token");

  private static Connection lenient(TestDatabase database) throws SQLException {
    Connection connection = database.connect();
    if (database == TestDatabase.MARIADB) {
      try (Statement statement = connection.createStatement()) {
        statement.execute("SET sql_mode = ''");
      }
    }
    return connection;
  }

  private void create(TestDatabase database, String type) throws SQLException {
    database.execute("CREATE TABLE " + table + " (id INT, body INT, token " + type + ")");
    database.execute("INSERT INTO " + table + " VALUES (1, 0, 0)");
  }

  private void assertRefused(ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOf(SQLDataException.class)
        .hasMessageContainingAll(table + ".token", "BIGINT");
  }

  @ParameterizedTest
  @CsvSource({
    "MARIADB, INT, 2147483647",
    "MARIADB, INT UNSIGNED, 4294967295",
    "MARIADB, MEDIUMINT, 8388607",
    "MARIADB, DECIMAL(10), 9999999999",
    "MARIADB, 'DECIMAL(10, 2) UNSIGNED', 99999999",
    "MARIADB, FLOAT, 16777216",
    "POSTGRESQL, INT, 2147483647",
    "POSTGRESQL, DOUBLE PRECISION, 9007199254740992",
    "H2, REAL, 16777216",
    "SQLITE, REAL, 9007199254740992",
  })
  void fencedTable_acceptsOnlyTokensThatFit(TestDatabase database, String type, long max)
      throws SQLException {
    create(database, type);
    try (Connection connection = lenient(database)) {
      assertRefused(() -> fenced.update(connection, 1, TOKEN, "body = 1"));
      assertThat(fenced.update(connection, 1, 5, "body = 2")).as("nothing was written").isTrue();
      assertThat(fenced.update(connection, 1, max, "body = 3")).isTrue();
      assertRefused(() -> fenced.update(connection, 1, max + 1, "body = 4"));
      assertRefused(() -> fenced.delete(connection, 1, TOKEN));
    }
  }

  @ParameterizedTest
  @CsvSource({"MARIADB, DECIMAL(19)", "POSTGRESQL, NUMERIC", "H2, BIGINT", "SQLITE, INT"})
  void wideColumns_areAccepted(TestDatabase database, String type) throws SQLException {
    create(database, type);
    try (Connection connection = database.connect()) {
      assertThat(fenced.update(connection, 1, Long.MAX_VALUE, "body = 1")).isTrue();
    }
  }

  @Test
  void anotherDatabase_isCheckedAgain_andTextIsRefused() throws SQLException {
    create(TestDatabase.H2, "BIGINT");
    create(TestDatabase.SQLITE, "TEXT");
    try (Connection wide = TestDatabase.H2.connect();
        Connection text = TestDatabase.SQLITE.connect()) {
      assertThat(fenced.update(wide, 1, 10, "body = 1")).isTrue();
      assertRefused(() -> fenced.update(text, 1, 10, "body = 1"));
    }
  }

  @Test
  void guardTable_isRefusedUntilItsColumnIsWidened() throws SQLException {
    TestDatabase database = TestDatabase.MARIADB;
    database.execute(Dialect.MYSQL.createTable(table).replace("token BIGINT", "token INT"));
    JdbcGuard guard = JdbcGuard.inTable(table);
    try (Connection connection = lenient(database)) {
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
