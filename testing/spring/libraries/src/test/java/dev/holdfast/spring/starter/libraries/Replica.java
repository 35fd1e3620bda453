package dev.holdfast.spring.starter.libraries;

import static dev.holdfast.spring.starter.libraries.Deployment.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.DatabaseReplica;
import dev.holdfast.testing.server.DatabaseServer;
import java.util.List;
import java.util.Map;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;

/** A replica that reports its errors and its own writes. */
final class Replica extends DatabaseReplica {

  private final JdbcTemplate admin = SuiteServers.connect(admin().url());

  Replica(DatabaseServer primary) {
    super(primary, "--relay-log=relay", "--log-bin=binlog");
  }

  /** Waits until every earlier change has arrived, and fails if replication has stopped. */
  void catchUp(AccountDatabase database) {
    awaitLagEnd();
    long marker = database.openAccount(0);
    JdbcTemplate copy = SuiteServers.connect(database.url(server()));
    eventually()
        .ignoreExceptionsInstanceOf(DataAccessException.class)
        .until(() ->
            !error().isEmpty()
                || !copy.queryForList("SELECT 1 FROM account WHERE id = ?", marker).isEmpty());
    assertThat(error()).as("the replica's error").isEmpty();
  }

  String error() {
    return standby ? "" : (String) admin.queryForMap("SHOW REPLICA STATUS").get("Last_SQL_Error");
  }

  /** The logged changes that originate on this server. */
  List<Map<String, Object>> ownWrites() {
    if (standby) {
      return List.of();
    }
    List<Map<String, Object>> logs = admin.queryForList("SHOW BINARY LOGS");
    Object current = logs.get(logs.size() - 1).get("Log_name");
    return admin.queryForList("SHOW BINLOG EVENTS IN '" + current + "'").stream()
        .filter(event -> ((Number) event.get("Server_id")).intValue() == SERVER_ID)
        .toList();
  }
}
