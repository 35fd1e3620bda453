package dev.holdfast.sql;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A mark that the server removes when its transaction ends, even if that happens beneath every
 * proxy. It is a local setting or a savepoint, and some databases have neither. Confined to the
 * connection's thread.
 */
public final class TransactionMark {

  /** What the server has shown of the mark. A later constant overrides an earlier one. */
  public enum Seen {
    UNKNOWN,
    PRESENT,
    /** The transaction had failed, and could not show it. */
    UNREADABLE,
    GONE
  }

  /** How the mark was set, and so how it is read. */
  private enum Form {
    NONE,
    IN_BATCH,
    JDBC_SAVEPOINT,
    PLAIN_SQL
  }

  /** The name of a fenced call's mark. A {@code JdbcFence} inside that call has its own. */
  public static final String FENCED_CALL = "fenced";

  private final SqlRunner runner;
  private final SqlDialect dialect;
  private final Connection connection;
  private final String name;

  private Form form = Form.NONE;
  private boolean readOnly;
  private @Nullable Savepoint savepoint;
  private Seen seen = Seen.UNKNOWN;

  /** {@code connection} receives the savepoint if no batch does. */
  public TransactionMark(SqlRunner runner, Connection connection, String name) {
    this.runner = runner;
    this.dialect = runner.dialect();
    this.connection = connection;
    this.name = name;
  }

  /**
   * Marks a transaction that has had {@link SqlDialect#prepareTransaction}, which sets a setting.
   */
  public void add(SqlBatch batch) {
    boolean savepoints = isSavepoint() && batch.isPipelined();
    form = savepoints || dialect.has(Trait.LOCAL_SETTINGS) ? Form.IN_BATCH : Form.NONE;
    if (savepoints) {
      batch.execute("SAVEPOINT " + savepointName());
    }
  }

  /** Follows the batch. Uses JDBC, because SQL firewalls refuse the statement. */
  public void finishWithJdbc() throws SQLException {
    if (isSavepoint() && form == Form.NONE && !readOnly) {
      try {
        savepoint = connection.setSavepoint(savepointName());
        form = Form.JDBC_SAVEPOINT;
      } catch (SQLException error) {
        // MySQL's driver refuses it on a read-only connection, which has no writes to commit.
        if (!connection.isReadOnly()) {
          throw error;
        }
      }
    }
  }

  /** MySQL's driver could not release a savepoint once it has received the read-only flag. */
  public void setReadOnly(boolean flag) {
    readOnly = flag;
  }

  /** Whether {@link #read} adds no round trip to its further statements. */
  public boolean isInBatch() {
    return form == Form.IN_BATCH;
  }

  /** Like {@link #add}, in a transaction that was not prepared. {@link #finishWithSql} follows. */
  public void addSetting(SqlBatch batch) {
    dialect.setMark(batch, name);
    rearm();
  }

  /** Follows the batch. Uses SQL, because JDBC forbids {@code setSavepoint} under JTA. */
  public void finishWithSql() throws SQLException {
    if (isSavepoint()) {
      SqlTransactions.execute(connection, "SAVEPOINT " + savepointName());
      form = Form.PLAIN_SQL;
    }
  }

  /** If so, reading the mark also releases the application's savepoints. */
  public boolean isSavepoint() {
    return dialect.has(Trait.MARKS_BY_SAVEPOINT);
  }

  private String savepointName() {
    return "holdfast_" + name;
  }

  /** Asks the server for the mark, once, and runs further statements in the same batch. */
  public void read(Consumer<SqlBatch> further) throws SQLException {
    Form asked = form;
    forget();
    String release = "RELEASE SAVEPOINT " + savepointName();
    try {
      if (asked == Form.JDBC_SAVEPOINT) {
        connection.releaseSavepoint(savepoint);
      } else if (asked == Form.PLAIN_SQL && isSavepoint()) {
        SqlTransactions.execute(connection, release);
      } else if (asked == Form.PLAIN_SQL) {
        try (Statement statement = SqlTransactions.createStatement(runner.connection());
            ResultSet row = statement.executeQuery(dialect.markQuery(name))) {
          see(row.next() && row.getBoolean(1) ? Seen.PRESENT : Seen.GONE);
        }
      }
      runner.run(batch -> {
        if (asked == Form.IN_BATCH && isSavepoint()) {
          batch.execute(release);
        } else if (asked == Form.IN_BATCH) {
          batch.query(dialect.markQuery(name), row -> see(row[0] == 0 ? Seen.GONE : Seen.PRESENT));
        }
        further.accept(batch);
      });
      see(asked == Form.NONE ? Seen.UNKNOWN : Seen.PRESENT);
    } catch (SQLException error) {
      if (!dialect.isMissingSavepoint(error)) {
        throw error;
      }
      see(Seen.GONE);
      runner.run(further);
    }
  }

  public Seen seen() {
    return seen;
  }

  public void see(Seen now) {
    seen = now.compareTo(seen) > 0 ? now : seen;
  }

  /** Called when Holdfast has seen something that may end the transaction. */
  public void forget() {
    form = Form.NONE;
  }

  /** Called when the transaction is found to refuse all statements. */
  public void transactionFailed() {
    see(form == Form.NONE ? Seen.UNKNOWN : Seen.UNREADABLE);
    forget();
  }

  /** Discards the answer. Unlike a savepoint, a setting can be read again. */
  public void rearm() {
    seen = Seen.UNKNOWN;
    form = dialect.has(Trait.LOCAL_SETTINGS) ? Form.PLAIN_SQL : form;
  }
}
