package dev.holdfast.jdbc.table;

import java.sql.SQLException;
import java.time.Duration;

/** The store's tables, as reached through one connection. Confined to the connection's thread. */
public record Tables(Sql sql, Dialect dialect, TableNames names, ReloadGate.Pair gates) {

  /** For a connection whose inserts never wait for a restore. */
  public Tables(Sql sql, Dialect dialect, TableNames names) {
    this(sql, dialect, names, new ReloadGate.Pair(Duration.ZERO));
  }

  public SessionTable sessions() {
    return new SessionTable(this);
  }

  public RowReader reader() {
    return new RowReader(sql, dialect, names);
  }

  public RowWriter writer() {
    return dialect == Dialect.POSTGRESQL ? new PostgresWriter(this) : new InnoDbWriter(this);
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
