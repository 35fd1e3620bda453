package dev.holdfast.jdbc;

import static java.time.Duration.ZERO;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockKind;
import dev.holdfast.LockListener;
import dev.holdfast.LockView;
import dev.holdfast.Permits;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseReplica;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.PgBouncer;
import dev.holdfast.testing.server.RawDatabase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A standby that lacks the latest grants is promoted, and the clients' address moves to it. */
@Tag("slow")
class LossyPromotionTest {

  private static final Duration WAIT = Duration.ofMinutes(1);

  /** Shortens the pause from 33 s. */
  private static final String SHORT = "&ttl=10s&longestTtl=10s";

  private StoreFixture fixture;
  private DatabaseServer primary;
  private DatabaseReplica replica;
  private RawDatabase database;
  private TcpProxy address;

  private void start(StoreFixture given) {
    fixture = given;
    primary = fixture.useOwnServer(DatabaseReplica::startPrimary);
    replica = new DatabaseReplica(primary);
    fixture.closeLater(replica.server());
    database = DatabaseReplica.createDatabase(primary, "locks");
    address = route();
  }

  private TcpProxy route() {
    return fixture.closeLater(TcpProxy.ofBytes("127.0.0.1", primary.port()));
  }

  private LockClient connect(int port, String options) {
    LockClient client =
        LockClient.connect(database.onPort(port).url() + "&createTables=true" + options);
    AutoCloseable _ = fixture.<AutoCloseable>closeLater(() -> client.shutdown(ZERO));
    return client;
  }

  /** The standby keeps what has been committed so far, and receives nothing more. */
  private void stopReplication() {
    database.execute("CREATE TABLE marker (id INT)");
    RawDatabase copy = database.onPort(replica.server().port());
    Waits.await("the standby to catch up")
        .ignoreExceptions()
        .until(() -> copy.query("SELECT count(*) FROM marker").equals("0"));
    if (fixture.isPostgres()) {
      replica.admin().execute("ALTER SYSTEM SET primary_conninfo = ''", "SELECT pg_reload_conf()");
      Waits.await("the end of replication")
          .until(() -> database.query("SELECT count(*) FROM pg_stat_replication").equals("0"));
    } else {
      // Some operators set the latter, which refuses an update without a key.
      replica.admin().execute("STOP REPLICA", "SET GLOBAL sql_safe_updates = 1");
    }
  }

  private void promote() {
    primary.crash();
    if (fixture.isPostgres()) {
      assertThat(replica.admin().query("SELECT pg_promote()")).isEqualTo("t");
    }
    address.redirect(replica.server().port());
  }

