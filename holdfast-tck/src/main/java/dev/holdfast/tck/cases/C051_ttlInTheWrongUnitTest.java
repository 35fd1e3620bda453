package dev.holdfast.tck.cases;

import static dev.holdfast.tck.arena.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spi.DurationText;
import dev.holdfast.tck.arena.Arena;
import dev.holdfast.tck.arena.ContractExtension;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A TTL in the wrong unit is refused at the start, by a message that names unit and range. */
@ExtendWith(ContractExtension.class)
final class C051_ttlInTheWrongUnitTest {

  private static final Duration SHORTEST = Duration.ofMillis(500);

  private final Arena arena;

  C051_ttlInTheWrongUnitTest(Arena arena) {
    this.arena = arena;
  }

  @Test
  void tinyZeroAndNegativeTtls_areRefused() {
    for (Duration ttl : List.of(Duration.ofMillis(30), Duration.ZERO, Duration.ofSeconds(-1))) {
      assertThatThrownBy(() -> LockClient.builder(arena.store().uri()).sessionTtl(ttl))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining(DurationText.of(ttl))
          .hasMessageContaining("500 milliseconds");
    }
  }

  @Test
  void tinyTtlInTheAddress_isRefused() {
    String uri = arena.store().uri();
    String with = uri + (uri.contains("?") ? "&" : "?") + "ttl=30ms";
    assertThatThrownBy(() -> LockClient.connect(with))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("500 milliseconds");
  }

  @Test
  void shortestTtl_isReallyRenewed() {
    LockClient client = arena.client(options -> options.sessionTtl(SHORTEST));
    // A machine that stands still for half a second loses the lease, and shows nothing.
    await("a lease that outlives its time to live").until(() -> outlives(client));
  }

  private boolean outlives(LockClient client) throws Exception {
    Lease lease = client.lock(arena.name()).acquire(Duration.ofSeconds(5));
    long startNanos = System.nanoTime();
    long longNanos = SHORTEST.multipliedBy(3).toNanos();
    await("three times to live, or a loss")
        .until(() -> !lease.isHeld() || System.nanoTime() - startNanos > longNanos);
    DistributedLock other = arena.client().lock(arena.name());
    boolean taken = other.tryLock();
    boolean held = lease.isHeld();
    if (taken) {
      other.unlock();
    }
    if (held) {
      assertThat(taken).isFalse();
      // Nobody waits for the answer, which may take longer than the lease has left.
      var unused = lease.closeAfter(Duration.ZERO);
    }
    return held;
  }
}
