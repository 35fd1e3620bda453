package dev.holdfast.redis.simulation;

import static dev.holdfast.redis.simulation.SimulatedSession.NAME;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.tck.fixture.SessionLog;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which nodes count towards a Redlock grant (S1), and which token the grant gets (S2). */
class RedlockVotingTest extends RedlockScenario {

  /** A sequence that no node's clock reaches. */
  private static final long AHEAD = 1L << 52;

  @ParameterizedTest
  @CsvSource({"1, 1", "2, 2", "3, 2", "4, 3", "5, 3"})
  void grant_needsMoreThanHalfOfTheNodes(int nodes, int quorum) {
    start(nodes);
    IntStream.range(quorum - 1, nodes).forEach(this::setForeignKey);
    assertThat(holder.tryAcquire()).isFalse();
    node(quorum - 1).delete(NAME);
    assertThat(holder.tryAcquire()).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void nodeThatDoesNotConfirm_doesNotCompleteAQuorum(Failure failure) {
    start(3);
    setForeignKey(0);
    holder.route(1).stall(ofMillis(1));
    failure.inject(holder.route(1), ACQUIRE);
    assertThat(holder.get(holder.request())).isInstanceOf(RequestAnswer.Queued.class);
  }

  @Test
  void restartedNode_doesNotCompleteAQuorum() {
    start(3);
    holdOnNodes0And1();
    restart(1);
    assertThat(rival.tryAcquire()).as("a client that saw the restart").isFalse();
    assertThat(open().tryAcquire()).as("a new client").isFalse();
  }

  @Test
  void restartedNode_withAnOverstatedUptime_doesNotCompleteAQuorum() {
    start(3);
    for (int i = 0; i < 3; i++) {
      sim.time.advance(ofSeconds(5));
      sim.sessions.forEach(SimulatedSession::renew);
    }
    holdOnNodes0And1();
    assertThat(rival.tryAcquire()).isFalse();
    rival.route(1).rewriteInfo = info -> info + "\nuptime_in_seconds:3600";
    restart(1);
    assertThat(rival.tryAcquire()).isFalse();
  }

  @Test
  void nodeThatHidesItsIdentity_losesItsVoteAtEachReconnect() {
    start(3);
    rival.route(1).rewriteInfo = info -> "uptime_in_seconds:3600";
    restart(1);
    for (int i = 0; i < 3; i++) {
      sim.time.advance(ofSeconds(5));
      sim.sessions.forEach(SimulatedSession::renew);
    }
    holdOnNodes0And1();
    restart(1);
    assertThat(rival.tryAcquire()).isFalse();
  }

  /** The extra second allows for Redis reporting its uptime in whole seconds. */
  @ParameterizedTest
  @CsvSource({"redis-plain, longestTtl=10s, 10", "redlock, nodeTimeout=1s, 60"})
  void restartedNode_votesAgain_aSecondAfterLongestTtl(String scheme, String options, int seconds) {
    start(1);
    node(0).restart();
    sim.time.advance(ofSeconds(seconds));
    SimulatedSession client = sim.openSession(scheme, options, TTL);
    sim.time.advance(ofMillis(999));
    assertThatThrownBy(client::tryAcquire).hasMessageContaining("no vote");
    assertThat(nodesWithKey()).isEmpty();
    sim.time.advance(ofMillis(1));
    assertThat(client.tryAcquire()).isTrue();
  }

  @Test
  void sessionThatOutlastsLongestTtl_isRefused() {
    start(3);
    var opening = holder.store.openSession(0, TTL.plusMillis(1), new SessionLog());
    assertThatThrownBy(() -> holder.get(opening)).isInstanceOf(StoreRefusedException.class);
  }

  @Test
  void serverWithTwoAddresses_confirmsARenewalOnlyOnce() {
    sim =
        new RedisSimulation(
            1,
            time -> {
              PlainServerModel twice = new PlainServerModel("twice", time);
              return List.of(twice, twice, new PlainServerModel("once", time));
            });
    holder = open();
    holder.route(1).stall(ofMillis(1));
    holder.acquire();
    holder.route(2).cut(FOREVER);
    assertThatThrownBy(holder::renew).hasMessageContaining("same server");
  }

  @Test
  void tokenFromOneNode_isExceededByAQuorumWithoutThatNode() {
    start(3);
    node(0).setCounter(NAME, AHEAD);
    long first = holdOnNodes0And1();
    assertThat(first).isGreaterThan(AHEAD);
    holder.release();
    rival.route(0).cut(FOREVER);
    assertThat(rival.acquire()).isGreaterThan(first);
  }

  @ParameterizedTest
  @EnumSource
  void tokenThatNoQuorumHasConfirmed_isNotGranted(Failure failure) {
    start(3);
    node(0).setCounter(NAME, AHEAD);
    holder.route(2).cut(FOREVER);
    failure.inject(holder.route(1), RAISE);
    assertThatThrownBy(holder::tryAcquire).hasMessageContaining("no quorum");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void nodeThatLosesTheKeyBeforeItStoresTheToken_doesNotCount(boolean overwritten) {
    start(3);
    node(0).setCounter(NAME, AHEAD);
    holder.route(2).cut(FOREVER);
    holder
        .route(1)
        .afterNext(ACQUIRE, overwritten ? () -> setForeignKey(1) : () -> node(1).delete(NAME));
    assertThatThrownBy(holder::tryAcquire).hasMessageContaining("no quorum");
  }

  @Test
  void grant_passesItsTokenToARestartedNode() {
    start(3);
    restart(2);
    for (int node = 0; node < 2; node++) {
      node(node).setCounter(NAME, AHEAD);
      holder.route(node).stall(ofMillis(1));
    }
    assertNode2AloneKeepsTokensAbove(holder.acquire());
  }

  @Test
  void renewal_passesItsTokenToARestartedNode() {
    start(3);
    IntStream.range(0, 3).forEach(node -> node(node).setCounter(NAME, AHEAD));
    long token = holder.acquire();
    restart(2);
    holder.renew();
    assertNode2AloneKeepsTokensAbove(token);
  }

  private void assertNode2AloneKeepsTokensAbove(long token) {
    holder.release();
    restart(1);
    sim.time.advance(TTL.multipliedBy(2));
    SimulatedSession next = open();
    next.route(0).cut(FOREVER);
    assertThat(next.acquire()).isGreaterThan(token);
  }

  private long holdOnNodes0And1() {
    holder.route(2).cut(FOREVER);
    return holder.acquire();
  }
}
