package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.cli.report.Json;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RawDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The CLI as real processes on real SQL databases, with the drivers that its packages include. */
@Tag("slow")
class SqlTest {

  private static final String PASSWORD = "s3cret";
  private static final String WRONG_PASSWORD = "s3cret-wrong";

  @TempDir Path folder;

  @AfterEach
  void tearDown() {
    CliProcess.killAllIn(folder);
  }

  @Test
  void postgresql_servesEveryCommand_andChecksPasswords() throws Exception {
    Path rules =
        Files.writeString(
            Files.createTempFile("holdfast-hba-", ".conf"),
            "host all holdfast 127.0.0.1/32 trust\nhost all app 127.0.0.1/32 scram-sha-256\n");
    // The server may run as another user.
    assertThat(rules.toFile().setReadable(true, false)).isTrue();
    try (DatabaseServer server =
        DatabaseServer.startWith(DatabaseProgram.POSTGRESQL, "--hba_file=" + rules)) {
      server
          .raw()
          .execute(
              "CREATE USER app PASSWORD '" + PASSWORD + "'",
              "GRANT CREATE ON SCHEMA public TO app");
      String address = "postgresql://%s127.0.0.1:" + server.port() + "/postgres";

      checkCommands(address, server.jdbcUrl(), "PostgreSQL");
      checkPasswords(address);
    } finally {
      Files.delete(rules);
    }
  }

  @Test
  void mariadb_servesEveryCommand() throws Exception {
    try (DatabaseServer server = DatabaseServer.start(DatabaseProgram.MARIADB)) {
      // Connecting creates the database.
      server.raw().execute();

      checkCommands(
          "mariadb://%s127.0.0.1:" + server.port() + "/holdfast", server.jdbcUrl(), "MariaDB");
    }
  }

  /** MySQL's default authentication needs TLS or a key exchange for a user's first login. */
  @Test
  @Tag("full")
  void onMysql_theMariadbDriverLogsIn_andServesEveryCommand() throws Exception {
    assumeTrue(DatabaseProgram.MYSQL.isAvailable(), "No MySQL; dev/test --ci installs it");
    try (DatabaseServer server = DatabaseServer.start(DatabaseProgram.MYSQL)) {
      String admin = server.jdbcUrl().replace("jdbc:mysql:", "jdbc:mariadb:");
      new RawDatabase(admin)
          .execute(
              "CREATE USER app IDENTIFIED BY '" + PASSWORD + "'",
              "GRANT CREATE, SELECT, INSERT, UPDATE, DELETE ON holdfast.* TO app");
      String address = "mysql://%s127.0.0.1:" + server.port() + "/holdfast";

      checkCommands(address, admin, "MySQL");
      checkPasswords(address);
    }
  }

  /** The address has a placeholder for the login. */
  private void checkCommands(String address, String adminUrl, String product) throws Exception {
    String url = withLogin(address, "app:" + PASSWORD);
    assertThat(run(url, "run job -- true", 69).err().lines())
        .singleElement()
        .asString()
        .contains("holdfast_session does not exist", "createTables=true");

    CliProcess holder = command(url + "&createTables=true", "run job --json -- sleep 600").start();
    holder.awaitErr("acquired");
    String rowsInUse = "SELECT count(*) FROM holdfast_resource WHERE length(state) > 0";
    assertThat(new RawDatabase(adminUrl).query(rowsInUse)).isEqualTo("1");

    run(url, "run job --wait 0 -- true", 75);
    assertThat(run(url, "ls", 0).out()).contains("job");
    assertThat(run(url, "show job", 0).out()).contains("pid " + holder.pid());
    CliProcess.Result release = run(url, "release job --any-holder --json", 0);
    assertThat(Json.object(release.out().strip())).containsEntry("outcome", "released");
    // Parsing fails on a driver's log line.
    assertThat(holder.awaitExit().expect(79).events().toString()).doesNotContain(PASSWORD);

    CliProcess.Result doctor = run(url, "doctor", 0);
    assertThat(doctor.out()).contains(product, "passed to a waiter");
    assertThat(doctor.err()).isEmpty();
  }

  private void checkPasswords(String address) throws IOException {
    Files.writeString(folder.resolve("right"), PASSWORD + "\n");
    Files.writeString(folder.resolve("wrong"), WRONG_PASSWORD + "\n");
    String wrongJdbcUrl = jdbcUrl(address, WRONG_PASSWORD);
    for (String url : List.of(withLogin(address, "app:" + WRONG_PASSWORD), wrongJdbcUrl)) {
      assertThat(run(url, "run job --verbose -- true", 69).err()).contains("refused the login");
    }
    assertThat(run(wrongJdbcUrl, "doctor --json", 69).out()).contains("refused the login");

    assertThat(
            run(wrongJdbcUrl, "run job --password-file right -- printenv HOLDFAST_STORE", 0).out())
        .contains("127.0.0.1");
    command(withLogin(address, "app"), "run job -- true")
        .environment("HOLDFAST_PASSWORD_FILE", "right")
        .run()
        .expect(0);
    command(jdbcUrl(address, PASSWORD), "run job -- true")
        .environment("HOLDFAST_PASSWORD_FILE", "wrong")
        .run()
        .expect(0);
  }

  private static String withLogin(String address, String login) {
    return address.formatted(login + "@") + CliProcess.LONG_CONNECT_TIMEOUT;
  }

  private static String jdbcUrl(String address, String password) {
    return "jdbc:%s%s&user=app&password=%s"
        .formatted(address.formatted(""), CliProcess.LONG_CONNECT_TIMEOUT, password);
  }

  private CliProcess.Builder command(String url, String line) {
    return CliProcess.command(folder, line.split(" ", -1)).environment("HOLDFAST_URL", url);
  }

  private CliProcess.Result run(String url, String line, int exitCode) throws IOException {
    CliProcess.Result result = command(url, line).run().expect(exitCode);
    assertThat(result.out() + result.err()).doesNotContain(PASSWORD);
    return result;
  }
}
