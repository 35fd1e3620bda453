package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.RawSession.tryOnce;
import static dev.holdfast.jdbc.RawSession.waitFor;
import static dev.holdfast.tck.fixture.TestSession.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.DAYS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.jdbc.StatementInterceptor.HeldWrite;
import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.jdbc.table.SessionTable;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.tck.fixture.TestThread.ThrowingRunnable;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.CiCases;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** What the floor costs, and how it interacts with the cache, the sweep and other writers. */
class FloorTest {

  private static final byte[] FLOOR_ID = SessionTable.FLOOR_ID.getBytes(UTF_8);

  @OnEachDatabase
  void raiseAcquireAndRelease_takeOneStatementEach(StoreFixture database) throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());

    assertStatements(
        network,
        3,
        () -> {
          var _ = raiseByADay(database, session);
          session.release(session.acquire("job"));
        });
  }

  @OnEachDatabase
  void raiseByAnotherClient_costsOneFailedWriteAndOneRead(StoreFixture database) throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());
    RawSession raiser = database.session();

    assertStatements(
        network,
        2 + 4,
        () -> {
          var _ = raiseByADay(database, raiser);
          session.release(session.acquire("first"));
          session.release(session.acquire("second"));
        });
  }

  @OnEachDatabase
  void floorThatTheClockHasPassed_costsOtherClientsNothing(StoreFixture database) throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());
    RawSession raiser = database.session();

    assertStatements(
        network,
        2,
        () -> {
          await(raiser.store().raiseSequences(database.clock() - MINUTES.toMicros(1)));
          session.release(session.acquire("job"));
        });
  }

  @OnEachDatabase
  void writeFromTheCache_inAGroupWithARead_exceedsTheFloor(StoreFixture database) throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());
    Request other = session.acquire("other");
    long floor = raiseByADay(database, database.session());

    // The next two calls gather behind this write.
    HeldWrite write = network.holdNextWrite();
    var _ = session.spi().release(other.resource(), other.id());
    write.awaitArrival();
    CompletionStage<RequestAnswer> cached = session.spi().request(tryOnce("job"));
    var unusedView = session.store().inspect(other.resource());
    write.deliver();

    assertThat(sequenceOf(await(cached))).isGreaterThan(floor);
  }

  @OnEachDatabase
  void resentGrant_liftsItsRowAboveTheFloor_once(StoreFixture database) throws Exception {
    RawSession holder = database.session();
    Request held = holder.acquire("job");
    long sequence = database.row("job").entries().get(0).sequence();
    long floor = raiseByADay(database, database.session());

    assertThat(sequenceOf(holder.send(held))).isEqualTo(sequence);

    long version = database.row("job").version();
    assertThat(version).isGreaterThan(floor);
    holder.send(held);
    assertThat(database.row("job").version()).isEqualTo(version);
  }

  @OnEachDatabase
  void resentGrant_failsAWriteThatWasPreparedBeforeTheRaise(StoreFixture database)
      throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession operator = database.session(network.dataSource());
    RawSession holder = database.session();
    Request held = holder.acquire("job");
    database.session().send(waitFor("job"));
    HeldWrite handoff = network.holdNextWrite();
    var released = operator.spi().release(held.resource(), held.id());
    handoff.awaitArrival();

    long floor = raiseByADay(database, holder);
    holder.send(held);

    assertThat(handoff.deliver()).isZero();
    await(released);
    Waits.await("the successor")
        .untilAsserted(() ->
            assertThat(database.row("job").entries())
                .filteredOn(entry -> !entry.released() && !entry.id().equals(held.id()))
                .extracting(Entry::sequence)
                .singleElement()
                .matches(sequence -> sequence > floor));
  }

  @OnEachDatabase
  void versionThatRepeatsAfterARestore_isNotMistakenForTheCachedOne(StoreFixture database)
      throws Exception {
    RawSession earlier = database.session();
    var _ = raiseByADay(database, earlier);
    earlier.release(earlier.acquire("job"));
    long cached = database.row("job").version();
    await(earlier.spi().close());
    database.session().acquire("job");
    database.update(
        "UPDATE " + database.resourceTable() + " SET version = ? WHERE name = ?",
        cached,
        StoreFixture.keyOf("job").bytes());

    StoreSession next = await(earlier.store().openSession(0, RawSession.TTL, new SessionLog()));

    assertThat(await(next.request(tryOnce("job")))).isInstanceOf(RequestAnswer.Refused.class);
  }

  @OnEachDatabase
  void prefixThatNamesASchema_canBeRaisedRepeatedly(StoreFixture database) throws Exception {
    String current = database.isPostgres() ? "current_schema()" : "DATABASE()";
    String schema = database.direct().sql().queryString("SELECT " + current);
    RawSession session =
        database.sessionAt(database.tables().uri().replace("prefix=", "prefix=" + schema + "."));
    long floor = raiseByADay(database, session);

    await(session.store().raiseSequences(floor + 1));

    assertThat(await(database.session().store().highestSequence())).isEqualTo(floor + 1);
  }

  @OnEachDatabase
  void sweep_deletesTheFloor_onlyLongAfterTheClockHasPassedIt(StoreFixture database)
      throws Exception {
    RawSession session = database.session();
    await(session.store().raiseSequences(database.clock() - MINUTES.toMicros(11)));
    assertThat(floorRows(database)).isZero();

    await(session.store().raiseSequences(database.clock() - MINUTES.toMicros(9)));
    database.session();
    assertThat(floorRows(database)).isOne();

    database.update(
        "UPDATE " + database.sessionTable() + " SET expires = expires - ? WHERE id = ?",
        MINUTES.toMicros(2),
        FLOOR_ID);
    database.session();
    assertThat(floorRows(database)).isZero();
  }

  @OnEachDatabase
  void concurrentRaisers_allSucceed_andShareStatements(StoreFixture database) throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    long base = database.clock() + DAYS.toMicros(1);
    int clients = 8;
    int raises = 200;
    List<Callable<Boolean>> raisers = new ArrayList<>();
    for (int client = 0; client < clients; client++) {
      RawSession session = database.session(network.dataSource());
      long first = base + client;
      raisers.add(() -> {
        IntStream.range(0, raises)
            .mapToObj(i -> session.store().raiseSequences(first + (long) i * clients))
            .toList()
            .forEach(raise -> await(raise));
        return true;
      });
    }
    int before = network.statements().size();

    StoreFixture.inParallel(raisers);

    assertThat(network.statements().size() - before).isLessThan(clients * raises / 2);
    assertThat(await(database.session().store().highestSequence()))
        .isEqualTo(base + (long) clients * raises - 1);
  }

  @OnEachDatabase
  @Tag("slow")
  @CiCases("POSTGRESQL")
  void raise_waitsForALockedRow_untilTheTimeout(StoreFixture database) throws Exception {
    RawSession session = database.session("timeout=3s");
    long floor = raiseByADay(database, session);
    Tables blocker = database.beginTransaction();
    assertThat(blocker.sessions().raiseFloor(floor + 1)).isTrue();

    assertThatThrownBy(() -> await(session.store().raiseSequences(floor + 2)))
        .isInstanceOf(StoreUnavailableException.class)
        .hasMessageContaining("locked the row of the token floor");

    CompletionStage<Void> raise = session.store().raiseSequences(floor + 3);
    blocker.sql().connection().rollback();
    await(raise);
    assertThat(await(session.store().highestSequence())).isEqualTo(floor + 3);
  }

  @OnEachDatabase
  @Tag("slow")
  void highestSequence_findsARowInAnyRange(StoreFixture database) throws Exception {
    RawSession session = database.session();
    long now = database.clock();
    String insert = "INSERT INTO %s VALUES (?, %d, 0, '')" + ", (?, %2$d, 0, '')".repeat(4_999);
    for (int from = 0; from < 25_000; from += 5_000) {
      database.update(
          insert.formatted(database.resourceTable(), now),
          IntStream.range(from, from + 5_000)
              .mapToObj(i -> StoreFixture.keyOf("job-" + i).bytes())
              .toList());
    }

    long version = now + DAYS.toMicros(1);
    for (String name : List.of("job-9999", "job-0")) {
      version += SECONDS.toMicros(1);
      database.update(
          "UPDATE " + database.resourceTable() + " SET version = ? WHERE name = ?",
          version,
          StoreFixture.keyOf(name).bytes());
      assertThat(await(session.store().highestSequence())).isEqualTo(version);
    }
  }

  /** Repeats the action if the count is wrong, because a poll or the sweep can add to it. */
  private static void assertStatements(
      StatementInterceptor network, int count, ThrowingRunnable action) {
    Waits.await(count + " statements")
        .pollInSameThread()
        .untilAsserted(() -> {
          int before = network.statements().size();
          action.run();
          assertThat(network.statements().stream().skip(before)).hasSize(count);
        });
  }

  private static long raiseByADay(StoreFixture database, RawSession session) throws SQLException {
    long floor = database.clock() + DAYS.toMicros(1);
    await(session.store().raiseSequences(floor));
    return floor;
  }

  private static long floorRows(StoreFixture database) throws SQLException {
    String query = "SELECT count(*) FROM " + database.sessionTable() + " WHERE id = ?";
    return Long.parseLong(database.direct().sql().queryString(query, FLOOR_ID));
  }

  private static long sequenceOf(RequestAnswer answer) {
    return ((RequestAnswer.Granted) answer).grant().sequence();
  }
}
