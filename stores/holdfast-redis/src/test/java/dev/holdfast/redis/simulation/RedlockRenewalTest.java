package dev.holdfast.redis.simulation;

import static dev.holdfast.redis.simulation.SimulatedSession.NAME;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spi.RenewAnswer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How a renewal keeps a lease despite slow nodes and lost keys, in virtual time. */
class RedlockRenewalTest extends RedlockScenario {

  @BeforeEach
  void startThreeNodes() {
    start(3);
  }

  @Test
  void stallBeyondTheNodeTimeout_isAwaitedForASixthOfTheTtl() {
    holder = sim.openSession("redlock", "longestTtl=10s&nodeTimeout=100ms&timeout=1m", TTL);
    holder.acquire();
    delayHoldersReplies(EXTEND, ofMillis(1_500));
    assertThat(holder.renew()).isEqualTo(RenewAnswer.RENEWED);
    sim.time.advance(ofMillis(100));
    delayHoldersReplies(EXTEND, ofSeconds(3));
    assertThatThrownBy(holder::renew).hasMessageContaining("no quorum");
  }

  @Test
  void restoredKeys_countOnceTheyAreVerified() {
    holder.acquire();
    for (int loss = 0; loss < 6; loss++) {
      node(loss % 3).delete(NAME);
      holder.renew();
      sim.time.advance(ofMillis(500));
      assertThat(holder.hasReportedLoss()).isFalse();
      assertThat(nodesWithKey()).hasSize(3);
    }
  }

  /** A second restoration could arrive after the verification, and hide another loss of the key. */
  @Test
  void twoRenewalsThatMissAKey_restoreItOnce() {
    holder.acquire();
    sim.time.advance(ofSeconds(1));
    node(2).delete(NAME);
    holder.route(2).delayNextReply(EXTEND, ofMillis(500));
    for (int renewal = 0; renewal < 2; renewal++) {
      holder.renew();
      sim.time.advance(ofMillis(100));
    }
    // The second renewal is still in transit, and the restoration follows it.
    Route slow = holder.route(2);
    slow.afterNext(EXTEND, () -> slow.afterNext(EXTEND, () -> node(2).delete(NAME)));
    sim.time.advance(ofSeconds(1));
    assertThat(nodesWithKey()).containsExactly(0, 1);
  }
}
