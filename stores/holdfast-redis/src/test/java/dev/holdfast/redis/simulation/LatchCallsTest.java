package dev.holdfast.redis.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.HoldfastException;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.tck.fixture.SessionLog.Event;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The store tells a latch round that has reached zero from one that has vanished (S6). */
class LatchCallsTest extends NativeScenario {

  private static final ResourceId LATCH = new ResourceId(ResourceKind.LATCH, "n");
  private static final RequestId CHANGE = new RequestId("change");

  private SimulatedSession operator;
  private SimulatedSession client;
  private long round;

  @BeforeEach
  void awaitARound() {
    // Ahead of the clock, so that only the counter keeps rounds apart.
    operator = open("");
    operator.get(operator.store.raiseSequences(1L << 52));
    client = open("");
    round = setCount();
    call(new LatchRequest.Await(client.id, LATCH));
  }

  @Test
  void deletion_isNotReportedAsACountdown() {
    call(new LatchRequest.Delete(CHANGE, LATCH, round));
    assertThat(client.log.latchEnds())
        .containsExactly(new Event.LatchEnded(client.id, round, LatchEnd.DELETED));
  }

  @Test
  void countdownOfALostRound_doesNotApplyToTheNext() {
    failOver(VirtualRedis.NO_DATA);
    operator.route(0).cut(FOREVER);
    client.awaitAttached();
    assertThat(setCount()).isGreaterThan(round);
    assertThat(call(new LatchRequest.CountDown(CHANGE, LATCH, round)))
        .isInstanceOf(LatchAnswer.Other.class);
  }

  @Test
  void cancelledWaiter_isRemoved() {
    client.get(client.session.release(LATCH, client.id));
    call(new LatchRequest.CountDown(CHANGE, LATCH, round));
    assertThat(client.log.latchEnds()).isEmpty();
  }

  @Test
  void countdownThatWasNotApplied_isNotConfirmed() {
    var countdown = new LatchRequest.CountDown(CHANGE, LATCH, round);
    client.route(0).interceptOnce("count-latch-down", Route.Interceptor.REJECT);
    assertThatThrownBy(() -> call(countdown)).isInstanceOf(HoldfastException.class);
    sim.time.advance(TTL.plusMillis(1));
    assertThat(call(countdown)).isInstanceOf(LatchAnswer.Gone.class);
  }

  private long setCount() {
    LatchAnswer answer = call(new LatchRequest.SetCount(new RequestId("set"), LATCH, 0, 1));
    return ((LatchAnswer.Applied) answer).state().round();
  }

  private LatchAnswer call(LatchRequest request) {
    return client.get(client.session.latch(request));
  }
}
