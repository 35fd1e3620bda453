package dev.holdfast.redis.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.HoldfastException;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.tck.fixture.SessionLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tokens that are ahead of the server's clock keep increasing (S2). */
class TokenFloorTest extends NativeScenario {

  private static final long AHEAD = 1L << 52;

  enum Source {
    REPLY,
    HANDOFF,
    MULTI_LOCK
  }

  @ParameterizedTest
  @EnumSource
  void afterADataLoss_tokensExceedTheHighestThatTheClientSaw(Source source) {
    SimulatedSession other = open("longestTtl=0s");
    SimulatedSession client = open("longestTtl=0s");
    other.get(other.store.raiseSequences(AHEAD));
    long seen =
        switch (source) {
          case REPLY -> client.acquire();
          case HANDOFF -> {
            other.acquire();
            client.enqueue();
            other.release();
            yield client.log.grants().get(0).grant().sequence();
          }
          case MULTI_LOCK ->
              client.sequenceOf(
                  client
                      .session
                      .requestTogether(List.of(SimulatedSession.attempt("a", "part")), true)
                      .thenApply(answers -> answers.get(0)));
        };
    failOver(VirtualRedis.NO_DATA);
    other.route(0).cut(FOREVER);
    client.awaitAttached();
    assertThat(open("longestTtl=0s").acquire()).isGreaterThan(seen);
  }

  /** No virtual time passes, so only the stored counter can tell the grants apart. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void grantsInTheSameMicrosecond_getIncreasingTokens(boolean reader) {
    SimulatedSession first = open("");
    SimulatedSession second = open("");
    List<Long> tokens = new ArrayList<>();
    Request request =
        new Request(
            first.id,
            SimulatedSession.LOCK,
            reader ? 1 : Request.ALL,
            true,
            false,
            Optional.empty(),
            "main",
            "");
    for (int round = 0; round < 3; round++) {
      tokens.add(first.sequenceOf(first.session.request(request)));
      if (round > 0) {
        second.enqueue();
      }
      first.release();
      tokens.add(second.acquire());
      second.release();
    }
    assertThat(tokens).isSorted().doesNotHaveDuplicates();
  }

  @Test
  void inACluster_theFloorAndTheHighestToken_coverEveryShard() {
    SimulatedSession client = sim.openSession("redis-cluster", "", TTL);
    LockStore store = client.store;
    client.get(store.raiseSequences(AHEAD));
    StoreSession last = client.get(store.openSession(store.shards() - 1, TTL, new SessionLog()));
    long token = client.sequenceOf(last.request(SimulatedSession.attempt("a", "n")));
    assertThat(token).isGreaterThan(AHEAD);
    assertThat(client.get(store.highestSequence())).isEqualTo(token);
  }

  @Test
  void inACluster_oneFailingShard_failsTheFloorAndTheHighestToken() {
    SimulatedSession client = sim.openSession("redis-cluster", "", TTL);
    client.route(0).interceptOnce("raise-sequence", Route.Interceptor.REJECT);
    assertThatThrownBy(() -> client.get(client.store.raiseSequences(AHEAD)))
        .isInstanceOf(HoldfastException.class);
    client.route(0).interceptOnce("raise-sequence", Route.Interceptor.REJECT);
    assertThatThrownBy(() -> client.get(client.store.highestSequence()))
        .isInstanceOf(HoldfastException.class);
  }
}
