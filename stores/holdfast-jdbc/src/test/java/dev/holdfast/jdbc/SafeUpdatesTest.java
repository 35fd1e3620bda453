package dev.holdfast.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.server.DatabaseServer;
import java.time.Duration;

/** An administrator has set {@code sql_safe_updates} for the whole server. */
class SafeUpdatesTest {

  @OnEachDatabase
  void client_verifiesTheTables_locks_renews_andSweeps(StoreFixture database) throws Exception {
    assumeFalse(database.isPostgres(), "Only for MariaDB and MySQL");
    database.useOwnServer(DatabaseServer::startWith);
    String insert = "INSERT INTO " + database.resourceTable() + " VALUES (?, 1, 0, '')";
    database.update(insert, StoreFixture.keyOf("old").bytes());
    database.update("INSERT INTO " + database.sessionTable() + " VALUES ('expired', 1)");
    database.update("SET GLOBAL sql_safe_updates = 1");
    assertThat(database.connectTo(database.server()).sql().queryString("SELECT @@sql_safe_updates"))
        .isEqualTo("1");

    LockClient client = database.client();
    LockClient other = database.client();
    try (Lease lease = client.lock("job").acquire()) {
      assertThat(other.lock(lease.name()).tryAcquire(Duration.ZERO)).isEmpty();
    }
    other.lock("job").acquire().close();
    client.close();
    other.close();

    RawSession session = database.session();
    assertThat(session.renewHolding(session.acquire("job"))).isEqualTo(RenewAnswer.RENEWED);
    Waits.await("the sweep").until(() -> !database.row("old").exists());
    assertThat(database.sessionRows()).isOne();
  }
}
