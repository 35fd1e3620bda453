package dev.holdfast.testing.server;

import dev.holdfast.testing.process.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * A real Pgpool-II on a free loopback port, in front of a PostgreSQL primary and its streaming
 * standby. It sends every query that it may balance to the standby, however far that lags, and
 * serves 24 clients at a time.
 *
 * <p>Close it before this JVM exits, so that it can end its worker processes. Not thread-safe.
 */
public final class Pgpool implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int BIND_ATTEMPTS_MAX = 10;

  private static final String CONFIGURATION =
      """
      backend_clustering_mode = 'streaming_replication'
      listen_addresses = '127.0.0.1'
      port = %2$d
      # Version 4.4 renamed this setting. Each version ignores the name that it does not know.
      socket_dir = '%1$s'
      unix_socket_directories = '%1$s'
      pcp_listen_addresses = ''
      pcp_socket_dir = '%1$s'
      pid_file_name = '%1$s/pgpool.pid'
      logdir = '%1$s'
      pool_passwd = ''
      num_init_children = 24
      max_pool = 1
      backend_hostname0 = '127.0.0.1'
      backend_port0 = %3$d
      backend_weight0 = 0
      backend_flag0 = 'ALWAYS_PRIMARY|DISALLOW_TO_FAILOVER'
      backend_hostname1 = '127.0.0.1'
      backend_port1 = %4$d
      backend_weight1 = 1
      backend_flag1 = 'DISALLOW_TO_FAILOVER'
      load_balance_mode = on
      sr_check_period = 0
      sr_check_user = 'holdfast'
      """;

  private final Path folder;
  private final int port;
  private final ServerProcess process;

  private Pgpool(DatabaseServer primary, DatabaseServer standby, String... settings)
      throws IOException {
    String program = Executables.find("pgpool", "pgpool2");
    folder = Files.createTempDirectory("holdfast-pgpool-");
    UnprivilegedUser.chown(folder);
    port = Ports.free();
    Path configuration =
        Files.writeString(
            folder.resolve("pgpool.conf"),
            CONFIGURATION.formatted(folder, port, primary.port(), standby.port())
                + String.join("\n", settings)
                + "\n");
    Path administrators = Files.writeString(folder.resolve("pcp.conf"), "");
    // If this JVM dies, SIGKILL would leave the worker processes running. SIGQUIT ends them too.
    List<String> command =
        List.of(
            "setpriv",
            "--pdeathsig",
            "QUIT",
            program,
            "--dont-detach",
            "--config-file=" + configuration,
            "--pcp-file=" + administrators);
    process = ServerProcess.start("pgpool-" + port, UnprivilegedUser.command(command), folder);
  }

  /**
   * Starts a load balancer. Close it before its servers.
   *
   * @param standby from {@link DatabaseServer#startStandby}
   * @param settings further lines of {@code pgpool.conf}
   */
  public static Pgpool inFrontOf(
      DatabaseServer primary, DatabaseServer standby, String... settings) {
    // Another process may bind the port after it was chosen. Pgpool-II then exits.
    for (int attempt = 1; ; attempt++) {
      Pgpool pgpool;
      try {
        pgpool = new Pgpool(primary, standby, settings);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      if (pgpool.process.awaitReady(
          TIMEOUT, () -> pgpool.logTail().contains("successfully started"))) {
        return pgpool;
      }
      String log = pgpool.logTail();
      pgpool.close();
      if (attempt == BIND_ATTEMPTS_MAX) {
        throw new IllegalStateException("Pgpool-II did not start:\n" + log);
      }
    }
  }

  /** The JDBC URL, for a user with all privileges. */
  public String jdbcUrl() {
    return DatabaseProgram.POSTGRESQL.jdbcUrl(port);
  }

  public int port() {
    return port;
  }

  /** The last lines of its log. */
  public String logTail() {
    return process.logTail();
  }

  /** Stops it with its worker processes, and deletes its folder. */
  @Override
  public void close() {
    if (process.child().isAlive()) {
      process.child().signal("QUIT");
      process.child().awaitExit(TIMEOUT);
    }
    try {
      FileTree.delete(folder);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
