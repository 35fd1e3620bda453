package dev.holdfast.guard.fence;

import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.SharedServers;

/**
 * A MariaDB server with system tables, which stored functions and a replication position need. It
 * starts on first use, and stops with the JVM.
 */
final class FullMariadb {

  private static final SharedServers SERVERS =
      SharedServers.untilExit(it -> DatabaseServer.startWithLogins(it, "--server-id=2"));

  private FullMariadb() {}

  /** Creates an empty database, and returns its JDBC URL. */
  static String create(String name) {
    return SERVERS.get(DatabaseProgram.MARIADB).raw().createSchema(name).url();
  }
}
