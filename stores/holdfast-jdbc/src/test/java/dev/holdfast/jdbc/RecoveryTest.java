package dev.holdfast.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.PgBouncer;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Crashes and restores of a single server. */
@Tag("slow")
class RecoveryTest {

  @OnEachDatabase
  @Tag("slow")
  @CiCases({"POSTGRESQL", "MARIADB"})
  void leasesAndQueue_surviveACrashWithinTheTtl(StoreFixture database) throws Exception {
    // This PostgreSQL has synchronous_commit=off, which the store overrides for its own writes.
    DatabaseServer server =
        database.useOwnServer(
            database.isPostgres() ? DatabaseServer::start : DatabaseServer::startDurable);
    LockClient holder = database.client();
    LockClient first = database.client();
    LockClient second = database.client();
    Lease lease = holder.lock("job").acquire();
    CompletableFuture<Lease> firstLease = first.lock("job").acquireAsync(Duration.ofMinutes(1));
    database.awaitEntries("job", 2);
    CompletableFuture<Lease> secondLease = second.lock("job").acquireAsync(Duration.ofMinutes(1));
    database.awaitEntries("job", 3);
    List<Entry> before = database.row("job").entries();

    server.crash();
    server.restart();

    assertThat(database.row("job").entries()).isEqualTo(before);
    Waits.await("a new connection").ignoreExceptions().until(holder.lock("job")::isLocked);
    assertThat(lease.isHeld()).isTrue();
    lease.close();
    Lease next = TestSession.await(firstLease);
    assertThat(secondLease).isNotDone();
    next.close();
    assertThat(List.of(lease, next, TestSession.await(secondLease)))
        .extracting(Lease::fencingToken)
        .isSorted()
        .doesNotHaveDuplicates();
  }

  @OnEachDatabase
  void restoreThatLosesAGrant_isReportedByTheRenewal_andTokensStillIncrease(StoreFixture database)
      throws Exception {
    RawSession loser = database.session();
    loser.release(loser.acquire("job"));
    Row backup = database.row("job");
    Request lost = loser.acquire("job");
    long lostSequence = database.row("job").entries().get(0).sequence();

    database.restore(backup);
    database.session().acquire("job");

    assertThat(database.row("job").entries().get(0).sequence()).isGreaterThan(lostSequence);
    assertThat(loser.log().count(Event.Missing.class)).isZero();
    loser.renewHolding(lost);
    assertThat(loser.log().events()).contains(new Event.Missing(Set.of(lost.id())));
  }

  @OnEachDatabase
  @Tag("slow")
  @CiCases("POSTGRESQL")
  void releaseThatACrashHasLost_isRepeatedForItsLiveSession(StoreFixture database)
      throws Exception {
    DatabaseServer server = database.useOwnServer(DatabaseServer::startDurable);
    RawSession session = database.session();
    loseARelease(database, session);
    Request kept = session.acquire("kept");

    server.crash();
    server.restart();

    Waits.await("a renewal").ignoreExceptions().until(session::renew, RenewAnswer.RENEWED::equals);
    assertOnlyTheLostReleaseIsRepeated(database, session, kept);
  }

  /** The client's connections stay open, so only the server's identity reveals the restart. */
  @Test
  @Tag("slow")
  void releaseThatWasLostBehindAPooler_isRepeatedForItsLiveSession() throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      DatabaseServer server = database.useOwnServer(DatabaseServer::startDurable);
      PgBouncer pooler = database.closeLater(PgBouncer.inFrontOf(server));
      RawSession session = database.sessionAt(database.tables().uriThrough(pooler.port()));
      loseARelease(database, session);

      server.crash();
      server.restart();
      Request kept = session.acquire("kept");

      assertThat(session.renew()).isEqualTo(RenewAnswer.RENEWED);
      assertOnlyTheLostReleaseIsRepeated(database, session, kept);
    }
  }

  @OnEachDatabase
  @CiCases("POSTGRESQL")
  void partialReleaseThatWasLost_isRepeated(StoreFixture database) throws Exception {
    TcpProxy proxy = database.proxy();
    LockClient holder = database.connect(database.tables().uriThrough(proxy.port()) + "&ttl=6s");
    holder.semaphore("pool").trySetPermits(5);
    var permits = holder.semaphore("pool").acquire(5);
    Row backup = database.tables().row(RowKey.of(new ResourceId(ResourceKind.SEMAPHORE, "pool")));
    permits.release(4);

    database.restore(backup);
    proxy.cut();

    LockClient other = database.client();
    Waits.await("the repair").until(() -> other.semaphore("pool").availablePermits() == 4);
    assertThat(permits.count()).isOne();
  }

  @OnEachDatabase
  void extensionThatWasLost_isRepeated(StoreFixture database) throws Exception {
    TcpProxy proxy = database.proxy();
    LockClient holder = database.connect(database.tables().uriThrough(proxy.port()) + "&ttl=6s");
    DistributedLock lock = holder.lock("job");
    assertThat(lock.tryLock(1, 10, TimeUnit.MINUTES)).isTrue();
    Row backup = database.row("job");
    assertThat(lock.tryLock(1, 20, TimeUnit.MINUTES)).isTrue();
    List<Entry> extended = database.row("job").entries();
    assertThat(extended).isNotEqualTo(backup.entries());

    database.restore(backup);
    proxy.cut();

    Waits.await("the repair").until(() -> database.row("job").entries(), extended::equals);
    lock.unlock();
    lock.unlock();
  }

  @OnEachDatabase
  @CiCases("POSTGRESQL")
  void lostExtensionOfALeaseThatHasExpired_isALoss(StoreFixture database) throws Exception {
    TcpProxy proxy = database.proxy();
    LockClient holder = database.connect(database.tables().uriThrough(proxy.port()) + "&ttl=6s");
    DistributedLock lock = holder.lock("job");
    assertThat(lock.tryLock(1, 10, TimeUnit.MINUTES)).isTrue();
    Lease lease = lock.currentLease().orElseThrow();
    Row backup = database.row("job");
    assertThat(lock.tryLock(1, 20, TimeUnit.MINUTES)).isTrue();
    String expired =
        new String(backup.state(), StandardCharsets.UTF_8)
            .replaceFirst("deadline=\\d+", "deadline=1");

    database.restore(
        Row.parse(
            backup.key(),
            backup.version(),
            backup.fence(),
            expired.getBytes(StandardCharsets.UTF_8)));
    proxy.cut();

    Waits.await("the loss").until(() -> lease.lossReason().isPresent());
    database.awaitEntries("job", 0);
  }

  @OnEachDatabase
  void serverIdentity_isTheSameForAllConnections(StoreFixture database) throws Exception {
    database.awaitStableIdentity();

    assertThat(database.connectTo(database.server()).serverIdentity())
        .isEqualTo(database.direct().serverIdentity());
  }

  private static void loseARelease(StoreFixture database, RawSession session) throws SQLException {
    Request released = session.acquire("released");
    Row beforeTheRelease = database.row("released");
    session.release(released);
    database.restore(beforeTheRelease);
  }

  private static void assertOnlyTheLostReleaseIsRepeated(
      StoreFixture database, RawSession session, Request kept) throws SQLException {
    database.awaitEntries("released", 0);
    assertThat(database.row("kept").entries()).extracting(Entry::id).containsExactly(kept.id());
    assertThat(session.log().events()).isEmpty();
    assertThat(session.renew()).isEqualTo(RenewAnswer.RENEWED);
  }
}
