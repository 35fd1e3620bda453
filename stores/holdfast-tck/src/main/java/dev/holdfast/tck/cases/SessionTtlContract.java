package dev.holdfast.tck.cases;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spi.DurationText;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.Waits;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A TTL in the wrong unit is refused at the start, by a message that names unit and range. */
@ExtendWith(ContractExtension.class)
final class SessionTtlContract {

  private static final Duration SHORTEST = Duration.ofMillis(500);

  private final ContractFixture fixture;

  SessionTtlContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  void tinyZeroAndNegativeTtls_areRefused() {
    for (Duration ttl : List.of(Duration.ofMillis(30), Duration.ZERO, Duration.ofSeconds(-1))) {
      assertThatThrownBy(() -> LockClient.builder(fixture.store().uri()).sessionTtl(ttl))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining(DurationText.of(ttl))
          .hasMessageContaining("500 milliseconds");
    }
  }

  @Test
  void tinyTtlInTheAddress_isRefused() {
    String uri = fixture.store().uri();
    String with = uri + (uri.contains("?") ? "&" : "?") + "ttl=30ms";
    assertThatThrownBy(() -> LockClient.connect(with))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("500 milliseconds");
  }

  /** A busy machine can miss so short a deadline. SessionRenewerTest checks the renewals. */
  @Test
  void shortestTtl_neverEndsBeforeItsDeadline() throws Exception {
    DistributedLock other = fixture.client().lock(fixture.name());
    LockClient client = fixture.client(options -> options.sessionTtl(SHORTEST));
    Lease lease = client.lock(fixture.name()).acquire(Waits.TIMEOUT);
    long endNanos = System.nanoTime() + SHORTEST.multipliedBy(3).toNanos();
    AtomicLong deadlineNanos = new AtomicLong(System.nanoTime());
    await("three TTLs, or a loss")
        .until(
            () -> {
              long now = System.nanoTime();
              deadlineNanos.accumulateAndGet(now + lease.remaining().toNanos(), Math::max);
              return !lease.isHeld() || now - endNanos > 0;
            });
    boolean taken = other.tryLock();
    if (lease.isHeld()) {
      assertThat(taken).isFalse();
      // Nobody waits for the answer, which may take longer than the lease has left.
      var unused = lease.closeAfter(Duration.ZERO);
    } else {
      assertThat(Duration.ofNanos(deadlineNanos.get() - System.nanoTime()))
          .as("time left when the lease was lost")
          .isLessThan(SHORTEST.dividedBy(10));
    }
    if (taken) {
      other.unlock();
    }
  }
}
