package dev.holdfast.guard.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.StaleTokenException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests {@link FencedTable}, which stores each row's highest fencing token in the row's {@code
 * fence} column.
 */
class FencedTableTest {

  private static final int ID = 42;
  private static final int MISSING_ID = 43;

  private final String table = GuardDatabase.uniqueName("report");
  private final FencedTable reports = FencedTable.of(table, "id", "fence");

  private void create(GuardDatabase database) throws SQLException {
    database.execute(
        "CREATE TABLE " + table + " (id INT NOT NULL, body VARCHAR(100), fence BIGINT DEFAULT 0)");
    database.execute("INSERT INTO " + table + " (id, body) VALUES (42, 'first')");
  }

  private String body(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery("SELECT body FROM " + table + " WHERE id = 42")) {
      return rows.next() ? rows.getString(1) : "none";
    }
  }

  @ParameterizedTest
  @EachDatabase
  void update_acceptsHigherOrEqualToken_rejectsLowerToken(GuardDatabase database)
      throws SQLException {
    create(database);
    try (Connection connection = database.connect()) {
      assertThat(reports.update(connection, ID, 33, "body = ?", "by 33")).isTrue();
      assertThat(reports.update(connection, ID, 34, "body = ?", "by 34")).isTrue();
      assertThat(reports.update(connection, ID, 34, "body = ?", "again")).isTrue();
      assertThat(reports.update(connection, ID, 34, "body = ?", "again")).isTrue();
      assertThatThrownBy(() -> reports.update(connection, ID, 33, "body = ?", "late"))
          .isInstanceOfSatisfying(
              StaleTokenException.class,
              refusal -> {
                assertThat(refusal.token()).isEqualTo(33);
                assertThat(refusal.acceptedToken()).isEqualTo(34);
              })
          .hasMessageContaining(table + " id 42");
      assertThat(body(connection)).isEqualTo("again");
      assertThat(reports.update(connection, ID, 35, "body = ?", (Object[]) null)).isTrue();
      assertThat(body(connection)).isNull();
    }
  }

  /**
   * Some drivers would bind the remaining parameters to the wrong positions, and update the wrong
   * row.
   */
  @ParameterizedTest
  @EachDatabase
  void wrongNumberOfValues_isRejected(GuardDatabase database) throws SQLException {
    create(database);
    database.execute("INSERT INTO " + table + " (id, body) VALUES (33, 'other')");
    try (Connection connection = database.connect()) {
      reports.update(connection, ID, 34, "body = 'by ?' -- the first?", new Object[0]);
      for (Object[] values : new Object[][] {{}, {"new", 77}}) {
        assertThatThrownBy(() -> reports.update(connection, ID, 33, "body = ?", values))
            .isInstanceOf(IllegalArgumentException.class)
            .hasMessageContaining("expected 1, got " + values.length);
      }
      assertThat(body(connection)).isEqualTo("by ?");
      assertThat(reports.update(connection, 33, 1, "body = ?", "untouched")).isTrue();
    }
  }

  @Test
  void writeSuppressedByATrigger_throws() throws SQLException {
    GuardDatabase database = GuardDatabase.POSTGRESQL;
    create(database);
    database.execute("UPDATE " + table + " SET fence = 34");
    database.execute(
        "CREATE FUNCTION skip_%1$s() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'"
            .formatted(table));
    database.execute(
        "CREATE TRIGGER skip BEFORE UPDATE OR DELETE ON %1$s FOR EACH ROW EXECUTE FUNCTION skip_%1$s()"
            .formatted(table));
    try (Connection connection = database.connect()) {
      for (long token : new long[] {34, 35}) {
        assertThatThrownBy(() -> reports.update(connection, ID, token, "body = ?", "x"))
            .isInstanceOf(SQLException.class)
            .hasMessageContaining("was not written");
        assertThatThrownBy(() -> reports.delete(connection, ID, token))
            .isInstanceOf(SQLException.class);
      }
    }
  }

  @ParameterizedTest
  @EachDatabase
  void missingRow_returnsFalse(GuardDatabase database) throws SQLException {
    create(database);
    try (Connection connection = database.connect()) {
      assertThat(reports.update(connection, MISSING_ID, 33, "body = ?", "x")).isFalse();
      assertThat(reports.delete(connection, MISSING_ID, 33)).isFalse();
      connection.setAutoCommit(false);
      assertThat(reports.check(connection, MISSING_ID, 33)).isFalse();
      connection.rollback();
    }
  }

  @ParameterizedTest
  @EachDatabase
  void deleteWithAStaleToken_isRefused(GuardDatabase database) throws SQLException {
    create(database);
    try (Connection connection = database.connect()) {
      reports.update(connection, ID, 34, "body = ?", "by 34");
      assertThatThrownBy(() -> reports.delete(connection, ID, 33))
          .isInstanceOf(StaleTokenException.class);
      assertThat(reports.delete(connection, ID, 34)).isTrue();
      assertThat(body(connection)).isEqualTo("none");
    }
  }

  @ParameterizedTest
  @EachDatabase
  void rollback_restoresValueAndFence(GuardDatabase database) throws SQLException {
    create(database);
    try (Connection connection = database.begin()) {
      reports.check(connection, ID, 40);
      reports.update(connection, ID, 40, "body = ?", "by 40");
      connection.rollback();
      assertThat(reports.update(connection, ID, 33, "body = ?", "by 33")).isTrue();
      connection.commit();
      assertThat(body(connection)).isEqualTo("by 33");
      connection.rollback();
    }
  }

  /**
   * The later holder's read stays valid: after its check, the earlier holder's write is refused.
   */
  @ParameterizedTest
  @EachDatabase
  void check_blocksAndThenRejectsAnEarlierHolder(GuardDatabase database) throws Exception {
    create(database);
    ExecutorService executor = Executors.newSingleThreadExecutor();
    CountDownLatch writeStarted = new CountDownLatch(1);
    try (Connection laterHolder = database.begin()) {
      assertThat(reports.check(laterHolder, ID, 34)).isTrue();
      Future<Boolean> earlierWrite =
          executor.submit(() -> {
            try (Connection connection = database.connect()) {
              writeStarted.countDown();
              return reports.update(connection, ID, 33, "body = ?", "late");
            }
          });
      assertThat(writeStarted.await(10, TimeUnit.SECONDS)).isTrue();
      String bodyBeforeUpdate = body(laterHolder);
      reports.update(laterHolder, ID, 34, "body = ?", bodyBeforeUpdate + " and more");
      laterHolder.commit();

      assertThatThrownBy(() -> earlierWrite.get(30, TimeUnit.SECONDS))
          .hasCauseInstanceOf(StaleTokenException.class);
      assertThat(body(laterHolder)).isEqualTo("first and more");
      laterHolder.rollback();
    } finally {
      executor.shutdownNow();
    }
  }

  @ParameterizedTest
  @EachDatabase
  void nullFenceAndDuplicateKey_haveDistinctErrors(GuardDatabase database) throws SQLException {
    create(database);
    database.execute("INSERT INTO " + table + " (id, body, fence) VALUES (44, 'x', NULL)");
    database.execute("INSERT INTO " + table + " (id, body, fence) VALUES (45, 'x', 0)");
    database.execute("INSERT INTO " + table + " (id, body, fence) VALUES (45, 'y', 0)");
    try (Connection connection = database.begin()) {
      assertThatThrownBy(() -> reports.update(connection, 44, 33, "body = ?", "y"))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("NOT NULL DEFAULT 0");
      connection.rollback();
      assertThatThrownBy(() -> reports.update(connection, 45, 33, "body = ?", "z"))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("matches 2 rows instead of one");
      connection.rollback();
    }
  }

  /**
   * With {@code useAffectedRows=true}, the update count is zero if the row already has the new
   * values.
   */
  @ParameterizedTest
  @MethodSource("dev.holdfast.guard.jdbc.GuardDatabase#mysqlFamily")
  void connectionThatCountsChangedRowsOnly_acceptsAnIdenticalWrite(GuardDatabase database)
      throws SQLException {
    create(database);
    String url = database.url() + "&useAffectedRows=true";
    JdbcGuard guard = JdbcGuard.create();
    try (Connection connection = DriverManager.getConnection(url)) {
      assertThat(reports.update(connection, ID, 34, "body = ?", "same")).isTrue();
      assertThat(reports.update(connection, ID, 34, "body = ?", "same")).isTrue();
      assertThatThrownBy(() -> reports.update(connection, ID, 33, "body = ?", "same"))
          .isInstanceOf(StaleTokenException.class);
      connection.setAutoCommit(false);
      for (long token : new long[] {34, 34, 35}) {
        guard.check(connection, table, token);
      }
      assertThatThrownBy(() -> guard.check(connection, table, 34))
          .isInstanceOf(StaleTokenException.class);
      connection.rollback();
    }
  }

  @Test
  void checkOutsideOfATransaction_andWrongArguments_areRefused() throws SQLException {
    create(GuardDatabase.H2);
    try (Connection connection = GuardDatabase.H2.connect()) {
      assertThatThrownBy(() -> reports.check(connection, ID, 33))
          .isInstanceOf(IllegalStateException.class);
      assertThatThrownBy(() -> reports.update(connection, ID, 0, "body = ?", "x"))
          .isInstanceOf(IllegalArgumentException.class);
    }
    assertThatThrownBy(() -> FencedTable.of("report", "id = 1 OR id", "fence"))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> FencedTable.of("report", "id", "fence, x"))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
