package dev.holdfast.testing.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The supported database servers, and how to start each in an empty folder.
 *
 * <p>Test data is disposable, so by default all of them run without fsync.
 */
public enum DatabaseProgram {
  /** PostgreSQL. */
  POSTGRESQL("postgresql", "database system is ready to accept", "QUIT") {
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
          // Keeps the write-ahead log that a standby needs between its base backup and its first
          // connection.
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
      return "jdbc:mariadb://127.0.0.1:"
          + port
          + "/holdfast?user=root&createDatabaseIfNotExist=true";
    }
  },

  /**
   * MySQL 8.4, which Debian lacks: {@code HOLDFAST_TEST_MYSQL} is the path of its {@code mysqld}.
   * Check {@link #isAvailable()} first.
   */
  MYSQL("", "ready for connections", "KILL") {
    @Override
    public boolean isAvailable() {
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
      if (!isAvailable()) {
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

    /**
     * The server runs as the current user, because MySQL is installed in that user's cache folder,
     * which other users may not be able to read.
     */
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

  /** The options that undo the fast settings, so that every commit is synced to disk. */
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

  /**
   * Searches the PATH and Debian's install folders. On Debian, PostgreSQL's programs are not on the
   * PATH, and MariaDB's are only on root's PATH.
   */
  String findExecutable(String program) {
    Stream<Path> path =
        Stream.of(System.getenv("PATH").split(":", -1)).map(Path::of).map(Path::toAbsolutePath);
    return Stream.of(path, postgresBinFolders(), Stream.of(Path.of("/usr/sbin")))
        .flatMap(folders -> folders)
        .map(folder -> folder.resolve(program))
        .filter(Files::isExecutable)
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalStateException(
                    "No %s found: install the package %s, as dev/test does."
                        .formatted(program, debianPackage)))
        .toString();
  }

  private static Stream<Path> postgresBinFolders() {
    Path versions = Path.of("/usr/lib/postgresql");
    if (!Files.isDirectory(versions)) {
      return Stream.empty();
    }
    try (Stream<Path> found = Files.list(versions)) {
      return found.map(version -> version.resolve("bin")).toList().stream();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
