package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.cli.report.Json;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code tokens raise}, {@code doctor --guard} and {@code --previous-url}, as real processes. */
@Tag("slow")
class TokensTest {

  private static final long AHEAD = 7_000_000_000_000_000_000L;

  @AutoClose private static final RedisServer REDIS = RedisServer.start();

  @TempDir Path folder;

  @AfterEach
  void tearDown() {
    CliProcess.killAllIn(folder);
  }

  private CliProcess.Builder holdfast(String arguments) {
    return CliProcess.command(folder, arguments.split(" "));
  }

  private static String redis(String prefix) {
    return REDIS.uri() + CliProcess.LONG_CONNECT_TIMEOUT + "&prefix=" + prefix;
  }

  private long token(String options) throws IOException {
    return Long.parseLong(
        holdfast("run a " + options + " -- printenv HOLDFAST_TOKEN").run().expect(0).out().strip());
  }

  @Test
  void raise_acceptsATokenOrAnotherStore_andNeverLowers() throws IOException {
    String first = redis("first");
    String raised =
        holdfast("--url " + first + " tokens raise --json --above " + AHEAD).run().expect(0).out();
    assertThat(Json.object(raised.strip())).containsEntry("above", Long.toString(AHEAD));
    holdfast("tokens raise --above 1").environment("HOLDFAST_URL", first).run().expect(0);
    long token = token("--url " + first);
    assertThat(token).isGreaterThan(AHEAD);

    String second = redis("second");
    assertThat(holdfast("tokens raise --url " + second + " --above " + first).run().expect(0).out())
        .startsWith("new leases of " + REDIS.uri() + "?prefix=second get tokens above ");
    assertThat(token("--url " + second)).isGreaterThan(token);
  }

  @Test
  void raiseFarBeyondTheClock_warns_readsNoInput_andShowsInDoctor() throws IOException {
    String url = "--url " + redis("far");
    String raise = "tokens raise " + url + " --above " + AHEAD;
    String readsNextLine = " | SHELL=$BASH script -qec \"${*@Q} && sed 's/^/read: /;q'\" /dev/null";
    String distance = "years ahead of the clock";

    assertThat(holdfast(raise).inScript("echo n" + readsNextLine).run().expect(0).out())
        .contains(distance, "read: n");
    assertThat(token(url)).isGreaterThan(AHEAD);
    assertThat(holdfast("doctor " + url).run().expect(0).out())
        .containsPattern("ok +tokens .*" + distance);
    assertThat(holdfast(raise + " --yes").run().expect(0).err()).contains(distance);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          tokens | See 'holdfast tokens --help'
          tokens lower | there is no command 'lower'; there are: raise
          tokens raise | See 'holdfast tokens raise --help'
          tokens raise --above 0 | --above must be a token from 1 to
          tokens raise --above 9223372036854775808 | --above must be a token from 1 to
          tokens raise --above redis://app:s3cret/x@host | --above: The address
          tokens raise --above 1 --previous-url memory: | there is no option --previous-url
          run a --previous-url memory: -- true | --previous-url needs the new store
          ls --url memory: --previous-url redis://app:s3cret/x@host | --previous-url: The address
          doctor --guard-table t | with --guard URL
          doctor --guard redis://app:s3cret@host | --guard must be the address of a PostgreSQL
          doctor --guard postgresql://app:s3cret@host/db --guard-table a;b | an unquoted name
          """)
  void invalidCommandLine_isRejectedBeforeConnecting(String arguments, String message)
      throws IOException {
    assertThat(holdfast(arguments).run().expect(64).err())
        .contains(message)
        .doesNotContain("s3cret");
  }

  @Test
  void layoutThatCannotBeRaised_isRefused() throws IOException {
    try (EtcdServer etcd = EtcdServer.start()) {
      String url = etcd.uri() + CliProcess.LONG_CONNECT_TIMEOUT + "&layout=concurrency";
      assertThat(holdfast("tokens raise --above 1 --url " + url).run().expect(69).err())
          .contains("layout=concurrency", "tokens");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  @CiCases("POSTGRESQL")
  void doctor_comparesTheStoreWithAGuardTable(DatabaseProgram program) throws Exception {
    try (DatabaseServer server = DatabaseServer.start(program);
        Connection connection = DriverManager.getConnection(server.jdbcUrl());
        Statement statement = connection.createStatement()) {
      String doctor = "doctor --url " + redis(program.name()) + " --guard " + server.jdbcUrl();
      assertThat(holdfast(doctor).run().expect(69).out()).contains("cannot read holdfast_guard");
      // Each driver would ignore the other's spelling, and connect in plain text.
      String tls =
          program == DatabaseProgram.POSTGRESQL ? "&sslMode=verify-full" : "&sslmode=verify-full";
      assertThat(holdfast(doctor + tls).run().expect(69).out()).containsIgnoringCase("ssl");

      statement.execute("CREATE TABLE holdfast_guard (resource VARCHAR(99), token BIGINT)");
      assertThat(holdfast(doctor).run().expect(69).out()).contains("has no primary key");
      statement.execute("ALTER TABLE holdfast_guard ADD PRIMARY KEY (resource)");
      holdfast(doctor).run().expect(0);

      statement.execute("CREATE TABLE fences (token BIGINT)");
      statement.execute("INSERT INTO fences VALUES (1), (" + AHEAD + ")");
      doctor += " --guard-table fences";
      String report = holdfast(doctor).run().expect(69).out();
      assertThat(report).contains("tokens are behind");
      String command = report.substring(report.indexOf("holdfast tokens")).split("\n", 2)[0];
      CliProcess.command(folder)
          .inScript("cli=(\"$@\"); holdfast() { \"${cli[@]}\" \"$@\"; }; " + command)
          .run()
          .expect(0);

      assertThat(holdfast(doctor).run().expect(0).out()).containsPattern("ok +guard");
    }
  }

  @Test
  @Tag("full")
  void runDuringAMove_excludesBothStores_andIsReleasedInBoth() throws IOException {
    try (EtcdServer etcd = EtcdServer.start()) {
      String previous = redis("previous");
      String next = etcd.uri() + CliProcess.LONG_CONNECT_TIMEOUT;
      long before = token("--url " + previous);
      CliProcess holder =
          CliProcess.command(
                  folder,
                  "run",
                  "a",
                  "--",
                  "sh",
                  "-c",
                  "echo $HOLDFAST_TOKEN ready; exec sleep 600")
              .environment("HOLDFAST_URL", next)
              .environment("HOLDFAST_PREVIOUS_URL", previous)
              .start();
      holder.awaitOut("ready");
      long during = Long.parseLong(holder.out().split(" ", 2)[0]);
      holdfast("run a -n --url " + previous + " -- true").run().expect(75);
      holdfast("run a -n --url " + next + " -- true").run().expect(75);

      String both = "--previous-url " + previous + " --url " + next;
      assertThat(holdfast(both + " show a").run().expect(0).out()).contains(Long.toString(during));
      assertThat(holdfast(both + " doctor").run().expect(0).out()).contains("locks are in use at");
      holdfast(both + " release a --wait 20 --token " + during).run().expect(0);
      holder.awaitExit().expect(79);

      assertThat(during).isGreaterThan(before);
      assertThat(token("-n --url " + next)).isGreaterThan(during);
      assertThat(token("-n --url " + previous)).isGreaterThan(during);
    }
  }
}
