package dev.holdfast.jdbc.table;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * Keeps a client from inserting a row that a dump of MariaDB or MySQL is about to insert. A dump
 * creates each table with its key, and locks it only with its next statement. While the gate is
 * closed, an insert therefore requires the rows that the client expects. If they stay absent, it
 * opens until the next write. Thread-safe.
 */
public final class ReloadGate {

  /** A client's gates, for any row of the resource table and for the row of the floor. */
  public record Pair(ReloadGate resources, ReloadGate floor) {

    /** {@code patience} is how long to wait for the rows of a new table. */
    public Pair(Duration patience) {
      this(new ReloadGate(patience), new ReloadGate(patience));
    }
  }

  /** A dump would have locked an older table long ago. */
  private static final int NEW_TABLE_SECONDS = 10;

  private final long patienceMicros;

  // Guarded by this. The last two identify the table that lacks its rows, and when that was seen.
  private boolean open = true;
  private String createdAt = "";
  private long absentSinceMicros;

  private ReloadGate(Duration patience) {
    patienceMicros = patience.toNanos() / 1000;
  }

  synchronized boolean isOpen() {
    return open;
  }

  /** Notes whether the table is known to have its rows. A gate without patience stays open. */
  synchronized void expectRows(boolean expected) {
    open = !expected || patienceMicros == 0;
    createdAt = "";
  }

  /** Opens the gate if the table, which was found without its rows, is not being restored. */
  void onRowsAbsent(Tables tables, String table) throws SQLException {
    List<String> created =
        new Schema(tables)
            .mysqlCatalog(
                "UNIX_TIMESTAMP(create_time)",
                "tables",
                "create_time > NOW() - INTERVAL " + NEW_TABLE_SECONDS + " SECOND",
                table);
    // Names the table, so that it fails if the catalog showed none because of a restore.
    long now =
        Long.parseLong(
            tables
                .sql()
                .queryString(
                    "SELECT %s, count(*) FROM %s WHERE FALSE"
                        .formatted(tables.dialect().clock, table)));
    synchronized (this) {
      if (!created.isEmpty() && !created.get(0).equals(createdAt)) {
        createdAt = created.get(0);
        absentSinceMicros = now;
      }
      open = created.isEmpty() || now - absentSinceMicros >= patienceMicros;
    }
  }
}
