package dev.holdfast.tck.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockKind;
import dev.holdfast.LockListener;
import dev.holdfast.LossReason;
import dev.holdfast.memory.MemorySpaceView;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** {@link Lease#closeAfter} releases a lease automatically after a delay. */
class CloseAfterTest {

  private static final Duration TTL = Duration.ofSeconds(30);
  private static final Duration SHORT = Duration.ofSeconds(5);
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final VirtualTime time = new VirtualTime(7);
  private final String uri = "memory://close-after-" + UUID.randomUUID();
  private final MemorySpaceView storeState = MemorySpaceView.open(uri.substring(9), time);
  private final List<String> events = new ArrayList<>();
  private final LockClient client = client();
  private final DistributedLock lock = client.lock("a");

  private LockClient client() {
    return LockClient.builder(uri)
        .sessionTtl(TTL)
        .time(time, time)
        .shutdownHook(false)
        .callbackExecutor(time)
        .listener(new RecordingListener())
        .lazyConnect(true)
        .connect();
  }

  private final class RecordingListener implements LockListener {

    @Override
    public void onRelease(LockKind kind, String name, Duration held, boolean handedOff) {
      events.add("released after " + held.toSeconds());
    }

    @Override
    public void onLost(
        LockKind kind, String name, long fencingToken, Duration held, LossReason reason) {
      events.add("lost after " + held.toSeconds());
    }
  }

  private Lease acquire(DistributedLock target) {
    CompletableFuture<Lease> pending = target.acquireAsync(SHORT);
    assertThat(time.runUntil(pending::isDone, SHORT)).isTrue();
    return pending.join();
  }

  private void advance(Duration duration) {
    boolean _ = time.runUntil(() -> false, duration);
  }

  @AfterEach
  void close() {
    storeState.close();
  }

  @Test
  void lease_isRenewedUntilTheDeadline_andThenReleased() {
    Lease lease = acquire(lock);
    lease.onLost(() -> events.add("lost"));

    assertThat(lease.closeAfter(MINUTE)).isTrue();
    advance(MINUTE.minusSeconds(1));
    assertThat(lease.isHeld()).isTrue();
    assertThat(lease.remaining()).isPositive().isLessThanOrEqualTo(Duration.ofSeconds(1));
    assertThat(lock.isLocked()).isTrue();

    advance(Duration.ofSeconds(2));
    assertThat(lease.isHeld()).isFalse();
    assertThat(lease.remaining()).isZero();
    assertThat(lease.lossReason()).isEmpty();
    assertThat(events).containsExactly("released after 60");
    lease.close();
    acquire(lock).closeAfter(Duration.ZERO);
  }

  @Test
  void laterCall_replacesTheDeadline() {
    Lease lease = acquire(lock);
    assertThat(lease.closeAfter(SHORT)).isTrue();
    assertThat(lease.closeAfter(MINUTE)).isTrue();
    advance(SHORT.multipliedBy(2));
    assertThat(lease.isHeld()).isTrue();

    assertThat(lease.closeAfter(SHORT)).isTrue();
    advance(SHORT);
    assertThat(lease.isHeld()).isFalse();
    assertThat(lease.closeAfter(MINUTE)).isFalse();
    advance(MINUTE);
    assertThat(events).containsExactly("released after 15");
  }

  @Test
  void endedLease_cannotBeExtended() {
    Lease closed = acquire(lock);
    assertThat(closed.closeAfter(Duration.ZERO)).isTrue();
    assertThat(closed.isHeld()).isFalse();
    assertThat(closed.closeAfter(SHORT)).isFalse();
    advance(SHORT);

    Lease timedLease = acquire(lock.leaseTime(SHORT));
    assertThat(timedLease.closeAfter(MINUTE)).isTrue();
    advance(SHORT);
    assertThat(timedLease.isHeld()).isFalse();
    assertThat(timedLease.closeAfter(MINUTE)).isFalse();
    assertThat(events).containsExactly("released after 0", "lost after 4");
  }

  @Test
  void multiLock_releasesAllItsLocks() {
    Lease lease = acquire(client.multiLock(lock, client.lock("b")));

    assertThat(lease.closeAfter(SHORT)).isTrue();
    assertThatThrownBy(() -> lease.members().get(0).closeAfter(SHORT))
        .isInstanceOf(UnsupportedOperationException.class);
    advance(SHORT);

    assertThat(lease.isHeld()).isFalse();
    assertThat(events).hasSize(2).allMatch("released after 5"::equals);
    assertThat(lease.closeAfter(SHORT)).isFalse();
  }

  @Test
  void negativeDelay_isRejected() {
    Lease lease = acquire(lock);

    assertThatThrownBy(() -> lease.closeAfter(Duration.ofMillis(-1)))
        .isInstanceOf(IllegalArgumentException.class);
    assertThat(lease.isHeld()).isTrue();
  }
}
