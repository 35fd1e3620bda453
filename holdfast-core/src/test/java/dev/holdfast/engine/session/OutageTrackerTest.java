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
  private final HoldfastException moving =
      new StoreUnavailableException("it moves", "k", "store", null);
  private final HoldfastException away =
      new StoreUnavailableException("it is away", "k", "store", null);

  private final OutageTracker outage = new OutageTracker();

  private void fails(HoldfastException why, long second) {
    var unused = outage.failed(new UnusedStore(), LOCK, TimeUnit.SECONDS.toNanos(second), why);
  }

  private boolean tooLongAt(long second) {
    return outage.tooLong(TimeUnit.SECONDS.toNanos(second));
  }

  @Test
  void noSignOfLife_isTooLongAfterThirtySeconds() {
    fails(away, 1);
    fails(away, 30);
    assertThat(tooLongAt(30)).isFalse();
    assertThat(tooLongAt(31)).isTrue();
    assertThat(
            outage
                .failure(new UnusedStore(), new ResourceId(ResourceKind.LOCK, "k"), "")
                .getCause())
        .isSameAs(away);
    outage.reset();
    assertThat(tooLongAt(100)).isFalse();
  }

  @Test
  void answersOfAStoreThatMovesIt_areNeverTooLong() {
    for (int second = 0; second < 1_000; second++) {
      fails(moving, second);
      assertThat(tooLongAt(second)).isFalse();
    }
    assertThat(
            outage
                .failure(new UnusedStore(), new ResourceId(ResourceKind.LOCK, "k"), "")
                .getCause())
        .isSameAs(moving);
  }

  @Test
  void silenceAfterThat_countsFromItsOwnBeginning() {
    fails(away, 0);
    fails(moving, 20);
    fails(away, 25);
    assertThat(tooLongAt(54)).isFalse();
    assertThat(tooLongAt(55)).isTrue();
  }
}
