package dev.holdfast.testing.server;

import dev.holdfast.testing.Prerequisites;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The supported database servers, and how to start each in an empty folder.
 *
 * <p>Test data is disposable, so by default all of them run without fsync.
 */
public enum DatabaseProgram {
  /** PostgreSQL. If {@code HOLDFAST_TEST_POSTGRES} is set, it is the path of {@code postgres}. */
  POSTGRESQL("postgresql", "database system is ready to accept", "QUIT") {
    @Override
    String findExecutable(String program) {
      String chosen = System.getenv().getOrDefault("HOLDFAST_TEST_POSTGRES", "");
      return chosen.isEmpty()
          ? super.findExecutable(program)
          : Path.of(chosen).resolveSibling(program).toString();
    }

    @Override
    List<String> initCommand(Path data) {
      return List.of(
          findExecutable("initdb"),
          "--pgdata=" + data,
          "--username=holdfast",
          "--auth=trust",
          "--encoding=UTF8",
          "--no-locale",
          "--no-sync");
    }

    @Override
    List<String> command(Path data, int port) {
      return List.of(
          findExecutable("postgres"),
          "-D",
          data.toString(),
          "-p",
          Integer.toString(port),
          "-c",
          "listen_addresses=127.0.0.1",
          "-c",
          "unix_socket_directories=",
          "-c",
          "fsync=off",
          "-c",
          "synchronous_commit=off",
          "-c",
          "full_page_writes=off",
          "-c",
          "shared_buffers=16MB",
          // Retains enough write-ahead log for a standby to catch up from its base backup when it
          // first connects.
          "-c",
          "wal_keep_size=64MB");
    }

    @Override
    String jdbcUrl(int port) {
      return "jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=holdfast";
    }
  },

  /** MariaDB without grant tables, so every connection has all privileges. */
  MARIADB("mariadb-server-core", "ready for connections", "KILL") {
    @Override
    List<String> initCommand(Path data) {
      return List.of();
    }

    @Override
    List<String> command(Path data, int port) {
      return List.of(
          findExecutable("mariadbd"),
          "--no-defaults",
          "--skip-grant-tables",
          "--datadir=" + data,
          // A starting server deletes the temporary tables that it finds there.
          "--tmpdir=" + data.getParent(),
          "--bind-address=127.0.0.1",
          "--port=" + port,
          "--socket=" + data.resolveSibling("mariadb.sock"),
          "--pid-file=" + data.resolveSibling("mariadb.pid"),
          "--skip-log-bin",
          "--innodb-log-file-size=4M",
          "--innodb-buffer-pool-size=16M",
          "--innodb-flush-method=nosync",
          "--innodb-flush-log-at-trx-commit=0");
    }

    @Override
    String jdbcUrl(int port) {
      // The driver uses TLS by default from 4.0. With this spelling, a test can still add sslMode.
      return "jdbc:mariadb://127.0.0.1:"
          + port
          + "/holdfast?user=root&useSSL=false&createDatabaseIfNotExist=true";
    }
  },

  /**
   * MySQL 8.4, which Debian lacks: {@code HOLDFAST_TEST_MYSQL} is the path of its {@code mysqld}.
   * Check {@link #isAvailable()} first.
   */
  MYSQL("", "ready for connections", "KILL") {
    @Override
    public boolean isAvailable() {
      return isInstalled() || Prerequisites.areRequired();
    }

    private boolean isInstalled() {
      return !System.getenv().getOrDefault(MYSQL_VARIABLE, "").isEmpty();
    }

    @Override
    List<String> initCommand(Path data) {
      return mysqld(data, "--initialize-insecure");
    }

    @Override
    List<String> command(Path data, int port) {
      return mysqld(
          data,
          "--bind-address=127.0.0.1",
          "--port=" + port,
          "--socket=" + data.resolveSibling("mysql.sock"),
          "--pid-file=" + data.resolveSibling("mysql.pid"),
          "--mysqlx=OFF");
    }

    private List<String> mysqld(Path data, String... options) {
      if (!isInstalled()) {
        throw new IllegalStateException(
            "No MySQL: run dev/test-servers mysql, or set " + MYSQL_VARIABLE + ".");
      }
      Stream<String> common =
          Stream.of(
              System.getenv(MYSQL_VARIABLE),
              "--no-defaults",
              "--user=" + System.getProperty("user.name"),
              "--datadir=" + data,
              "--secure-file-priv=NULL",
              "--skip-log-bin",
              "--innodb-redo-log-capacity=8M",
              "--innodb-buffer-pool-size=32M",
              "--innodb-doublewrite=OFF",
              "--innodb-flush-method=nosync",
              "--innodb-flush-log-at-trx-commit=0");
      return Stream.concat(common, Stream.of(options)).toList();
    }

    // The server runs as the current user, because MySQL is installed in that user's cache folder,
    // which other users may not be able to read.
    @Override
    boolean runsUnprivileged() {
      return false;
    }

    @Override
    String jdbcUrl(int port) {
      return "jdbc:mysql://127.0.0.1:"
          + port
          + "/holdfast?user=root&createDatabaseIfNotExist=true&sslMode=DISABLED";
    }
  };

  private static final String MYSQL_VARIABLE = "HOLDFAST_TEST_MYSQL";

  private final String debianPackage;
  private final String readyMessage;
  private final String stopSignal;

  DatabaseProgram(String debianPackage, String readyMessage, String stopSignal) {
    this.debianPackage = debianPackage;
    this.readyMessage = readyMessage;
    this.stopSignal = stopSignal;
  }

  /**
   * Whether tests should use this server. Servers that {@code dev/test} installs always count as
   * available, so that their tests fail instead of being skipped if the server is missing.
   *
   * @return false only for an optional server that was not provided
   */
  public boolean isAvailable() {
    return true;
  }

  /** The options that turn fsync back on, so that every commit is synced to disk. */
  List<String> durableOptions() {
    return this == POSTGRESQL
        ? List.of("--fsync=on", "--synchronous_commit=on", "--full_page_writes=on")
        : List.of("--innodb-flush-method=fsync", "--innodb-flush-log-at-trx-commit=1");
  }

  /** Whether the server runs as another user when root starts it. */
  boolean runsUnprivileged() {
    return true;
  }

  /** The command that initializes the data folder; empty if the server does that itself. */
  abstract List<String> initCommand(Path data);

  abstract List<String> command(Path data, int port);

  abstract String jdbcUrl(int port);

  /** The log message that shows that the server is ready. */
  String readyMessage() {
    return readyMessage;
  }

  /** The signal that stops the server immediately and leaves nothing outside its folder. */
  String stopSignal() {
    return stopSignal;
  }

  String findExecutable(String program) {
    return Executables.find(program, debianPackage);
  }
}
