package dev.holdfast.testing.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class DatabaseServerTest {

  private static final Pattern ADDRESS = Pattern.compile("//127\\.0\\.0\\.1:(\\d+)/");

  @ParameterizedTest
  @EnumSource
  void server_listensOnItsPort_andCloseDeletesItsFolder(DatabaseProgram program) throws Exception {
    assumeTrue(program.isAvailable(), "No MySQL; dev/test --ci installs it");
    Path folder;
    try (DatabaseServer server = DatabaseServer.start(program)) {
      Matcher address = ADDRESS.matcher(server.jdbcUrl());
      assertThat(address.find()).isTrue();
      assertThat(Ports.isFree(Integer.parseInt(address.group(1)))).isFalse();
      folder = server.folder();
      assertThat(folder).isDirectory();
    }
    assertThat(Files.exists(folder)).isFalse();
  }

  @Test
  @Tag("slow")
  void standby_followsThePrimary_exceptWhileReplayIsPaused() throws Exception {
    try (DatabaseServer primary = DatabaseServer.start(DatabaseProgram.POSTGRESQL)) {
      RawDatabase original = primary.raw();
      original.execute("CREATE TABLE note AS SELECT 'first' AS word");
      try (DatabaseReplica standby = new DatabaseReplica(primary)) {
        RawDatabase copy = standby.admin();
        assertThat(copy.query("SELECT word FROM note")).isEqualTo("first");
        assertThatThrownBy(() -> copy.execute("DELETE FROM note"))
            .hasMessageContaining("read-only");

        standby.pause();
        original.execute("UPDATE note SET word = 'second'");
        String primaryWalPosition = original.query("SELECT pg_current_wal_insert_lsn()");
        String hasReceivedQuery =
            "SELECT pg_last_wal_receive_lsn() >= '" + primaryWalPosition + "'";
        await().until(() -> copy.query(hasReceivedQuery), "t"::equals);
        assertThat(copy.query("SELECT word FROM note")).isEqualTo("first");

        standby.resume();
        await().until(() -> copy.query("SELECT word FROM note"), "second"::equals);
      }
    }
  }

  @Test
  void pgBouncer_letsTwoClientsShareAServerConnection() throws Exception {
    try (DatabaseServer server = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
        PgBouncer pooler = PgBouncer.inFrontOf(server);
        Connection first = DriverManager.getConnection(pooler.jdbcUrl());
        Connection second = DriverManager.getConnection(pooler.jdbcUrl())) {
      assertThat(run(first, "SELECT pg_backend_pid()"))
          .isEqualTo(run(second, "SELECT pg_backend_pid()"));
    }
  }

  @Test
  @Tag("slow")
  void pgpool_sendsQueriesToTheStandbyAndWritesToThePrimary() throws Exception {
    try (DatabaseServer primary = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
        DatabaseServer standby = primary.startStandby();
        Pgpool pgpool = Pgpool.inFrontOf(primary, standby);
        Connection connection = DriverManager.getConnection(pgpool.jdbcUrl())) {
      assertThat(run(connection, "SELECT current_setting('port')"))
          .isEqualTo(Integer.toString(standby.port()));
      run(connection, "CREATE TABLE written (id INT)");
      assertThat(primary.raw().query("SELECT count(*) FROM written")).isEqualTo("0");
    }
  }

  /** Returns the first value of the result, or an empty string if there is none. */
  private static String run(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      if (!statement.execute(sql)) {
        return "";
      }
      try (ResultSet rows = statement.getResultSet()) {
        return rows.next() ? rows.getString(1) : "";
      }
    }
  }
}
