package dev.holdfast.redis.redlock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.redis.redlock.TokenSearch.Variant;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Model-checks Redlock with two clients and three nodes, using the real scripts and the real {@link
 * QuorumVotes}. Fencing tokens must increase between leases that share a node which has kept its
 * data. Plausible but faulty variants must be caught. The numbers passed to {@code search} are the
 * nodes' initial fencing counters.
 */
@Tag("slow")
class TokenSearchTest {

  private static ScriptOracle oracle;

  @BeforeAll
  static void start() {
    oracle = new ScriptOracle();
  }

  @AfterAll
  static void stop() {
    oracle.close();
  }

  private static TokenSearch search(Variant variant, int... counters) {
    return new TokenSearch(oracle, variant, counters);
  }

  @Test
  void correctAlgorithm_isSafeWithDifferentCounters() {
    TokenSearch search = search(Variant.CORRECT, 4, 2, 2);
    assertThat(search.run()).isEmpty();
    assertThat(search.states()).isGreaterThan(10_000);
  }

  @Test
  void correctAlgorithm_isSafeAcrossARestart() {
    TokenSearch search = search(Variant.CORRECT, 4, 4, 0).withRestartWithoutData();
    assertThat(search.run()).isEmpty();
    assertThat(search.states()).isGreaterThan(10_000);
  }

  @Test
  void correctAlgorithm_isSafeAcrossARestartDuringALease() {
    TokenSearch search =
        search(Variant.CORRECT, 4, 4, 0).withRestartWithoutData().withInitialLease();
    assertThat(search.run()).isEmpty();
    assertThat(search.states()).isGreaterThan(1_000);
  }

  @Test
  void variantThatDoesNotRaiseLaggingCounters_violatesSafety() {
    assertThat(search(Variant.NO_RAISE, 4, 2, 2).run()).isPresent();
  }

  @Test
  void variantThatRaisesCountersWithoutOwningTheKey_violatesSafety() {
    assertThat(search(Variant.RAISE_WITHOUT_VALUE_CHECK, 4, 2, 2).run()).isPresent();
  }

  @Test
  void variantThatRestoresKeysWithoutTheirCounter_violatesSafety() {
    assertThat(
            search(Variant.EXTENDED_WITHOUT_SEQUENCE, 4, 4, 0)
                .withRestartWithoutData()
                .withInitialLease()
                .run())
        .isPresent();
  }

  @Test
  void variantThatLetsARestartedNodeVoteAtOnce_violatesSafety() {
    assertThat(search(Variant.VOTE_AFTER_RESTART, 4, 4, 4).withRestartWithoutData().run())
        .isPresent();
  }
}
