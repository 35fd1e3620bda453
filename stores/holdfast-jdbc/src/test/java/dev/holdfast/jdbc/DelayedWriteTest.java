package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.RawSession.tryOnce;
import static dev.holdfast.jdbc.RawSession.waitFor;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.jdbc.StatementInterceptor.HeldWrite;
import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.CiCases;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;

/** A write that reaches the server late must not grant a lock that nobody will release. */
class DelayedWriteTest {

  @OnEachDialect
  void insertThatArrivesAfterItsRelease_writesNothing(StoreFixture database) throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());

    HeldWrite insert = timeOutAnAcquireAndReleaseIt(network, session);

    assertThat(insert.deliver()).isZero();
    database.session().acquire("job");
  }

  @OnEachDialect
  void updateThatArrivesAfterItsRelease_writesNothing(StoreFixture database) throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());
    session.release(session.acquire("job"));

    HeldWrite update = timeOutAnAcquireAndReleaseIt(network, session);

    assertThat(update.deliver()).isZero();
    database.session().acquire("job");
  }

  @OnEachDatabase
  @Tag("slow")
  @CiCases("POSTGRESQL")
  void insertThatArrivesAfterItsRowWasSwept_writesNothing(StoreFixture database) throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());
    HeldWrite insert = timeOutAnAcquireAndReleaseIt(network, session);
    // The sweep waits for ten minutes, but five seconds must be enough.
    long limit = database.row("job").version() + SECONDS.toMicros(5);
    Waits.await("the write's time limit").until(() -> database.clock() > limit);
    database.tables().deleteRow(StoreFixture.keyOf("job"));

    assertThat(insert.deliver()).isZero();
    assertThat(database.row("job").exists()).isFalse();
  }

  @OnEachDialect
  void insertThatIsAMinuteLate_writesNothing_evenWithoutARowToConflictWith(StoreFixture database)
      throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());
    String clock = database.isPostgres() ? "clock_timestamp()" : "UTC_TIMESTAMP(6)";
    HeldWrite insert = network.holdNextWrite();
    network.rewrite(text ->
        text.startsWith("INSERT") ? text.replace(clock, clock + " + INTERVAL '1' MINUTE") : text);
    CompletionStage<RequestAnswer> answer = session.spi().request(tryOnce("job"));
    insert.awaitArrival();
    network.rewrite(UnaryOperator.identity());

    assertThat(insert.deliver()).isZero();
    assertThat(TestSession.await(answer)).isInstanceOf(RequestAnswer.Granted.class);
  }

  @OnEachDatabase
  void writeThatArrivesBeforeItsRetry_grantsTheLockOnce(StoreFixture database) throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());
    Request request = tryOnce("job");
    HeldWrite insert = network.timeOutNextWrite();
    assertThatThrownBy(() -> session.send(request)).isInstanceOf(StoreUnavailableException.class);
    insert.deliver();

    RequestAnswer retry = session.send(request);

    assertThat(database.row("job").entries())
        .singleElement()
        .extracting(Entry::sequence)
        .isEqualTo(((RequestAnswer.Granted) retry).grant().sequence());
    assertThat(session.release(request)).isEqualTo(ReleaseAnswer.Outcome.RELEASED);
    assertThat(database.row("job").entries()).isEmpty();
  }

  @OnEachDatabase
  void close_completesAfterAPendingReleaseAndItsCallback(StoreFixture database) throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());
    Request held = session.acquire("job");
    Request waiting = waitFor("job");
    database.session().send(waiting);
    List<Object> events = new CopyOnWriteArrayList<>();

    // The write conflicts with the waiter's, so the release needs a second attempt after close().
    HeldWrite write = network.holdNextWrite();
    var _ =
        session.spi().release(held.resource(), held.id()).thenAccept(a -> events.add(a.outcome()));
    write.awaitArrival();
    CompletionStage<Void> closed = session.spi().close().thenRun(() -> events.add("closed"));
    assertThat(write.deliver()).isZero();
    TestSession.await(closed);

    assertThat(events).containsExactly(ReleaseAnswer.Outcome.RELEASED, "closed");
    assertThat(database.row("job").entries())
        .singleElement()
        .matches(entry -> entry.id().equals(waiting.id()) && entry.granted());
    assertThat(database.tables().sessions()).doesNotContain(session.id());
  }

  @OnEachDialect
  void insertThatArrivesAfterAReleaseThatNeededTwoWrites_writesNothing(StoreFixture database)
      throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());
    String clock = database.isPostgres() ? "clock_timestamp()" : "UTC_TIMESTAMP(6)";
    AtomicInteger inserts = new AtomicInteger();
    // The write that should shut the delayed one out misses its own time limit.
    network.rewrite(text ->
        text.startsWith("INSERT") && inserts.incrementAndGet() == 2
            ? text.replace(clock, clock + " + INTERVAL '1' MINUTE")
            : text);

    HeldWrite insert = timeOutAnAcquireAndReleaseIt(network, session);

    assertThat(insert.deliver()).isZero();
    assertThat(inserts).hasValueGreaterThan(2);
    database.session().acquire("job");
  }

  private static HeldWrite timeOutAnAcquireAndReleaseIt(
      StatementInterceptor network, RawSession session) {
    Request request = tryOnce("job");
    HeldWrite write = network.timeOutNextWrite();
    assertThatThrownBy(() -> session.send(request)).isInstanceOf(StoreUnavailableException.class);
    assertThat(session.release(request)).isEqualTo(ReleaseAnswer.Outcome.NOT_HOLDING);
    return write;
  }
}
