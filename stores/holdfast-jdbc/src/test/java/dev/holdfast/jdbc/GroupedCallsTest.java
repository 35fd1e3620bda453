package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.RawSession.tryOnce;
import static dev.holdfast.jdbc.RawSession.waitFor;
import static dev.holdfast.tck.fixture.TestSession.await;
import static java.util.concurrent.TimeUnit.DAYS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.jdbc.StatementInterceptor.HeldWrite;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.table.RowWrite;
import dev.holdfast.jdbc.table.RowWriter;
import dev.holdfast.jdbc.table.RowWriter.Condition;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.testing.server.DatabaseProgram;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Calls that share a statement each keep their own conditions and outcome. */
class GroupedCallsTest extends InterceptedSession {

  @OnEachDialect
  void everyFormOfWrite_checksItsDeadlineSessionAndFloor(StoreFixture database) throws Exception {
    Tables tables = database.direct();
    long now = database.clock();
    tables.sessions().raiseFloor(now);
    long server = database.serverNumber();
    OptionalLong anyFloor = OptionalLong.empty();
    List<Condition> violated =
        List.of(
            new Condition(now, null, false, anyFloor, server),
            new Condition(Long.MAX_VALUE, "ended", false, anyFloor, server),
            new Condition(Long.MAX_VALUE, null, false, OptionalLong.of(now - 1), server),
            new Condition(Long.MAX_VALUE, null, false, anyFloor, server + 1));
    Condition met = new Condition(Long.MAX_VALUE, null, false, OptionalLong.of(now), server);

    for (List<String> names : List.of(List.of("single"), List.of("a", "b"))) {
      // An insert, an update that keeps the fence column, and one that changes it.
      for (long fence : new long[] {1, 1, 2}) {
        List<RowWrite> writes = new ArrayList<>();
        for (String name : names) {
          Row row = database.row(name);
          writes.add(
              new RowWrite(row, Row.parse(row.key(), row.version() + 1, fence, row.state())));
        }
        for (Condition condition : violated) {
          assertThat(tables.writer().write(writes, condition))
              .containsOnly(RowWriter.Outcome.CONFLICT);
        }
        assertThat(tables.writer().write(writes, met)).containsOnly(RowWriter.Outcome.WRITTEN);
      }
    }
  }

  @OnEachDatabase
  void endedSession_isGrantedNothingFromTheCache_besideARowThatWasRead(StoreFixture database)
      throws Exception {
    open(database);
    Request other = session.acquire("other");
    HeldWrite first = gatherCalls();
    var cached = session.spi().request(tryOnce("job"));
    var _ = session.spi().settle(other.resource(), other.id(), RawSession.TTL);

    first.deliverAndThen(() -> database.tables().run(it -> it.sessions().delete(session.id())));

    assertThat(await(cached)).isEqualTo(new RequestAnswer.Gone());
  }

  @OnEachDatabase
  void requestBesideAMarkedRelease_isNotGrantedByALostAttempt(StoreFixture database)
      throws Exception {
    open(database);
    RawSession rival = database.session();
    Request held = session.acquire("job");
    rival.release(enqueue(rival));
    HeldWrite first = gatherCalls();
    var _ = session.spi().release(held.resource(), held.id());
    var request = session.spi().request(tryOnce("job"));
    HeldWrite fromTheCache = advance(first);
    HeldWrite afterARead = advance(fromTheCache);

    enqueue(rival);
    assertThat(afterARead.deliver()).isZero();

    assertThat(await(request)).isEqualTo(new RequestAnswer.Refused());
  }

  @Test
  void groupThatArrivesAfterItsReleases_writesNoRow() throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.MARIADB)) {
      open(database);
      List<Request> requests = List.of(tryOnce("a"), tryOnce("b"));
      HeldWrite first = gatherCalls();
      var answers = requests.stream().map(session.spi()::request).toList();
      HeldWrite group = network.timeOutNextWrite();
      first.deliver();
      answers.forEach(InterceptedSession::assertUnavailable);

      requests.forEach(session::release);

      assertThat(group.deliver()).isZero();
    }
  }

  @Test
  void rivalsRowOfTheSameVersion_isNotMistakenForTheOwnWrite() throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.MARIADB)) {
      open(database);
      RawSession rival = database.session();
      // Above the clock, clients that have seen the same version choose the same next one.
      await(session.store().raiseSequences(database.clock() + DAYS.toMicros(1)));
      HeldWrite first = gatherCalls();
      var free = session.spi().request(tryOnce("free"));
      var taken = session.spi().request(tryOnce("taken"));
      HeldWrite group = advance(first);
      rival.send(tryOnce("first"));
      rival.acquire("taken");

      assertThat(group.deliver()).isOne();

      assertThat(database.row("taken").version()).isEqualTo(database.row("free").version());
      assertThat(await(free)).isInstanceOf(RequestAnswer.Granted.class);
      assertThat(await(taken)).isEqualTo(new RequestAnswer.Refused());
    }
  }

  @Test
  void countDownThatCannotBeReadBack_isNotConfirmed() throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.MARIADB)) {
      open(database);
      RawSession rival = database.session();
      long round = startRound(3);
      Request held = session.acquire("job");
      HeldWrite first = gatherCalls();
      var release = session.spi().release(held.resource(), held.id());
      var countDown = session.spi().latch(countDown("own", round));
      HeldWrite group = advance(first);
      await(rival.spi().latch(countDown("rival", round)));
      AtomicBoolean failNext = new AtomicBoolean(true);
      network.rewrite(text -> failNext.getAndSet(false) ? "INVALID " + text : text);

      assertThat(group.deliver()).isOne();

      assertUnavailable(countDown);
      assertThat(await(release).outcome()).isEqualTo(ReleaseAnswer.Outcome.RELEASED);
    }
  }

  @OnEachDatabase
  void raisesDuringTheWriteOfALowerFloor_storeTheHighest(StoreFixture database) throws Exception {
    open(database);
    long floor = database.clock() + DAYS.toMicros(1);
    List<CompletionStage<Void>> later = new CopyOnWriteArrayList<>();
    network.beforeNext(
        "INSERT",
        () -> {
          later.add(session.store().raiseSequences(floor + 2));
          later.add(session.store().raiseSequences(floor + 1));
        });

    await(session.store().raiseSequences(floor));
    later.forEach(raise -> await(raise));

    assertThat(await(session.store().highestSequence())).isEqualTo(floor + 2);
  }

  private static Request enqueue(RawSession waiter) {
    Request request = waitFor("job");
    assertThat(waiter.send(request)).isInstanceOf(RequestAnswer.Queued.class);
    return request;
  }
}
