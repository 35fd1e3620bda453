package dev.holdfast.jdbc.table;

import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The store's tables, as reached through one connection. Confined to the connection's thread. */
public final class Tables {

  private final Sql sql;
  private final Dialect dialect;
  private final TableNames names;
  private final ReloadGate.Pair gates;
  private final PostgresKeys keys;
  private @Nullable RowWriter writer;

  public Tables(
      Sql sql, Dialect dialect, TableNames names, ReloadGate.Pair gates, PostgresKeys keys) {
    this.sql = sql;
    this.dialect = dialect;
    this.names = names;
    this.gates = gates;
    this.keys = keys;
  }

  /** For a connection whose inserts never wait for a restore. */
  public Tables(Sql sql, Dialect dialect, TableNames names) {
    this(sql, dialect, names, new ReloadGate.Pair(Duration.ZERO), new PostgresKeys(names));
  }

  public Sql sql() {
    return sql;
  }

  public Dialect dialect() {
    return dialect;
  }

  public TableNames names() {
    return names;
  }

  ReloadGate.Pair gates() {
    return gates;
  }

  PostgresKeys keys() {
    return keys;
  }

  /** Looks up the table's keys, so that writes need not. Call it before the first write. */
  public void rememberKeys() throws SQLException {
    if (dialect == Dialect.POSTGRESQL) {
      keys.lookUp(sql);
    }
  }

  public SessionTable sessions() {
    return new SessionTable(this);
  }

  public PrimaryRows primaryRows() {
    return new PrimaryRows(this);
  }

  public RowReader reader() {
    return new RowReader(sql, dialect, names);
  }

  public RowWriter writer() {
    if (writer == null) {
      writer = dialect == Dialect.POSTGRESQL ? new PostgresWriter(this) : new InnoDbWriter(this);
    }
    return writer;
  }

  /** Throws {@link UnusableDatabaseException} if a replica responds. */
  public void requireWritable() throws SQLException {
    if (!sql.queryString("SELECT " + dialect.isReplica).equals("0")) {
      throw UnusableDatabaseException.replica();
    }
  }

  /** Returns a text that changes when another server process responds, or a table was replaced. */
  public String serverIdentity() throws SQLException {
    return sql.queryString(
        "SELECT CONCAT_WS(' ', %s, %s, %s)"
            .formatted(
                dialect.serverIdentity,
                dialect.tableIdentity(names.session()),
                dialect.tableIdentity(names.resource())));
  }
}
