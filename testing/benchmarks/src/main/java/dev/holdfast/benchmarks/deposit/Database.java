package dev.holdfast.benchmarks.deposit;

import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.util.Locale;

/** A server for the accounts. Its options undo the test fixture's savings in memory and syncs. */
public enum Database {
  /** PostgreSQL, which syncs its log at each commit. */
  POSTGRESQL,
  /** MySQL, which syncs both the redo log and the binary log. */
  MYSQL;

  /** Returns the database with this name on the command line. */
  public static Database of(String name) {
    for (Database database : values()) {
      if (database.name().toLowerCase(Locale.ROOT).equals(name)) {
        return database;
      }
    }
    throw new IllegalArgumentException("'" + name + "' is neither postgresql nor mysql");
  }

  DatabaseServer start() {
    return switch (this) {
      case POSTGRESQL ->
          DatabaseServer.startOnDisk(
              DatabaseProgram.POSTGRESQL, "--shared_buffers=128MB", "--max_connections=150");
      case MYSQL ->
          DatabaseServer.startOnDisk(
              DatabaseProgram.MYSQL,
              "--log-bin=binlog",
              "--innodb-doublewrite=ON",
              "--innodb-buffer-pool-size=128M",
              "--innodb-redo-log-capacity=100M");
    };
  }

  /** A URL without driver options. The user has every privilege, such as REPLICATION CLIENT. */
  String url(int port, String name) {
    return switch (this) {
      case POSTGRESQL -> "jdbc:postgresql://127.0.0.1:" + port + "/" + name + "?user=holdfast";
      case MYSQL -> "jdbc:mysql://127.0.0.1:" + port + "/" + name + "?user=root";
    };
  }
}
