package dev.holdfast.zookeeper.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LivenessProofTest implements TimeSource {
  private static final long SECOND = 1_000_000_000;
  private static final long ENSEMBLE_ZXID = 1L << 32;

  private final LivenessProof proof = new LivenessProof(this, Duration.ofSeconds(10), 0);
  private long now;
  private long suspendedMillis;

  @Override
  public long nanos() {
    return now;
  }

  @Override
  public long wallMillis() {
    return now / 1_000_000 + suspendedMillis;
  }

  private long renewAndGetProvenSecond(int second, long zxid) {
    now = second * SECOND + 1;
    proof.recordCommit(second * SECOND, proof.connectionOpenedAfterNanos(), zxid);
    return proof.provenNanos() / SECOND;
  }

  @Test
  void standaloneServer_provesRenewalImmediately() {
    assertThat(renewAndGetProvenSecond(3, 7)).isEqualTo(3);
  }

  @Test
  void ensemble_countsARenewalOnlyOnceTheLeaderMustKnowOfIt() {
    assertThat(
            Stream.of(1, 2, 3, 4, 5, 11)
                .map(second -> renewAndGetProvenSecond(second, ENSEMBLE_ZXID)))
        .containsExactly(0L, 0L, 0L, 1L, 2L, 5L);
  }

  @Test
  void reconnect_provesLivenessAfterNextCommittedWrite() {
    proof.recordConnectionLoss(4 * SECOND);
    assertThat(proof.provenNanos()).isZero();
    assertThat(renewAndGetProvenSecond(5, ENSEMBLE_ZXID)).isEqualTo(4);
  }

  @Test
  void renewalBeforeMachineSuspend_doesNotExtendTheSession() {
    renewAndGetProvenSecond(1, ENSEMBLE_ZXID);
    suspendedMillis = 5_000;
    assertThat(renewAndGetProvenSecond(4, ENSEMBLE_ZXID)).isZero();
    assertThat(renewAndGetProvenSecond(7, ENSEMBLE_ZXID)).isEqualTo(4);
  }
}
