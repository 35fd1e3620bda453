package dev.holdfast.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.Prerequisites;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code doctor --guard} while a holder hangs in its guarded transaction. */
@Tag("slow")
class GuardCheckTest {

  @AutoClose private final LockClient client = LockClient.connect("memory:");

  private StoreFinding check(String url, String table) {
    return new GuardCheck(StoreAddress.parse(url), table).run(client, false);
  }

  /** The CLI has only MariaDB's driver, which also serves MySQL. */
  private static Connection connect(DatabaseServer server) throws SQLException {
    return DriverManager.getConnection(server.jdbcUrl().replace("jdbc:mysql", "jdbc:mariadb"));
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
  @CiCases("POSTGRESQL")
  void hungTransaction_isNamed_andAWarningOnceItBlocksAnother(DatabaseProgram program)
      throws Exception {
    Prerequisites.assume(program.isAvailable(), program + " is not installed");
    boolean postgres = program == DatabaseProgram.POSTGRESQL;
    try (DatabaseServer server =
            postgres ? DatabaseServer.start(program) : DatabaseServer.startWithLogins(program);
        Connection victim = connect(server);
        Connection hung = connect(server)) {
      String url = server.jdbcUrl();
      String reader =
          url.replaceAll("user=\\w+", "user=reader").replace("&createDatabaseIfNotExist=true", "");
      Sql sql = new Sql(hung);
      sql.update(
          "CREATE TABLE fences (resource %s PRIMARY KEY, token BIGINT)"
              .formatted(postgres ? "TEXT" : "VARBINARY(1024)"));
      sql.update("INSERT INTO fences VALUES ('free', 0)");
      sql.update("CREATE USER reader");
      sql.update("GRANT SELECT ON fences TO reader");
      assertThat(check(reader, "fences").detail()).startsWith("fences has accepted");

      String blocker =
          sql.queryString(
                  postgres
                      ? "SELECT 'pid ' || pg_backend_pid()"
                      : "SELECT CONCAT('connection ', CONNECTION_ID())")
              + " (";
      String insert = "INSERT INTO fences VALUES ('s3cret', 0)";
      hung.setAutoCommit(false);
      sql.update(insert);
      StoreFinding alone = check(url, "fences");
      assertThat(alone.detail()).contains("no transaction waits", blocker);
      assertThat(alone.status()).isEqualTo(Status.OK);

      FutureTask<Integer> next = new FutureTask<>(() -> new Sql(victim).update(insert));
      new Thread(next).start();
      await()
          .atMost(Duration.ofSeconds(30))
          .until(
              () -> check(url, "fences"),
              found ->
                  found.status() == Status.WARNING
                      && found.detail().startsWith("the table has locks of " + blocker));
      assertThat(check(url, postgres ? "public.fences" : "holdfast.fences").detail())
          .startsWith("the table has locks of " + blocker)
          .doesNotContain("s3cret");
      StoreFinding unprivileged = check(reader, "fences");
      assertThat(unprivileged.detail()).contains(postgres ? blocker : "the PROCESS privilege");
      assertThat(unprivileged.status()).isEqualTo(Status.WARNING);

      hung.rollback();
      assertThat(next.get()).isOne();
      assertThat(check(url, "fences").detail()).startsWith("fences has accepted");

      // More victims than are listed, on a row that is too old to be probed.
      sql.update(
          IntStream.range(0, 6000)
              .mapToObj(i -> "('" + i + "', 0)")
              .collect(Collectors.joining(",", "INSERT INTO fences VALUES ", "")));
      hung.commit();
      String update = "UPDATE fences SET token = -1 WHERE resource = 'free'";
      sql.update(update);
      for (int i = 0; i < 8; i++) {
        new Thread(
                new FutureTask<>(() -> {
                  try (Connection another = connect(server)) {
                    return new Sql(another).update(update);
                  }
                }))
            .start();
      }
      StoreFinding crowded =
          await()
              .atMost(Duration.ofSeconds(30))
              .pollInterval(Duration.ofMillis(500))
              .until(() -> check(url, "fences"), found -> found.detail().contains("which waits"));
      assertThat(crowded.detail()).startsWith("the table has locks of " + blocker);
    }
  }
}
