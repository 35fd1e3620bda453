package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.RawSession.tryOnce;
import static dev.holdfast.testing.server.DatabaseProgram.MARIADB;
import static dev.holdfast.testing.server.DatabaseProgram.MYSQL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.jdbc.table.Schema;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.jdbc.table.TableNames;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.sql.SQLException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A semisynchronous primary has lost its replicas, and must then grant nothing. Settings that let
 * it go on are reported.
 */
@Tag("slow")
class SemisynchronousTest {

  @Test
  @Tag("full")
  void mariadb_statementTimeout_doesNotEndTheWaitForAReplica() throws SQLException {
    try (StoreFixture database = start(MARIADB)) {
      RawSession session = database.session("timeout=3s&sessionVariables=max_statement_time=1");
      Sql other = database.connectTo(database.server()).sql();
      enable(database, "rpl_semi_sync_master_", "wait_no_slave");

      assertThatThrownBy(() -> session.send(tryOnce("job")))
          .isInstanceOf(StoreUnavailableException.class);

      assertThat(database.count("information_schema.processlist WHERE state LIKE '%semi-sync%'"))
          .isPositive();
      assertThat(database.row("job").exists()).isFalse();

      // A second waiting commit locks the binary log, which connecting must not need.
      other.connection().setNetworkTimeout(Runnable::run, 500);
      assertThatThrownBy(() -> other.update("CREATE TABLE logged (id INT)"))
          .isInstanceOf(SQLException.class);
      assertThat(warnings(database.tables().uri())).doesNotContain("failover");
      disable(database, "rpl_semi_sync_master_");
    }
  }

  @Test
  void mariadb_settingsThatSkipTheReplica_areReported() throws Exception {
    try (StoreFixture database = start(MARIADB, "--binlog-ignore-db=unlogged")) {
      checkSettings(database, "rpl_semi_sync_master_", "wait_no_slave", "binlog_ignore_db");
    }
  }

  @Test
  @Tag("full")
  void onMysql_settingsThatSkipTheReplica_areReported() throws Exception {
    try (StoreFixture database = start(MYSQL, "--binlog-do-db=holdfast")) {
      database.update("INSTALL PLUGIN rpl_semi_sync_source SONAME 'semisync_source.so'");
      checkSettings(database, "rpl_semi_sync_source_", "wait_no_replica", "binlog_do_db");
    }
  }

  private static void checkSettings(
      StoreFixture database, String prefix, String waitWithoutReplica, String filter)
      throws Exception {
    Tables direct = database.direct();
    Sql sql = direct.sql();
    sql.update("CREATE DATABASE unlogged");
    new Schema(new Tables(sql, direct.dialect(), new TableNames("unlogged.holdfast"))).create();
    String uri = database.tables().uri();
    enable(database, prefix, waitWithoutReplica);

    assertThat(warnings(uri)).doesNotContain("failover");
    assertThat(warnings(uri + "&sessionVariables=sql_log_bin=0")).contains("sql_log_bin=OFF");
    assertThat(warnings(uri.replaceFirst("prefix=[^&]+", "prefix=unlogged.holdfast")))
        .contains(filter);

    // A commit that times out switches the server to asynchronous replication.
    sql.update("SET GLOBAL " + prefix + "timeout = 1");
    sql.update("CREATE TABLE logged (id INT)");
    sql.update("SET GLOBAL " + prefix + "timeout = 86400000");
    assertThat(warnings(uri)).contains("has fallen back");

    disable(database, prefix);
    enable(database, prefix, waitWithoutReplica);
    sql.update("SET GLOBAL " + prefix + waitWithoutReplica + " = OFF");
    assertThat(warnings(uri)).contains("asynchronous", "wait_no_slave=ON");
  }

  private static StoreFixture start(DatabaseProgram program, String... filter) {
    String[] options = {"--log-bin=binlog", "--server-id=1", "--sync-binlog=1"};
    StoreFixture database = new StoreFixture(program);
    database.useOwnServer(each ->
        DatabaseServer.startWith(
            each, Stream.of(options, filter).flatMap(Stream::of).toArray(String[]::new)));
    return database;
  }

  private static void enable(StoreFixture database, String prefix, String waitWithoutReplica)
      throws SQLException {
    for (String setting :
        new String[] {
          "wait_point = AFTER_SYNC",
          "timeout = 86400000",
          waitWithoutReplica + " = ON",
          "enabled = ON"
        }) {
      database.update("SET GLOBAL " + prefix + setting);
    }
  }

  private static void disable(StoreFixture database, String prefix) throws SQLException {
    database.update("SET GLOBAL " + prefix + "enabled = OFF");
  }

  /** The findings of a full diagnosis would need a commit. */
  private static String warnings(String uri) {
    // So would the driver's CREATE DATABASE IF NOT EXISTS.
    String address = uri.replace("createDatabaseIfNotExist=true", "createDatabaseIfNotExist=false");
    try (LockClient client = LockClient.connect(StoreFixture.patient(address + "&longestTtl=0s"))) {
      return String.join("\n", client.storeWarnings());
    }
  }
}
