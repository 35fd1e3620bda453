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

/** Leases that give themselves back at a time that their holder has set. */
class CloseAfterTest {

  private static final Duration TTL = Duration.ofSeconds(30);
  private static final Duration SOON = Duration.ofSeconds(5);
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final VirtualTime time = new VirtualTime(7);
  private final String uri = "memory://close-after-" + UUID.randomUUID();
  private final MemorySpaceView space = MemorySpaceView.open(uri.substring(9), time);
  private final List<String> told = new ArrayList<>();
  private final LockClient client = client();
  private final DistributedLock lock = client.lock("a");

  private LockClient client() {
    return LockClient.builder(uri)
        .sessionTtl(TTL)
        .time(time, time)
        .shutdownHook(false)
        .callbackExecutor(time)
        .listener(new Told())
        .lazyConnect(true)
        .connect();
  }

  private final class Told implements LockListener {

    @Override
    public void onRelease(LockKind kind, String name, Duration held, boolean handedOn) {
      told.add("released after " + held.toSeconds());
    }

    @Override
    public void onLost(
        LockKind kind, String name, long fencingToken, Duration held, LossReason reason) {
      told.add("lost after " + held.toSeconds());
    }
  }

  private Lease held(DistributedLock wanted) {
    CompletableFuture<Lease> asked = wanted.acquireAsync(SOON);
    assertThat(time.runUntil(asked::isDone, SOON)).isTrue();
    return asked.join();
  }

  private void pass(Duration duration) {
    boolean unused = time.runUntil(() -> false, duration);
  }

  @AfterEach
  void end() {
    space.close();
  }

  @Test
  void lease_isRenewedUntilItsTime_andThenReleasedWithoutItsHolder() {
    Lease lease = held(lock);
    lease.onLost(() -> told.add("lost"));

    assertThat(lease.closeAfter(MINUTE)).isTrue();
    pass(MINUTE.minusSeconds(1));
    assertThat(lease.isHeld()).isTrue();
    assertThat(lease.remaining()).isPositive().isLessThanOrEqualTo(Duration.ofSeconds(1));
    assertThat(lock.isLocked()).isTrue();

    pass(Duration.ofSeconds(2));
    assertThat(lease.isHeld()).isFalse();
    assertThat(lease.remaining()).isZero();
    assertThat(lease.lossReason()).isEmpty();
    assertThat(told).containsExactly("released after 60");
    lease.close();
    held(lock).closeAfter(Duration.ZERO);
  }

  @Test
  void aLaterCall_replacesTheTime_byAShorterOrALongerOne() {
    Lease lease = held(lock);
    assertThat(lease.closeAfter(SOON)).isTrue();
    assertThat(lease.closeAfter(MINUTE)).isTrue();
    pass(SOON.multipliedBy(2));
    assertThat(lease.isHeld()).isTrue();

    assertThat(lease.closeAfter(SOON)).isTrue();
    pass(SOON);
    assertThat(lease.isHeld()).isFalse();
    assertThat(lease.closeAfter(MINUTE)).isFalse();
    pass(MINUTE);
    assertThat(told).containsExactly("released after 15");
  }

  @Test
  void aLeaseThatIsOver_staysOver() {
    Lease closed = held(lock);
    assertThat(closed.closeAfter(Duration.ZERO)).isTrue();
    assertThat(closed.isHeld()).isFalse();
    assertThat(closed.closeAfter(SOON)).isFalse();
    pass(SOON);

    Lease bounded = held(lock.leaseTime(SOON));
    assertThat(bounded.closeAfter(MINUTE)).isTrue();
    pass(SOON);
    assertThat(bounded.isHeld()).isFalse();
    assertThat(bounded.closeAfter(MINUTE)).isFalse();
    assertThat(told).containsExactly("released after 0", "lost after 4");
  }

  @Test
  void severalLocks_endTogether() {
    Lease lease = held(client.multiLock(lock, client.lock("b")));

    assertThat(lease.closeAfter(SOON)).isTrue();
    assertThatThrownBy(() -> lease.members().get(0).closeAfter(SOON))
        .isInstanceOf(UnsupportedOperationException.class);
    pass(SOON);

    assertThat(lease.isHeld()).isFalse();
    assertThat(told).hasSize(2).allMatch("released after 5"::equals);
    assertThat(lease.closeAfter(SOON)).isFalse();
  }

  @Test
  void aNegativeTime_isRefused() {
    Lease lease = held(lock);

    assertThatThrownBy(() -> lease.closeAfter(Duration.ofMillis(-1)))
        .isInstanceOf(IllegalArgumentException.class);
    assertThat(lease.isHeld()).isTrue();
  }
}
