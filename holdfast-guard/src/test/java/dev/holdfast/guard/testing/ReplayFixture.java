package dev.holdfast.guard.testing;

import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.springframework.jdbc.core.JdbcTemplate;

/** An account behind a failover address, at which MariaDB's driver can replay transactions. */
public abstract class ReplayFixture {
  protected static final String WRITE = "UPDATE account SET balance = 1 WHERE id = 'a'";
  protected static final String ADD = "UPDATE account SET balance = balance + 100 WHERE id = 'a'";

  protected String url;
  protected JdbcTemplate external;

  protected void createAccount(Database product) {
    url = product.create();
    external = Database.jdbc(url);
    external.execute(AbstractBank.TABLE);
    external.update("INSERT INTO account VALUES ('a', 0)");
  }

  protected String failoverUrl() {
    return url.replaceFirst("jdbc:\\w+:", "jdbc:mariadb:sequential:")
        + "&allowPublicKeyRetrieval=true";
  }

  /** Sends nothing on the victim, which would make it reconnect. */
  protected void endSession(Connection victim) throws SQLException {
    long id = victim.unwrap(org.mariadb.jdbc.Connection.class).getThreadId();
    external.execute("KILL " + id);
    String query = "SELECT id FROM information_schema.processlist WHERE id = " + id;
    await().pollInterval(Duration.ofMillis(1)).until(() -> external.queryForList(query).isEmpty());
  }

  protected int balance() {
    return external.queryForObject("SELECT balance FROM account", Integer.class);
  }
}
