package dev.holdfast.guard.testing;

import dev.holdfast.guard.testing.Cluster.Target;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseReplica;
import java.util.List;
import java.util.Map;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** Replicates a site that is still unused: by binary log, or logically on PostgreSQL. */
public final class WritableReplica implements AutoCloseable {

  private final Site site;
  private final JdbcTemplate primary;
  private final JdbcTemplate replica;
  private final SingleConnectionDataSource gate;
  private final Map<String, Object> logStart;
  private int beat;

  public WritableReplica(Site site) {
    this.site = site;
    primary = site.admin(Target.PRIMARY);
    replica = site.admin(Target.REPLICA);
    gate = new SingleConnectionDataSource(site.url(Target.REPLICA), true);
    if (site.cluster.isPostgresql()) {
      logStart = Map.of();
      subscribe();
    } else {
      logStart = logPosition(replica);
      followLog();
    }
    catchUp();
  }

  private void subscribe() {
    primary.execute("CREATE PUBLICATION everything FOR ALL TABLES");
    replica.execute(
        "CREATE SUBSCRIPTION %s CONNECTION 'host=127.0.0.1 port=%d user=holdfast dbname=%s'"
                .formatted(site.name, site.cluster.port(Target.PRIMARY), site.name)
            + " PUBLICATION everything WITH (copy_data = false)");
    List<String> tables =
        replica.queryForList(
            "SELECT tablename FROM pg_tables WHERE schemaname = 'public'", String.class);
    // Replicated changes fire no triggers.
    replica.execute(
        """
        CREATE TABLE local_write (what TEXT);
        CREATE FUNCTION note_row() RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql AS
          'BEGIN INSERT INTO local_write VALUES (TG_TABLE_NAME); RETURN NULL; END';
        CREATE FUNCTION note_ddl() RETURNS event_trigger SECURITY DEFINER LANGUAGE plpgsql AS
          'BEGIN INSERT INTO local_write VALUES (TG_TAG); END'
        """);
    for (String table : tables) {
      replica.execute(
          "CREATE TRIGGER note AFTER INSERT OR UPDATE OR DELETE ON "
              + table
              + " FOR EACH ROW EXECUTE FUNCTION note_row()");
    }
    replica.execute("CREATE EVENT TRIGGER note ON ddl_command_end EXECUTE FUNCTION note_ddl()");
  }

  private void followLog() {
    Map<String, Object> from = logPosition(primary);
    String position =
        ", SOURCE_LOG_FILE='%s', SOURCE_LOG_POS=%s"
            .formatted(from.get("File"), from.get("Position"));
    if (site.cluster.program == DatabaseProgram.MYSQL) {
      // With workers, their coordinator uses more CPU time than the primary.
      replica.execute("SET GLOBAL replica_parallel_workers = 0");
    }
    int port = site.cluster.port(Target.PRIMARY);
    replica.execute(DatabaseReplica.changeSource(site.cluster.program, port, position));
    replica.execute("START REPLICA");
  }

  private Map<String, Object> logPosition(JdbcTemplate server) {
    boolean mariadb = site.cluster.program == DatabaseProgram.MARIADB;
    return server.queryForMap(mariadb ? "SHOW MASTER STATUS" : "SHOW BINARY LOG STATUS");
  }

  /** Holds back later commits, by locking a row that replication has to change before them. */
  public synchronized void pause() {
    catchUp();
    new JdbcTemplate(gate).execute("BEGIN");
    new JdbcTemplate(gate).execute("SELECT beat FROM heartbeat FOR UPDATE");
    primary.update("UPDATE heartbeat SET beat = ?", ++beat);
  }

  public synchronized void resume() {
    new JdbcTemplate(gate).execute("ROLLBACK");
  }

  /** Fails if replication has stopped. */
  public synchronized void catchUp() {
    int sent = ++beat;
    primary.update("UPDATE heartbeat SET beat = ?", sent);
    Site.poll()
        .alias("replication still runs")
        .until(() -> replica.queryForObject("SELECT beat FROM heartbeat", Integer.class) == sent);
  }

  /** The changes to the replica that did not come from the primary. */
  public List<String> localWrites() {
    if (site.cluster.isPostgresql()) {
      return replica.queryForList("SELECT what FROM local_write", String.class);
    }
    // Its binary log omits replicated changes.
    return replica.query(
        "SHOW BINLOG EVENTS IN '%s' FROM %s"
            .formatted(logStart.get("File"), logStart.get("Position")),
        (row, number) -> row.getString("Info"));
  }

  /** Stops replication for good, but keeps its configuration. */
  public void stop() {
    gate.destroy();
    replica.execute(
        site.cluster.isPostgresql()
            ? "ALTER SUBSCRIPTION " + site.name + " DISABLE"
            : "STOP REPLICA");
  }

  @Override
  public void close() {
    gate.destroy();
    if (site.cluster.isPostgresql()) {
      replica.execute("DROP SUBSCRIPTION " + site.name);
    } else {
      replica.execute("STOP REPLICA");
      replica.execute("RESET REPLICA ALL");
    }
  }
}
