package dev.holdfast.jdbc.table;

import java.sql.SQLException;

/** The store's tables, as reached through one connection. Confined to the connection's thread. */
public record Tables(Sql sql, Dialect dialect, TableNames names) {

  public SessionTable sessions() {
    return new SessionTable(sql, dialect, names.session());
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

  /** Returns a text that changes when another server process responds. */
  public String serverIdentity() throws SQLException {
    return sql.queryString("SELECT " + dialect.serverIdentity);
  }
}
