package dev.holdfast.guard.fence;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;

/**
 * A MariaDB server with system tables, which stored functions and a replication position need. It
 * starts on first use, and stops with the JVM.
 */
final class FullMariadb {

  private static final DatabaseServer SERVER =
      DatabaseServer.startWithLogins(DatabaseProgram.MARIADB, "--server-id=2");

  static {
    Runtime.getRuntime().addShutdownHook(new Thread(SERVER::close));
  }

  private FullMariadb() {}

  /** Creates an empty database, and returns its JDBC URL. */
  static String create(String name) {
    Database.jdbc(SERVER.jdbcUrl()).execute("CREATE SCHEMA " + name);
    return SERVER.jdbcUrl().replace("/holdfast?", "/" + name + "?");
  }
}
