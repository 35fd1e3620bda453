package dev.holdfast.guard.fence.lease;

import dev.holdfast.guard.fence.statement.Execution;
import dev.holdfast.guard.fence.statement.SqlKind;
import dev.holdfast.guard.fence.statement.SqlScript;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlReset;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;

/**
 * Gives an auto-committed statement a transaction on PostgreSQL. The database's lock then works
 * behind a pooler, and is needed only after the statement.
 */
final class StatementTransaction {
  private StatementTransaction() {}

  /** A procedure may commit, and some DDL refuses a transaction. */
  static boolean fits(SqlKind kind, String sql, @Nullable SqlScript batch, SqlDialect dialect) {
    if (kind.compareTo(SqlKind.WRITE) > 0 && (kind != SqlKind.IMPLICIT_COMMIT || batch != null)) {
      return false;
    }
    return !(batch == null ? new SqlScript(dialect).add(sql) : batch).runsProcedure();
  }

  static @Nullable Object run(Connection driver, Statement statement, Execution execution)
      throws SQLException {
    int fetchSize = statement.getFetchSize();
    driver.setAutoCommit(false);
    // Turning auto-commit on commits, and the rollback is skipped after a success.
    try (SqlReset _ = () -> driver.setAutoCommit(true);
        SqlReset _ = fetchSize == 0 ? SqlReset.NONE : () -> statement.setFetchSize(fetchSize)) {
      // As with auto-commit, all rows are fetched at once. The commit would close a cursor.
      statement.setFetchSize(0);
      boolean succeeded = false;
      try {
        Object result = execution.run();
        driver.commit();
        succeeded = true;
        return result;
      } finally {
        if (!succeeded && !driver.isClosed()) {
          driver.rollback();
        }
      }
    }
  }
}