  private static List<Lease> hold(LockClient client, String prefix, int count) throws Exception {
    List<Lease> leases = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      leases.add(client.lock(prefix + i).acquire(WAIT));
    }
    return leases;
  }

  private static void assertKept(List<Lease> leases, LockClient rival) throws Exception {
    rival.lock("free").acquire(WAIT).close();
    for (Lease lease : leases) {
      assertThat(rival.lock(lease.name()).tryAcquire(ZERO)).as(lease.name()).isEmpty();
      assertThat(lease.isHeld()).as(lease.name()).isTrue();
      assertThat(rival.lock(lease.name()).inspect().holders())
          .extracting(LockView.Holder::fencingToken)
          .contains(lease.fencingToken());
    }
  }

  @OnEachDatabase
  void withoutAnyOption_nothingIsGranted_andTheHolderReclaims(StoreFixture given) throws Exception {
    start(given);
    LockClient holder = connect(address.port(), "");
    List<String> reclaimed = new CopyOnWriteArrayList<>();
    holder.addListener(
        new LockListener() {
          @Override
          public void onReclaimed(LockKind kind, String name) {
            reclaimed.add(name);
          }
        });
    List<Lease> leases = hold(holder, "early", 20);
    stopReplication();
    leases.addAll(hold(holder, "late", 20));
    assertThat(holder.storeWarnings()).noneMatch(it -> it.contains("asynchronous"));
    promote();

    LockClient rival = connect(address.port(), "");
    for (Lease lease : leases) {
      assertThatThrownBy(() -> rival.lock(lease.name()).tryLock())
          .isInstanceOf(StoreUnavailableException.class)
          .hasMessageContaining("while holders reclaim their leases after a failover");
    }
    // An idle holder notices the promotion at its next renewal, which can be 10 s away.
    Waits.await("the reclaims")
        .atMost(Waits.TIMEOUT.plusSeconds(10))
        .until(() -> reclaimed.size() == 20);
    assertThat(leases).allMatch(Lease::isHeld);
    assertThat(rival.lock("late7").inspect().holders()).hasSize(1);
  }

  @OnEachDatabase
  @CiCases({"POSTGRESQL", "MARIADB"})
  void everyKindOfLease_survives_withLostReleasesAndSessions(StoreFixture given) throws Exception {
    start(given);
    LockClient former = connect(address.port(), SHORT);
    Lease released = former.lock("handed over").acquire(WAIT);
    var downgraded = former.readWriteLock("downgraded");
    assertThat(downgraded.writeLock().tryLock()).isTrue();
    former.semaphore("permits").trySetPermits(3);
    stopReplication();
    released.close();
    assertThat(downgraded.readLock().tryLock()).isTrue();
    downgraded.writeLock().unlock();
    LockClient holder = connect(address.port(), SHORT);
    List<Lease> leases = hold(holder, "n", 2);
    leases.add(holder.lock("handed over").acquire(WAIT));
    leases.add(holder.readWriteLock("downgraded").readLock().acquire(WAIT));
    leases.add(downgraded.readLock().currentLease().orElseThrow());
    leases.add(holder.readWriteLock("read").readLock().acquire(WAIT));
    leases.add(former.readWriteLock("read").readLock().acquire(WAIT));
    leases.add(holder.lock("leased").leaseTime(Duration.ofMinutes(5)).acquire(WAIT));
    Permits permits = holder.semaphore("permits").acquire(2);
    holder.semaphore("late").trySetPermits(3);
    Permits withoutCount = holder.semaphore("late").acquire(2);
    CompletableFuture<Lease> waiter = former.lock("n0").acquireAsync(WAIT);
    promote();

    LockClient rival = connect(address.port(), SHORT);
    assertKept(leases, rival);
    DistributedSemaphore semaphore = rival.semaphore("permits");
    assertThat(semaphore.availablePermits()).isOne();
    assertThat(permits.isHeld()).isTrue();
    assertThat(rival.semaphore("late").inspect().holders()).hasSize(1);
    assertThat(rival.semaphore("late").trySetPermits(3)).isTrue();
    assertThat(rival.semaphore("late").availablePermits()).isOne();
    assertThat(withoutCount.isHeld()).isTrue();
    assertThat(waiter).isNotDone();
    leases.get(0).close();
    assertThat(TestSession.await(waiter).fencingToken())
        .isGreaterThan(leases.get(0).fencingToken());
  }

  @OnEachDialect
  @Tag("full")
  void holderThatStaysCutOff_isReplacedOnlyAfterItsLongerTtl(StoreFixture given) throws Exception {
    start(given);
    LockClient holder = connect(route().port(), "&ttl=9s&longestTtl=1s");
    var _ = hold(holder, "early", 1);
    stopReplication();
    Lease lost = holder.lock("late").acquire(WAIT);
    promote();

    Lease next = connect(address.port(), "&ttl=1s&longestTtl=1s").lock("late").acquire(WAIT);

    assertThat(lost.isHeld()).isFalse();
    assertThat(next.fencingToken()).isGreaterThan(lost.fencingToken());
  }

  /** It stands for a client of release 0.9.0, which knows no pause. */
  @OnEachDialect
  @Tag("full")
  void lockThatAnotherClientHasHeldMeanwhile_isNotReclaimed(StoreFixture given) throws Exception {
    start(given);
    TcpProxy own = route();
    LockClient holder = connect(own.port(), "&ttl=15s");
    var _ = hold(holder, "early", 1);
    stopReplication();
    List<Lease> late = hold(holder, "late", 2);
    promote();
    connect(address.port(), "&longestTtl=0s").lock("late0").acquire(WAIT).close();
    own.redirect(replica.server().port());

    Waits.await("the loss").until(() -> late.get(0).lossReason().isPresent());
    Waits.await("the reclaim").until(() -> holder.lock("late1").inspect().holders().size() == 1);
    assertThat(late.get(1).isHeld()).isTrue();
  }

  @OnEachDatabase
  @CiCases({"POSTGRESQL", "MARIADB"})
  void restartOfAPrimaryWithAReplica_doesNotPause(StoreFixture given) throws Exception {
    start(given);
    Lease lease = connect(address.port(), "").lock("n").acquire(WAIT);
    primary.shutDown();
    primary.restart();

    LockClient rival = connect(address.port(), "");
    assertThat(rival.lock("free").tryLock()).isTrue();
    assertThat(rival.lock("n").tryLock()).isFalse();
    assertThat(lease.isHeld()).isTrue();
  }

  /** Unlike a timeline of PostgreSQL, its lineage is the same as before. */
  @Test
  @Tag("full")
  void failbackToAFormerPrimaryThatHasMissedEverything_pausesAgain() throws Exception {
    try (StoreFixture mariadb = new StoreFixture(DatabaseProgram.MARIADB)) {
      start(mariadb);
      LockClient holder = connect(address.port(), SHORT);
      var _ = hold(holder, "early", 1);
      stopReplication();
      promote();
      List<Lease> leases = hold(holder, "late", 1);
      LockClient rival = connect(address.port(), SHORT);
      rival.lock("other").acquire(WAIT).close();
      primary.restart();
      replica.server().crash();
      address.redirect(primary.port());

      assertKept(leases, rival);
    }
  }

  /** As on Aurora, which has no WAL files. */
  @Test
  @Tag("full")
  void userWhoCannotReadTheTimeline_locks_isWarned_andCausesNoPause() throws Exception {
    try (StoreFixture postgres = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      start(postgres);
      var _ = hold(connect(primary.port(), ""), "first", 1);
      database.execute(
          "CREATE USER limited",
          "GRANT ALL ON ALL TABLES IN SCHEMA public TO limited",
          "REVOKE EXECUTE ON FUNCTION pg_current_wal_lsn FROM PUBLIC");

      LockClient limited = postgres.closeLater(LockClient.connect(database.as("limited").url()));

      limited.lock("n").acquire(ZERO).close();
      assertThat(limited.storeWarnings()).anyMatch(it -> it.contains("asynchronous standbys"));
      connect(primary.port(), "").lock("n").acquire(ZERO).close();
    }
  }

  /** The rival's connection stays open, and its cached row says that the lock is free. */
  @Test
  void poolerThatHidesTheFailover_allowsNoGrantFromTheCache() throws Exception {
    try (StoreFixture postgres = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      start(postgres);
      PgBouncer pooler = postgres.closeLater(PgBouncer.inFrontOf(address.port()));
      LockClient rival = connect(pooler.port(), "&prepareThreshold=0&listen=false");
      LockClient holder = connect(primary.port(), "");
      rival.lock("n").acquire(WAIT).close();
      stopReplication();
      assertThat(replica.admin().query("SELECT pg_promote()")).isEqualTo("t");
      // A recent reading of the clock lets the next write skip its read.
      var _ = rival.lock("other").inspect();
      Lease lease = holder.lock("n").acquire(WAIT);
      address.redirect(replica.server().port());
      address.cut();

      assertThatThrownBy(() -> rival.lock("n").tryLock())
          .isInstanceOf(StoreUnavailableException.class)
          .hasMessageContaining("after a failover");
      assertThat(lease.isHeld()).isTrue();
    }
  }
}
