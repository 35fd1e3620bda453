package dev.holdfast.testing.server;

import dev.holdfast.testing.process.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * A real PgBouncer in transaction mode on a free loopback port, in front of a PostgreSQL server.
 * Its other settings are the defaults, so all clients share 20 server connections.
 *
 * <p>It is killed when this JVM exits. Not thread-safe.
 */
public final class PgBouncer implements AutoCloseable {

  private static final Duration READY_TIMEOUT = Duration.ofSeconds(30);
  private static final int BIND_ATTEMPTS_MAX = 10;

  private static final String CONFIGURATION =
      """
      [databases]
      * = host=127.0.0.1 port=%d

      [pgbouncer]
      listen_addr = 127.0.0.1
      listen_port = %d
      unix_socket_dir =
      auth_type = trust
      auth_file = users.txt
      pool_mode = transaction
      """;

  private final Path folder;
  private final int port;
  private final ServerProcess process;

  private PgBouncer(int serverPort) throws IOException {
    String program = Executables.find("pgbouncer", "pgbouncer");
    folder = Files.createTempDirectory("holdfast-pgbouncer-");
    UnprivilegedUser.chown(folder);
    port = Ports.free();
    Files.writeString(folder.resolve("users.txt"), "\"holdfast\" \"\"\n");
    Path configuration = folder.resolve("pgbouncer.ini");
    Files.writeString(configuration, CONFIGURATION.formatted(serverPort, port));
    List<String> command = UnprivilegedUser.command(List.of(program, configuration.toString()));
    process = ServerProcess.start("pgbouncer-" + port, command, folder);
  }

  /** Starts a pooler for a PostgreSQL server. Close it before that server. */
  public static PgBouncer inFrontOf(DatabaseServer server) {
    if (server.program() != DatabaseProgram.POSTGRESQL) {
      throw new IllegalArgumentException("PgBouncer needs PostgreSQL, not " + server.program());
    }
    return inFrontOf(server.port());
  }

  /** Starts a pooler for the PostgreSQL server, or a proxy of one, on a loopback port. */
  public static PgBouncer inFrontOf(int serverPort) {
    // Another process may bind the port after it was chosen. PgBouncer then exits.
    for (int attempt = 1; ; attempt++) {
      PgBouncer pooler;
      try {
        pooler = new PgBouncer(serverPort);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      if (pooler.process.awaitReady(READY_TIMEOUT, () -> pooler.logTail().contains("process up"))) {
        return pooler;
      }
      String log = pooler.logTail();
      pooler.close();
      if (attempt == BIND_ATTEMPTS_MAX) {
        throw new IllegalStateException("PgBouncer did not start:\n" + log);
      }
    }
  }

  /** The JDBC URL, for a user with all privileges. It sets no pooler-specific driver options. */
  public String jdbcUrl() {
    return DatabaseProgram.POSTGRESQL.jdbcUrl(port);
  }

  public int port() {
    return port;
  }

  /** The last lines of the pooler's log. */
  public String logTail() {
    return process.logTail();
  }

  /** Stops the pooler and deletes its folder. */
  @Override
  public void close() {
    process.close();
    try {
      FileTree.delete(folder);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
