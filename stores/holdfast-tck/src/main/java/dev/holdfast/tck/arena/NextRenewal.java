package dev.holdfast.tck.arena;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockListener;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/** Checks what a client's next renewal detects, by counting renewals instead of time. */
public final class NextRenewal {

  /** One may be in flight already, and the next may be reported before the loss that it found. */
  private static final int TOO_MANY = 3;

  private NextRenewal() {}

  /**
   * Awaits the loss of a lease whose record has just been deleted or overwritten.
   *
   * @param client the holder
   * @param lease its lease
   */
  public static void assertLoses(LockClient client, Lease lease) {
    AtomicInteger renewals = new AtomicInteger();
    client.addListener(
        new LockListener() {
          @Override
          public void onRenewal(boolean success, Duration took) {
            renewals.addAndGet(success ? 1 : 0);
          }
        });
    Patience.await("the next renewal")
        .atMost(Duration.ofMinutes(1))
        .until(() -> !lease.isHeld() || renewals.get() >= TOO_MANY);
    assertThat(lease.isHeld()).as("held after %s renewals", renewals).isFalse();
  }
}
