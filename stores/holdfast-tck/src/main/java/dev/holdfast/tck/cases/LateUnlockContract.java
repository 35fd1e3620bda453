package dev.holdfast.tck.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A late unlock does not touch the lease of the next holder. */
@ExtendWith(ContractExtension.class)
final class LateUnlockContract {

  /** Longer than the lease time, so that no renewal lengthens what is left. */
  private static final Duration TTL = Duration.ofSeconds(30);

  private static final Duration LONG = Duration.ofSeconds(10);

  private final DistributedLock first;
  private final DistributedLock second;
  private final DistributedLock third;

  LateUnlockContract(ContractFixture fixture) {
    this.first = fixture.client().lock(fixture.name());
    this.second = fixture.client(options -> options.sessionTtl(TTL)).lock(fixture.name());
    this.third = fixture.client().lock(fixture.name());
  }

  @Test
  void unlockAfterExpiry_saysTaken_andChangesNothing() throws Exception {
    assertThat(first.tryLock(LONG, Duration.ofMillis(200))).isTrue();
    assertThat(second.tryLock(LONG, Duration.ofSeconds(20))).isTrue();
    Duration before = third.remaining();
    assertThatThrownBy(first::unlock)
        .isInstanceOfSatisfying(
            LockLostException.class, lost -> assertThat(lost.reason()).isEqualTo(LossReason.TAKEN));
    assertThat(third.tryLock()).isFalse();
    assertThat(second.isHeldByCurrentThread()).isTrue();
    assertThat(third.remaining()).isPositive().isLessThanOrEqualTo(before);
    second.unlock();
  }
}
