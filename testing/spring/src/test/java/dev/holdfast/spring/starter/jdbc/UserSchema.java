package dev.holdfast.spring.starter.jdbc;

import dev.holdfast.spi.Token;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.SharedServers;
import java.util.List;
import java.util.UUID;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** An empty schema on a shared server, and a user of the same name who needs a password. */
record UserSchema(DatabaseServer server, String name) {

  static final String PASSWORD = "s3cr3t&p@ss/word";

  private static final SharedServers SERVERS =
      SharedServers.untilExit(DatabaseServer::startWithLogins);

  static UserSchema create(DatabaseProgram program) {
    String name = "t" + UUID.randomUUID().toString().replace("-", "").substring(0, 20);
    UserSchema database = new UserSchema(SERVERS.get(program), name);
    JdbcTemplate admin = database.admin();
    if (database.isPostgres()) {
      admin.execute("CREATE USER %s PASSWORD '%s'".formatted(name, PASSWORD));
      admin.execute("CREATE SCHEMA %1$s AUTHORIZATION %1$s".formatted(name));
    } else {
      admin.execute("CREATE USER %s IDENTIFIED BY '%s'".formatted(name, PASSWORD));
      admin.execute("CREATE SCHEMA " + name);
      admin.execute("GRANT ALL ON %1$s.* TO %1$s".formatted(name));
    }
    return database;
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

  /** Leaves the user only the privileges to read and write the tables that exist now. */
  void revokeDdl() {
    String privileges = "GRANT SELECT, INSERT, UPDATE, DELETE ON ";
    List<String> statements =
        isPostgres()
            ? List.of(
                "ALTER SCHEMA %1$s OWNER TO holdfast",
                "GRANT USAGE ON SCHEMA %1$s TO %1$s",
                privileges + "ALL TABLES IN SCHEMA %1$s TO %1$s")
            : List.of("REVOKE ALL ON %1$s.* FROM %1$s", privileges + "%1$s.* TO %1$s");
    statements.forEach(statement -> admin().execute(statement.formatted(name)));
  }

  List<String> tables() {
    return admin()
        .queryForList(
            "SELECT table_name FROM information_schema.tables WHERE table_schema = ?",
            String.class,
            name);
  }

  /** Whether the table's only lock was written at or after the grant of this token. */
  boolean hasRecorded(long token, String resourceTable) {
    long version = admin().queryForObject("SELECT version FROM " + resourceTable, Long.class);
    return version >= Token.sequence(token);
  }

  boolean hasRecorded(long token) {
    return hasRecorded(token, name + ".holdfast_resource");
  }
}
