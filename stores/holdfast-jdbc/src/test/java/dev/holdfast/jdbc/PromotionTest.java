package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.RawSession.tryOnce;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockListener;
import dev.holdfast.LossReason;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.jdbc.store.JdbcStoreProvider;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A PostgreSQL primary crashes and its standby is promoted. Clients have both in their address, and
 * have turned off the pause that {@link LossyPromotionTest} covers.
 */
@Tag("slow")
class PromotionTest {

  private static final Duration WAIT = Duration.ofMinutes(1);
  private static final Duration TTL = Duration.ofSeconds(15);

  private final StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL);
  private final DatabaseServer primary = database.useOwnServer(DatabaseServer::startDurable);
  private final TestTables tables = database.tables();
  private final DatabaseServer standby = database.closeLater(primary.startStandby());

  @AfterEach
  void close() {
    database.close();
  }

  @Test
  void synchronousStandby_keepsLeasesQueueAndTokenOrder() throws Exception {
    replicateSynchronously();
    LockClient holder = client();
    LockClient first = client();
    LockClient second = client();
    holder.lock("released").acquire().close();
    Lease lease = holder.lock("job").acquire();
    CompletableFuture<Lease> firstLease = first.lock("job").acquireAsync(WAIT);
    database.awaitEntries("job", 2);
    CompletableFuture<Lease> secondLease = second.lock("job").acquireAsync(WAIT);
    database.awaitEntries("job", 3);
    List<Entry> before = database.row("job").entries();

    promote();

    assertThat(database.row("job").entries()).isEqualTo(before);
    assertThat(second.lock("released").tryAcquire(WAIT)).isPresent();
    awaitRenewal(holder);
    assertThat(lease.isHeld()).isTrue();
    assertThat(firstLease).isNotDone();
    lease.close();
    Lease next = TestSession.await(firstLease);
    assertThat(secondLease).isNotDone();
    next.close();
    assertThat(List.of(lease, next, TestSession.await(secondLease)))
        .extracting(Lease::fencingToken)
        .isSorted()
        .doesNotHaveDuplicates();
  }

  @Test
  void asynchronousStandby_keepsWhatItHasReceived_andClientsRepairTheRest() throws Exception {
    LockClient holder = client();
    LockClient rival = client();
    Lease replicated = holder.lock("replicated").acquire();
    Lease released = holder.lock("lost release").acquire();
    // A client opens its session with its first request.
    rival.lock("other").acquire().close();
    stopReplication();
    released.close();
    Lease lost = holder.lock("lost grant").acquire();
    CompletableFuture<Lease> lostWaiter = rival.lock("replicated").acquireAsync(WAIT);
    database.awaitEntries("replicated", 2);
    LockClient late = client();
    Lease ofLostSession = late.lock("lost session").acquire();

    promote();

    // A client that never saw the lost grants still gets greater tokens.
    LockClient newcomer = client();
    for (Lease loser : List.of(lost, ofLostSession)) {
      Lease successor = newcomer.lock(loser.name()).acquire(WAIT);
      assertThat(successor.fencingToken()).isGreaterThan(loser.fencingToken());
    }
    database.awaitEntries("replicated", 2);
    for (Lease loser : List.of(lost, ofLostSession)) {
      Waits.await("the loss").atMost(TTL).until(() -> loser.lossReason().isPresent());
      assertThat(loser.lossReason().orElseThrow()).isIn(LossReason.STORE_SAID, LossReason.TAKEN);
    }
    assertThat(newcomer.lock("lost release").acquire(WAIT).fencingToken())
        .isGreaterThan(released.fencingToken());
    assertThat(replicated.isHeld()).isTrue();
    replicated.close();
    assertThat(TestSession.await(lostWaiter).fencingToken())
        .isGreaterThan(replicated.fencingToken());
  }

  /**
   * PostgreSQL would report such a commit as successful if queryTimeout cancelled it. Its own
   * statement_timeout ends before the commit begins.
   */
  @Test
  void grantThatTheSynchronousStandbyHasNotConfirmed_isNeverReported() throws Exception {
    replicateSynchronously();
    RawSession session =
        database.session("timeout=3s&queryTimeout=1&options=-c%20statement_timeout%3D2s");
    stopReplication();

    assertThatThrownBy(() -> session.send(tryOnce("job")))
        .isInstanceOf(StoreUnavailableException.class);

    // The commit is still waiting, so nobody has cancelled it.
    assertThat(database.count("pg_stat_activity WHERE wait_event = 'SyncRep'")).isPositive();
    assertThat(database.row("job").exists()).isFalse();
    promote();
    database.sessionAt(tables.uriThrough(standby.port()) + "&longestTtl=0s").acquire("job");
  }

  @Test
  void renewalThatReachesTheNewPrimary_movesLockCallsThere_althoughTheOldOneResponds()
      throws Exception {
    PGSimpleDataSource address = (PGSimpleDataSource) database.dataSource();
    StatementInterceptor network = new StatementInterceptor(address);
    StoreAddress options = database.dataSourceAddress().with(Map.of("longestTtl", "0s"));
    RawSession session =
        database.closeLater(new RawSession(new JdbcStoreProvider(network.dataSource()), options));
    stopReplication();
    assertThat(database.connectTo(standby).sql().queryString("SELECT pg_promote()")).isEqualTo("t");
    address.setUrl(standby.jdbcUrl());
    database.terminate(network.connectionIds().get(1));

    assertThat(session.renew()).isEqualTo(RenewAnswer.RENEWED);
    session.acquire("job");

    assertThat(database.row("job").exists()).isFalse();
    assertThat(
            database
                .connectTo(standby)
                .sql()
                .queryString(
                    "SELECT count(*) FROM " + database.resourceTable() + " WHERE name = 'Ljob'"))
        .isEqualTo("1");
  }

  private LockClient client() {
    String host = "127.0.0.1:" + primary.port();
    String uri =
        tables.uri().replace(host, host + ",127.0.0.1:" + standby.port()) + "&longestTtl=0s";
    return database.closeLater(
        LockClient.builder(StoreFixture.patient(uri)).sessionTtl(TTL).connect());
  }

  private static void awaitRenewal(LockClient client) throws Exception {
    CompletableFuture<Boolean> renewed = new CompletableFuture<>();
    client.addListener(
        new LockListener() {
          @Override
          public void onRenewal(boolean success, Duration took) {
            if (success) {
              renewed.complete(true);
            }
          }
        });
    renewed.get(TTL.toSeconds(), SECONDS);
  }

  private void replicateSynchronously() throws SQLException {
    configure(database.direct().sql(), "synchronous_standby_names = '*'");
    Waits.await("a synchronous standby")
        .until(() -> database.count("pg_stat_replication WHERE sync_state = 'sync'") == 1);
  }

  /** The standby keeps what has been committed so far, and receives nothing more. */
  private void stopReplication() throws SQLException {
    String position = database.direct().sql().queryString("SELECT pg_current_wal_flush_lsn()");
    Sql sql = database.connectTo(standby).sql();
    Waits.await("the standby to catch up")
        .until(
            () -> sql.queryString("SELECT pg_last_wal_replay_lsn() >= ?::pg_lsn", position),
            "t"::equals);
    configure(sql, "primary_conninfo = ''");
    Waits.await("the end of replication").until(() -> database.count("pg_stat_replication") == 0);
  }

  private static void configure(Sql server, String setting) throws SQLException {
    server.update("ALTER SYSTEM SET " + setting);
    server.queryString("SELECT pg_reload_conf()");
  }

  private void promote() throws SQLException {
    primary.crash();
    assertThat(database.connectTo(standby).sql().queryString("SELECT pg_promote()")).isEqualTo("t");
    database.useServer(standby);
  }
}
