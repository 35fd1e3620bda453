package dev.holdfast.engine.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class WaiterPollerTest {

  private static final Duration TTL = Duration.ofSeconds(30);

  private final ManualTime time = new ManualTime();
  private final WaiterPoller poller =
      new WaiterPoller(
          new EngineContext(
              new StubStore(),
              time,
              time,
              new Callbacks(Runnable::run, Runnable::run, time, List.of())),
          TTL);
  private final List<String> polled = new ArrayList<>();

  @Test
  void holderHasLongLease_waiterIsPolledWithinAThirdOfTheTtl() {
    poller.add(new RecordingWaiter("a"), Duration.ofMinutes(10));
    time.advance(Duration.ofMillis(7_900));
    assertThat(polled).isEmpty();
    time.advance(Duration.ofMillis(2_100));
    assertThat(polled).containsExactly("a");
  }

  @Test
  void holderAboutToExpire_waiterIsPolledAtThatExpiry() {
    poller.add(new RecordingWaiter("a"), Duration.ofMillis(300));
    time.advance(Duration.ofMillis(299));
    assertThat(polled).isEmpty();
    time.advance(Duration.ofMillis(1));
    assertThat(polled).containsExactly("a");
  }

  @Test
  void holderExpired_waiterIsNotPolledInABusyLoop() {
    poller.add(new RecordingWaiter("a"), Duration.ZERO);
    time.advance(Duration.ofMillis(19));
    assertThat(polled).isEmpty();
    time.advance(Duration.ofMillis(1));
    assertThat(polled).hasSize(1);
  }

  @Test
  void manyWaiters_arePolledInFewRounds() {
    for (int i = 0; i < 1_000; i++) {
      poller.add(new RecordingWaiter("w" + i), Duration.ofMinutes(1));
    }
    assertThat(time.timerCount()).isEqualTo(1);
    int rounds = 0;
    int before = 0;
    for (int millis = 0; millis < 10_000; millis += 10) {
      time.advance(Duration.ofMillis(10));
      rounds += polled.size() > before ? 1 : 0;
      before = polled.size();
    }
    assertThat(polled).hasSize(1_000).doesNotHaveDuplicates();
    assertThat(rounds).isLessThanOrEqualTo(4);
  }

  @Test
  void waitersOfOneQueue_eachPollCoversOldestAndOneOtherRoundRobin() {
    List.of("k:a", "k:b", "k:c", "k:d").forEach(name -> poller.add(new RecordingWaiter(name), TTL));
    time.advance(Duration.ofSeconds(40));
    assertThat(polled).containsExactly("k:a", "k:b", "k:a", "k:c", "k:a", "k:d", "k:a", "k:b");
    polled.clear();

    poller.remove(new RequestId("k:a"));
    poller.remove(new RequestId("k:c"));
    time.advance(Duration.ofSeconds(10));

    assertThat(polled).containsExactly("k:b", "k:d");
  }

  @Test
  void newWaitersKeepArriving_earlierWaitersAreStillPolledInTurn() {
    List.of("k:a", "k:b", "k:c").forEach(name -> poller.add(new RecordingWaiter(name), TTL));
    time.advance(Duration.ofSeconds(10));
    assertThat(polled).containsExactly("k:a", "k:b");
    polled.clear();

    for (int i = 0; i < 2; i++) {
      poller.add(new RecordingWaiter("k:new" + i), TTL);
      time.advance(Duration.ofSeconds(10));
    }

    assertThat(polled).containsExactly("k:a", "k:c", "k:a", "k:b");
  }

  @Test
  void newWaiter_doesNotPostponeTheNextPoll() {
    poller.add(new RecordingWaiter("k:a"), Duration.ofSeconds(1));
    time.advance(Duration.ofSeconds(10));
    assertThat(polled).containsExactly("k:a");

    poller.add(new RecordingWaiter("k:b"), TTL);
    time.advance(Duration.ofSeconds(1));

    assertThat(polled).containsExactly("k:a", "k:a", "k:b");
  }

  @Test
  void removedWaiter_isNotPolled() {
    poller.add(new RecordingWaiter("a"), Duration.ofSeconds(1));
    poller.remove(new RequestId("a"));
    time.advance(TTL);
    assertThat(polled).isEmpty();
    assertThat(time.timerCount()).isZero();
  }

  @Test
  void stop_leavesNoTimer() {
    poller.add(new RecordingWaiter("a"), Duration.ofSeconds(1));
    poller.stop();
    poller.add(new RecordingWaiter("b"), Duration.ofSeconds(1));
    time.advance(TTL);
    assertThat(polled).isEmpty();
    assertThat(time.timerCount()).isZero();
  }

  /**
   * A waiting request that records its polls. The part of its name before any colon is the lock's
   * name.
   */
  private final class RecordingWaiter extends StubMember {

    private final String name;

    RecordingWaiter(String name) {
      super(name);
      this.name = name;
    }

    @Override
    public ResourceId resource() {
      return new ResourceId(ResourceKind.LOCK, name.split(":", -1)[0]);
    }

    @Override
    public void poll() {
      polled.add(name);
    }
  }
}
