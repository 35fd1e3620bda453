package dev.holdfast.spring.starter.jdbc;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * An empty schema on a shared server. On PostgreSQL, it belongs to a user of the same name, who
 * must give the password.
 */
record TestDatabase(DatabaseServer server, String name) {

  static final String PASSWORD = "s3cr3t&p@ss/word";

  // Guarded by this class's monitor.
  private static final Map<DatabaseProgram, DatabaseServer> SERVERS =
      new EnumMap<>(DatabaseProgram.class);

  static TestDatabase create(DatabaseProgram program) {
    assumeTrue(program.isAvailable(), "Run by dev/test-servers");
    String name = "t" + UUID.randomUUID().toString().replace("-", "").substring(0, 20);
    TestDatabase database = new TestDatabase(server(program), name);
    JdbcTemplate admin = database.admin();
    if (program != DatabaseProgram.MARIADB) {
      String keyword = database.isPostgres() ? "PASSWORD" : "IDENTIFIED BY";
      admin.execute("CREATE USER %s %s '%s'".formatted(name, keyword, PASSWORD));
    }
    admin.execute(
        "CREATE SCHEMA " + name + (database.isPostgres() ? " AUTHORIZATION " + name : ""));
    if (program == DatabaseProgram.MYSQL) {
      admin.execute("GRANT ALL ON *.* TO " + name);
    }
    return database;
  }

  private static synchronized DatabaseServer server(DatabaseProgram program) {
    return SERVERS.computeIfAbsent(program, TestDatabase::start);
  }

  private static DatabaseServer start(DatabaseProgram program) {
    DatabaseServer server =
        program == DatabaseProgram.POSTGRESQL
            ? DatabaseServer.startWith(program, "--hba_file=" + passwordRules())
            : DatabaseServer.start(program);
    Runtime.getRuntime().addShutdownHook(new Thread(server::close));
    return server;
  }

  private static Path passwordRules() {
    try {
      Path file = Files.createTempFile("holdfast-hba-", ".conf");
      file.toFile().deleteOnExit();
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
      return Files.writeString(file, "host all holdfast all trust\nhost all all all password\n");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  boolean isPostgres() {
    return server.program() == DatabaseProgram.POSTGRESQL;
  }

  /** The JDBC URL, without a login. PostgreSQL finds the schema by the user's name. */
  String url() {
    return server.jdbcUrl().replaceFirst("/\\w+\\?.*", isPostgres() ? "/postgres" : "/" + name);
  }

  /** The properties of an application that keeps its data and its locks here. */
  List<String> properties() {
    return List.of(
        "holdfast.store=jdbc",
        "spring.datasource.url=" + url(),
        "spring.datasource.username=" + name,
        "spring.datasource.password=" + PASSWORD);
  }

  /** Has all privileges, and needs table names with their schema. */
  JdbcTemplate admin() {
    return new JdbcTemplate(new DriverManagerDataSource(server.jdbcUrl()));
  }

  List<String> tables() {
    return admin()
        .queryForList(
            "SELECT table_name FROM information_schema.tables WHERE table_schema = ?",
            String.class,
            name);
  }

  /** Returns the fencing token that the database has recorded for its only lock. */
  long recordedToken(String resourceTable) {
    return admin().queryForObject("SELECT fence FROM " + resourceTable, Long.class);
  }

  long recordedToken() {
    return recordedToken(name + ".holdfast_resource");
  }
}
