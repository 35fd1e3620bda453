package dev.holdfast.engine.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class OutageTrackerTest {

  private static final ResourceId LOCK = new ResourceId(ResourceKind.LOCK, "k");
  private final HoldfastException migrating =
      new StoreUnavailableException("migrating", "k", "store", null);
  private final HoldfastException unreachable =
      new StoreUnavailableException("unreachable", "k", "store", null);

  private final OutageTracker outage = new OutageTracker();

  private void recordFailure(HoldfastException cause, long second) {
    var _ =
        outage.recordFailure(
            new RetryPolicy(new StubStore()), LOCK, TimeUnit.SECONDS.toNanos(second), cause);
  }

  private boolean limitExceededAt(long second) {
    return outage.limitExceeded(TimeUnit.SECONDS.toNanos(second));
  }

  @Test
  void unreachableStore_exceedsTheOutageLimitAfterThirtySeconds() {
    recordFailure(unreachable, 1);
    recordFailure(unreachable, 30);
    assertThat(limitExceededAt(30)).isFalse();
    assertThat(limitExceededAt(31)).isTrue();
    assertThat(
            outage.failure(new StubStore(), new ResourceId(ResourceKind.LOCK, "k"), "").getCause())
        .isSameAs(unreachable);
    outage.reset();
    assertThat(limitExceededAt(100)).isFalse();
  }

  @Test
  void slotMigration_neverExceedsTheOutageLimit() {
    for (int second = 0; second < 1_000; second++) {
      recordFailure(migrating, second);
      assertThat(limitExceededAt(second)).isFalse();
    }
    assertThat(
            outage.failure(new StubStore(), new ResourceId(ResourceKind.LOCK, "k"), "").getCause())
        .isSameAs(migrating);
  }

  @Test
  void outageAfterAMigration_countsFromItsOwnStart() {
    recordFailure(unreachable, 0);
    recordFailure(migrating, 20);
    recordFailure(unreachable, 25);
    assertThat(limitExceededAt(54)).isFalse();
    assertThat(limitExceededAt(55)).isTrue();
  }
}
