package dev.holdfast.guard.jdbc;

import static java.sql.Connection.TRANSACTION_READ_COMMITTED;
import static java.sql.Connection.TRANSACTION_REPEATABLE_READ;
import static java.sql.Connection.TRANSACTION_SERIALIZABLE;

import dev.holdfast.guard.testing.Database;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Databases with a guard table. Each starts on first use, once per test JVM, and stops when the JVM
 * exits. Tests use their own tables and resources.
 */
// The URL is assigned lazily, when the database starts.
@SuppressWarnings("ImmutableEnumChecker")
public enum GuardDatabase {
  POSTGRESQL,
  MARIADB,
  /** Available only if installed, for example by {@code dev/test-servers mysql}. */
  MYSQL,
  /** Runs in this JVM, with a TCP server for child processes. */
  H2,
  SQLITE;

  private static final AtomicInteger NAME_COUNTER = new AtomicInteger();

  private String url;

  private String launch() throws IOException {
    return switch (this) {
      case POSTGRESQL, MARIADB, MYSQL -> Database.valueOf(name()).serverUrl();
      case H2 -> Database.H2.serverUrl() + "guard;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=20000";
      case SQLITE -> {
        Path folder = Files.createTempDirectory("holdfast-sqlite-");
        Path file = folder.resolve("guard.db");
        // They are deleted in reverse order.
        folder.toFile().deleteOnExit();
        Stream.of("", "-wal", "-shm", "-journal").forEach(it -> new File(file + it).deleteOnExit());
        yield "jdbc:sqlite:" + file + "?journal_mode=WAL&busy_timeout=20000&synchronous=OFF";
      }
    };
  }

  private Stream<Integer> isolationLevels() {
    return this == SQLITE
        ? Stream.of(TRANSACTION_SERIALIZABLE)
        : Stream.of(
            TRANSACTION_READ_COMMITTED, TRANSACTION_REPEATABLE_READ, TRANSACTION_SERIALIZABLE);
  }

  /** Returns the JDBC URL, which other processes can use too. */
  public synchronized String url() {
    if (url == null) {
      try {
        url = launch();
        try (Connection connection = DriverManager.getConnection(url)) {
          JdbcGuard.create().createTable(connection);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      } catch (SQLException e) {
        throw new IllegalStateException(e);
      }
    }
    return url;
  }

  /** Opens a connection with auto-commit on. */
  public Connection connect() throws SQLException {
    return DriverManager.getConnection(url());
  }

  /** Opens a connection with auto-commit off. */
  public Connection begin() throws SQLException {
    Connection connection = connect();
    connection.setAutoCommit(false);
    return connection;
  }

  /** Executes one statement on a new connection. */
  public void execute(String sql) throws SQLException {
    try (Connection connection = connect();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  /** The databases that this run tests. */
  public static Stream<GuardDatabase> available() {
    return Stream.of(values()).filter(it -> it != MYSQL || Database.MYSQL.isAvailable());
  }

  /** MariaDB and, if it is available, MySQL. */
  static Stream<GuardDatabase> mysqlFamily() {
    return available().filter(it -> it == MARIADB || it == MYSQL);
  }

  /** Each available database with each of its isolation levels from READ COMMITTED upwards. */
  static Stream<Level> levels() {
    return available()
        .flatMap(database -> database.isolationLevels().map(level -> new Level(database, level)));
  }

  /** A database and an isolation level. */
  record Level(GuardDatabase database, int isolation) {

    @Override
    public String toString() {
      return database
          + switch (isolation) {
            case TRANSACTION_READ_COMMITTED -> " at READ COMMITTED";
            case TRANSACTION_REPEATABLE_READ -> " at REPEATABLE READ";
            default -> " at SERIALIZABLE";
          };
    }
  }

  /** Returns a table or resource name that is unique in this JVM. */
  public static String uniqueName(String prefix) {
    return prefix + ProcessHandle.current().pid() + "_" + NAME_COUNTER.incrementAndGet();
  }
}
