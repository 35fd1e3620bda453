package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.RawSession.tryOnce;
import static dev.holdfast.tck.fixture.TestLatch.assertApplied;
import static dev.holdfast.tck.fixture.TestSession.await;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.jdbc.StatementInterceptor.HeldWrite;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.sql.SQLException;
import java.util.concurrent.CompletionStage;

/** A session behind a {@link StatementInterceptor}. */
@SuppressWarnings("NullAway.Init") // Each test first calls open().
abstract class InterceptedSession {

  static final ResourceId LATCH = new ResourceId(ResourceKind.LATCH, "latch");

  StatementInterceptor network;
  RawSession session;

  void open(StoreFixture database) throws SQLException {
    network = new StatementInterceptor(database.dataSource());
    session = database.session(network.dataSource());
  }

  /** Calls that arrive before the returned write is delivered share the next attempt. */
  HeldWrite gatherCalls() throws Exception {
    HeldWrite write = network.holdNextWrite();
    var _ = session.spi().request(tryOnce("first"));
    write.awaitArrival();
    return write;
  }

  /** Delivers a write, and holds the one that follows. */
  HeldWrite advance(HeldWrite write) throws Exception {
    write.awaitArrival();
    HeldWrite next = network.holdNextWrite();
    write.deliver();
    next.awaitArrival();
    return next;
  }

  long startRound(long count) {
    return assertApplied(
            await(
                session
                    .spi()
                    .latch(new LatchRequest.SetCount(new RequestId("set"), LATCH, 0, count))))
        .round();
  }

  static LatchRequest countDown(String id, long round) {
    return new LatchRequest.CountDown(new RequestId(id), LATCH, round);
  }

  static void assertUnavailable(CompletionStage<?> call) {
    assertThatThrownBy(() -> await(call)).isInstanceOf(StoreUnavailableException.class);
  }
}
