package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.RawSession.tryOnce;
import static dev.holdfast.jdbc.RawSession.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.jdbc.StatementInterceptor.HeldWrite;
import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.jdbc.table.RowWriter;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.DatabaseProgram;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The statements that a call needs while other clients change or lock rows. */
class ProgressTest {

  @OnEachDatabase
  void release_takesEffect_evenIfAnotherClientWritesBeforeEachOfItsWrites(StoreFixture database)
      throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession slow = database.session(network.dataSource());
    RawSession rival = database.session();
    Request held = slow.acquire("job");
    Request waiter = waitFor("job");
    rival.send(waiter);

    HeldWrite write = network.holdNextWrite();
    CompletionStage<ReleaseAnswer> release = slow.spi().release(held.resource(), held.id());
    // The writes are from the cache, after a read, and without a version check.
    for (int i = 1; i <= 3; i++) {
      write.awaitArrival();
      rival.send(waitFor("job"));
      HeldWrite current = write;
      write = i < 3 ? network.holdNextWrite() : write;
      assertThat(current.deliver()).isEqualTo(i < 3 ? 0 : 1);
    }

    assertThat(TestSession.await(release).outcome()).isEqualTo(ReleaseAnswer.Outcome.RELEASED);
    // The mark completes the release. The next write removes the entry and grants the waiter.
    await().until(() -> database.row("job").entries().stream().noneMatch(Entry::released));
    assertThat(database.row("job").entries())
        .filteredOn(Entry::granted)
        .extracting(Entry::id)
        .containsExactly(waiter.id());
    assertThat(slow.log().events()).isEmpty();
  }

  /** A probe could mistake a passing write for a locked row, which would postpone the mark. */
  @OnEachDatabase
  void releaseThatKeepsLosing_needsOneReadOfTheRow_threeWrites_andNoProbe(StoreFixture database)
      throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession slow = database.session(network.dataSource());
    RawSession rival = database.session();
    Request held = slow.acquire("job");
    rival.send(waitFor("job"));
    ageRows(database);
    int before = network.statements().size();

    HeldWrite fromCache = network.holdNextWrite();
    CompletionStage<ReleaseAnswer> release = slow.spi().release(held.resource(), held.id());
    fromCache.awaitArrival();
    HeldWrite afterRead = network.holdNextWrite();
    assertThat(fromCache.deliver()).isZero();
    afterRead.awaitArrival();
    rival.send(waitFor("job"));
    HeldWrite mark = network.holdNextWrite();
    assertThat(afterRead.deliver()).isZero();
    mark.awaitArrival();
    List<String> sent = network.statements().stream().skip(before).toList();
    assertThat(mark.deliver()).isOne();

    assertThat(TestSession.await(release).outcome()).isEqualTo(ReleaseAnswer.Outcome.RELEASED);
    assertThat(sent).noneMatch(ProgressTest::isProbe);
    assertThat(sent).filteredOn(text -> text.startsWith("UPDATE")).hasSize(3);
    // Reads of sessions and revocations compare no cached version.
    assertThat(sent).filteredOn(text -> text.contains("CASE WHEN version =")).hasSize(1);
  }

  @ParameterizedTest
  @EnumSource(names = {"MARIADB", "MYSQL"})
  void oldRow_isStillProbed_afterALostInsert(DatabaseProgram program) throws Exception {
    try (StoreFixture database = new StoreFixture(program)) {
      StatementInterceptor network = new StatementInterceptor(database.dataSource());
      RawSession waiter = database.session(network.dataSource());
      database.session().acquire("job");
      ageRows(database);

      waiter.send(waitFor("job"));

      assertThat(network.statements()).filteredOn(ProgressTest::isProbe).hasSize(1);
    }
  }

  /** Makes the rows look as if they were last written a minute ago. */
  private static void ageRows(StoreFixture database) throws Exception {
    database.update("UPDATE " + database.resourceTable() + " SET version = version - 60000000");
  }

  private static boolean isProbe(String statement) {
    return statement.endsWith("SKIP LOCKED");
  }

  @OnEachDatabase
  void anyWriteThatRemovesAMarkedEntry_grantsTheWaiter(StoreFixture database) throws Exception {
    RawSession session = database.session();
    session.acquire("job");
    RawSession other = database.session();
    Request waiter = waitFor("job");
    other.send(waiter);
    // Nobody would resend a request of this client.
    other.close();
    Entry held = database.row("job").entries().get(0);
    database.direct().writer().replaceEntry(StoreFixture.keyOf("job"), held, held.asReleased());

    TestSession.await(
        session.spi().holdAtLeast(waiter.resource(), held.id(), Duration.ofSeconds(1)));

    assertThat(database.row("job").entries())
        .singleElement()
        .matches(entry -> entry.granted() && entry.id().equals(waiter.id()));
  }

  @OnEachDatabase
  void close_deletesTheSession_whileAReleaseWaitsForALockedRow(StoreFixture database)
      throws Exception {
    RawSession session = database.session();
    Request held = session.acquire("job");
    database
        .beginTransaction()
        .sql()
        .queryString(
            "SELECT fence FROM %s WHERE name = ? FOR UPDATE".formatted(database.resourceTable()),
            StoreFixture.keyOf("job").bytes());
    CompletableFuture<ReleaseAnswer> release =
        session.spi().release(held.resource(), held.id()).toCompletableFuture();

    TestSession.await(session.spi().close());

    assertThat(release).isNotCompletedExceptionally();
    assertThat(database.sessionRows()).isZero();
  }

  @OnEachDatabase
  void delayedReleaseMark_doesNotEndALaterGrantOfTheSameRequest(StoreFixture database)
      throws Exception {
    RawSession session = database.session();
    Request request = session.acquire("job");
    Entry earlier = database.row("job").entries().get(0);
    session.release(request);
    session.send(request);

    assertThat(
            database
                .direct()
                .writer()
                .replaceEntry(StoreFixture.keyOf("job"), earlier, earlier.asReleased()))
        .isEqualTo(RowWriter.Outcome.CONFLICT);

    assertThat(database.row("job").entries()).singleElement().matches(entry -> !entry.released());
  }

  @OnEachDatabase
  @Tag("slow")
  @CiCases("POSTGRESQL")
  void distantClient_acquiresAndReleases_inFewStatements(StoreFixture database) throws Exception {
    TcpProxy proxy = database.proxy();
    StatementInterceptor network =
        new StatementInterceptor(database.dataSource(urlThrough(database, proxy)));
    RawSession slow = database.session(network.dataSource());
    proxy.delay(Direction.TO_SERVER, Duration.ofMillis(300));
    AtomicBoolean done = new AtomicBoolean();
    List<Callable<Integer>> tasks = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      RawSession near = database.session();
      tasks.add(() -> {
        while (!done.get()) {
          Request request = waitFor("job");
          near.send(request);
          near.release(request);
        }
        return 0;
      });
    }
    tasks.add(() -> {
      try {
        int before = resourceWrites(network);
        for (int i = 0; i < 2; i++) {
          Request request = waitFor("job");
          slow.send(request);
          assertThat(slow.release(request)).isEqualTo(ReleaseAnswer.Outcome.RELEASED);
        }
        return resourceWrites(network) - before;
      } finally {
        done.set(true);
      }
    });

    int writes = StoreFixture.inParallel(tasks).get(3);
    assertThat(writes).isLessThanOrEqualTo(4 * 10);
  }

  private static String urlThrough(StoreFixture database, TcpProxy proxy) {
    String port = ":" + database.server().port() + "/";
    return database.server().jdbcUrl().replace(port, ":" + proxy.port() + "/");
  }

  private static int resourceWrites(StatementInterceptor network) {
    return (int) network.statements().stream().filter(text -> !text.startsWith("SELECT")).count();
  }

  @OnEachDatabase
  @Tag("slow")
  @CiCases("MARIADB")
  void fiftyReadersOfOneLock_needFewStatementsPerGrant(StoreFixture database) throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    int rounds = 6;
    List<Callable<Boolean>> readers = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      LockClient client =
          database.closeLater(
              JdbcLocks.builder(network.dataSource(), database.pollingOptions()).connect());
      readers.add(() -> {
        for (int round = 0; round < rounds; round++) {
          client.readWriteLock("catalog").readLock().acquire().close();
        }
        return true;
      });
    }
    int before = network.statements().size();

    StoreFixture.inParallel(readers);

    int perGrant = (network.statements().size() - before) / (rounds * readers.size());
    assertThat(perGrant).isLessThan(80);
  }

  /** PostgreSQL has a short lock timeout instead. */
  @ParameterizedTest
  @EnumSource(names = {"MARIADB", "MYSQL"})
  @Tag("slow")
  void rowsThatAStalledClientHasLocked_makeOnlyOneWriteWait(DatabaseProgram program)
      throws Exception {
    try (StoreFixture database = new StoreFixture(program)) {
      RawSession healthy = database.session();
      RawSession stalled = database.session();
      Tables transaction = database.beginTransaction();
      List<String> names = IntStream.range(0, 6).mapToObj(i -> "locked-" + i).toList();
      for (String name : names) {
        healthy.release(healthy.acquire(name));
        stalled.acquire(name);
        transaction
            .sql()
            .queryString(
                "SELECT fence FROM %s WHERE name = ? LOCK IN SHARE MODE"
                    .formatted(database.resourceTable()),
                StoreFixture.keyOf(name).bytes());
      }
      long waitsBefore = rowLockWaits(database);

      List<CompletableFuture<RequestAnswer>> waiters = new ArrayList<>();
      for (String name : names) {
        waiters.add(healthy.spi().request(waitFor(name)).toCompletableFuture());
        for (int i = 0; i < 5; i++) {
          healthy.release(healthy.acquire("other"));
        }
      }

      assertThat(rowLockWaits(database) - waitsBefore).isLessThanOrEqualTo(1);
      assertThat(waiters).noneMatch(CompletableFuture::isDone);
      transaction.sql().connection().commit();
      for (CompletableFuture<RequestAnswer> waiter : waiters) {
        assertThat(TestSession.await(waiter)).isInstanceOf(RequestAnswer.Queued.class);
      }
    }
  }

  private static long rowLockWaits(StoreFixture database) throws Exception {
    return database
        .direct()
        .sql()
        .query("SHOW GLOBAL STATUS LIKE 'Innodb_row_lock_waits'", row -> row.getLong(2))
        .get(0);
  }

  @OnEachDatabase
  @Tag("slow")
  @CiCases("POSTGRESQL")
  void close_leavesNoneOfManyLocksHeld(StoreFixture database) throws Exception {
    TcpProxy proxy = database.proxy();
    // With the default timeouts, which bound the close.
    LockClient client =
        database.closeLater(LockClient.connect(database.tables().uriThrough(proxy.port())));
    List<CompletableFuture<Lease>> leases = new ArrayList<>();
    for (int batch = 0; batch < 40; batch++) {
      for (int i = 0; i < 500; i++) {
        leases.add(client.lock(batch + "-" + i).acquireAsync().toCompletableFuture());
      }
      leases.forEach(CompletableFuture::join);
    }
    proxy.delay(Direction.TO_SERVER, Duration.ofMillis(1));

    leases.forEach(lease -> {
      var _ = lease.join().closeAsync();
    });
    client.close();

    assertThat(database.sessionRows()).isZero();
    assertThat(database.session().send(tryOnce("39-499")))
        .isInstanceOf(RequestAnswer.Granted.class);
  }
}
