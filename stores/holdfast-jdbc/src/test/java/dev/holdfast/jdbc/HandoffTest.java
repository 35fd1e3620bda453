package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.RawSession.tryOnce;
import static dev.holdfast.jdbc.RawSession.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.jdbc.StatementInterceptor.HeldWrite;
import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.tck.fixture.TestSession;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** What a client sends to get back into the queue of a lock that it shares with another. */
class HandoffTest extends InterceptedSession {

  private static final int MORE_THAN_THE_CACHED_ROWS = 260;

  private RawSession successor;
  private Request granted;

  @OnEachDatabase
  void requestRightAfterAHandoff_needsNoRead(StoreFixture database) throws Exception {
    handOff(database);

    assertThat(readsBeforeQueueing()).isZero();
    assertThat(database.row("job").entries())
        .extracting(Entry::session)
        .containsExactly(successor.id(), session.id());
  }

  @OnEachDatabase
  void laterRequest_readsOnce_andLosesNoWrite(StoreFixture database) throws Exception {
    handOff(database);
    session.skipPastTheTimeout();

    assertThat(readsBeforeQueueing()).isOne();
  }

  @OnEachDatabase
  void requestRightAfterAHandoff_isGranted_ifTheSuccessorHasReleased(StoreFixture database)
      throws Exception {
    handOff(database);
    successor.release(granted);

    assertThat(session.send(waitFor("job"))).isInstanceOf(RequestAnswer.Granted.class);
  }

  @OnEachDatabase
  void tryRightAfterAHandoff_isGranted_ifTheSuccessorsSessionHasEnded(StoreFixture database)
      throws Exception {
    handOff(database);
    TestSession.await(successor.spi().close());

    assertThat(session.send(tryOnce("job"))).isInstanceOf(RequestAnswer.Granted.class);
  }

  /** Otherwise a busy client would keep a holder's ended session alive until its expiry. */
  @OnEachDatabase
  void secondRequestAfterAHandoff_readsTheSessionsAgain(StoreFixture database) throws Exception {
    handOff(database);
    Request first = waitFor("job");
    session.send(first);
    TestSession.await(successor.spi().close());

    session.send(waitFor("job"));

    assertThat(database.row("job").entries().get(0))
        .matches(entry -> entry.granted() && entry.id().equals(first.id()));
  }

  @OnEachDialect
  void refusedRequests_doNotEvictTheRowsThatTheClientUses(StoreFixture database) throws Exception {
    handOff(database);
    session.skipPastTheTimeout();
    for (int i = 0; i < MORE_THAN_THE_CACHED_ROWS; i++) {
      successor.acquire("busy" + i);
      assertThat(session.send(tryOnce("busy" + i))).isInstanceOf(RequestAnswer.Refused.class);
    }

    assertThat(readsBeforeQueueing()).isOne();
  }

  /** Releases to a waiter of another client. The releasing client's clock has stopped. */
  private void handOff(StoreFixture database) throws Exception {
    open(database);
    successor = database.session();
    Request held = session.acquire("job");
    granted = waitFor("job");
    successor.send(granted);
    session.stopClock();
    session.release(held);
  }

  /** Sends a request, whose first write must add it to the queue. */
  private long readsBeforeQueueing() throws Exception {
    int before = network.statements().size();
    HeldWrite write = network.holdNextWrite();
    CompletionStage<RequestAnswer> answer = session.spi().request(waitFor("job"));
    write.awaitArrival();
    List<String> sent = network.statements().stream().skip(before).toList();

    assertThat(write.deliver()).isOne();
    assertThat(TestSession.await(answer)).isInstanceOf(RequestAnswer.Queued.class);
    // Reads of sessions and revocations compare no cached version.
    return sent.stream().filter(text -> text.contains("CASE WHEN version =")).count();
  }
}
