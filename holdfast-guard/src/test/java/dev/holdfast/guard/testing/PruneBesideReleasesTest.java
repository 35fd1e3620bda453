package dev.holdfast.guard.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.jdbc.GuardDatabase;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.jdbc.PlainBanks;
import dev.holdfast.guard.jdbc.PrunedTable;
import dev.holdfast.testing.ReleaseBuild;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A client of an earlier release, whose guard row is pruned in the middle of its call. */
@Tag("full")
class PruneBesideReleasesTest {

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  static Stream<Arguments> clients() {
    return EarlierRelease.compared().stream()
        .flatMap(release ->
            Stream.of(GuardDatabase.POSTGRESQL, GuardDatabase.MARIADB)
                .map(database -> Arguments.of(release, database)));
  }

  @ParameterizedTest
  @MethodSource("clients")
  void call_commits_andStoresItsTokenAgain(EarlierRelease earlier, GuardDatabase database)
      throws Exception {
    try (PrunedTable table = new PrunedTable(database);
        LineProcess client = start(earlier, database.url(), table.guard.table());
        Connection connection = database.connect()) {
      long token = Long.parseLong(client.await("paused ", TIMEOUT).substring("paused ".length()));
      table.age();
      assertThat(table.prune()).isOne();

      client.send("continue");

      assertThat(client.awaitExit(TIMEOUT)).as("%s", client.errorLines()).isZero();
      assertThat(table.guard.acceptedToken(connection, "leader")).hasValue(token);
      assertThat(table.prune()).isZero();
      String entries = "SELECT COUNT(*) FROM " + table.guard.table() + "_log";
      assertThat(Database.jdbc(database.url()).queryForObject(entries, Integer.class)).isOne();
    }
  }

  private static LineProcess start(EarlierRelease earlier, String url, String table)
      throws IOException {
    Database.jdbc(url).execute("CREATE TABLE " + table + "_log (id INT)");
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ChildJvm.SHORT_LIVED);
    command.add("-cp");
    command.add(ReleaseBuild.of(earlier.release(), new PlainBanks().modules()).classPath());
    command.addAll(List.of(Client.class.getName(), url, table));
    return LineProcess.start("client", new ProcessBuilder(command));
  }

  /** Makes one call, which waits for a line of input between its read and its write. */
  static final class Client {

    private Client() {}

    public static void main(String[] arguments)
        throws SQLException, IOException, InterruptedException {
      assertThat(FencedDatabase.class.getResource("FencedDatabase.class").getPath())
          .contains("/target/compat/");
      String table = arguments[1];
      FencedDatabase database =
          FencedDatabase.of(new DriverManagerDataSource(arguments[0]))
              .withGuard(JdbcGuard.inTable(table));
      try (LockClient locks = LockClient.connect("memory:");
          Lease lease = locks.lock("leader").acquire()) {
        database.run(
            lease,
            connection -> {
              try (Statement statement = connection.createStatement()) {
                statement.execute("SELECT id FROM " + table + "_log");
                System.out.println("paused " + lease.fencingToken());
                assertThat(new BufferedReader(new InputStreamReader(System.in, UTF_8)).readLine())
                    .isNotNull();
                statement.execute("INSERT INTO " + table + "_log VALUES (1)");
              }
            });
      }
    }
  }
}
