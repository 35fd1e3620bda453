package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.RawSession.tryOnce;
import static dev.holdfast.tck.fixture.TestLatch.assertApplied;
import static dev.holdfast.tck.fixture.TestSession.await;
import static java.util.concurrent.TimeUnit.DAYS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.jdbc.StatementInterceptor.HeldWrite;
import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.testing.server.DatabaseProgram;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** An attempt that fails confirms nothing, and does not weaken the calls that follow. */
class FailedAttemptTest extends InterceptedSession {

  @Test
  void insertThatViolatesAUniqueIndex_grantsNothing() throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      open(database);
      database.session().acquire("job");
      network.rewrite(text -> text.replace("ON CONFLICT (name) DO NOTHING", ""));

      assertThat(session.send(tryOnce("job"))).isEqualTo(new RequestAnswer.Refused());
    }
  }

  @OnEachDatabase
  void requestThatConflictsUntilItsTimeout_fails(StoreFixture database) throws Exception {
    open(database);
    database.session().acquire("job");
    network.beforeNext("INSERT", session::skipPastTheTimeout);

    assertUnavailable(session.spi().request(tryOnce("job")));
  }

  @Test
  void raiseThatIsBlockedUntilItsTimeout_fails() throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      open(database);
      long floor = database.clock() + DAYS.toMicros(1);
      database.beginTransaction().sessions().raiseFloor(floor);
      network.beforeNext("INSERT", session::skipPastTheTimeout);

      assertUnavailable(session.store().raiseSequences(floor));
    }
  }

  @OnEachDatabase
  void releaseWhoseWritesAndMarkFail_isNotConfirmed(StoreFixture database) throws Exception {
    open(database);
    Request held = session.acquire("job");
    network.rewrite(text -> {
      boolean marksTheEntry = text.contains("GREATEST(version + 1");
      if (marksTheEntry) {
        session.skipPastTheTimeout();
      }
      return text.startsWith("UPDATE") ? text + " AND FALSE" : text;
    });

    assertUnavailable(session.spi().release(held.resource(), held.id()));
  }

  @OnEachDatabase
  void renewalAfterAFailedOne_reportsAnOverwrittenRow(StoreFixture database) throws Exception {
    open(database);
    Request held = session.acquire("job");
    network.beforeNext(
        "UPDATE",
        () -> {
          throw new IllegalStateException("The driver has failed");
        });
    assertUnavailable(session.spi().renew());
    database.update("UPDATE " + database.resourceTable() + " SET state = 'unreadable'");

    session.renewHolding(held);

    assertThat(session.log().events()).contains(new Event.Missing(Set.of(held.id())));
  }

  @OnEachDatabase
  void unconfirmedCountDown_isAppliedOnce_althoughConfirmedOnesAreForgotten(StoreFixture database)
      throws Exception {
    open(database);
    long round = startRound(302);
    LatchRequest unconfirmed = countDown("unconfirmed", round);
    HeldWrite write = network.holdNextWrite();
    var answer = session.spi().latch(unconfirmed);
    assertThat(write.deliverAndDisconnect()).isOne();
    assertUnavailable(answer);

    IntStream.range(0, 300)
        .mapToObj(i -> session.spi().latch(countDown("other" + i, round)))
        .toList()
        .forEach(other -> await(other));

    assertThat(assertApplied(await(session.spi().latch(unconfirmed))).count()).isOne();
  }

  @OnEachDatabase
  void lateExtension_neitherShortensALeaseNorConfirmsAnEndedOne(StoreFixture database)
      throws Exception {
    open(database);
    Request held = session.acquire("job");
    extend(held, Duration.ofHours(1));
    List<Entry> extended = database.row("job").entries();

    extend(held, Duration.ofMinutes(1));
    assertThat(database.row("job").entries()).isEqualTo(extended);

    // The minimum hold keeps the entry in its row.
    await(session.spi().holdAtLeast(held.resource(), held.id(), Duration.ofHours(1)));
    session.release(held);
    assertThat(extend(held, Duration.ofHours(1))).isEqualTo(HoldAnswer.NOT_HOLDING);
  }

  private HoldAnswer extend(Request held, Duration leaseTime) {
    return await(session.spi().extendLeaseTime(held.resource(), held.id(), leaseTime));
  }
}
