package dev.holdfast.etcd.watch;

import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.layout.QueueLayout;
import dev.holdfast.etcd.wire.OpResult;
import dev.holdfast.spi.Serial;
import dev.holdfast.store.ordered.QueueEntry;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;

/**
 * Detects a watch that has stopped delivering events. While no events arrive, it periodically
 * checks that the holders in the <i>mirror</i> (the local copy of the watched queue) still exist in
 * etcd, and reloads the mirror if one does not. Confined to the watch's serial executor.
 */
final class WatchStallDetector {

  /** The minimum interval between checks; jitter extends it to at most twice this value. */
  private static final long CHECK_INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();

  private static final int PROBED_HOLDERS_MAX = 100;

  private final Cluster cluster;
  private final Serial serial;
  private final QueueMirror mirror;
  private final BooleanSupplier hasWaiters;
  private final Runnable reload;
  private final Random random = new Random();
  private boolean scheduled;
  private boolean probing;

  WatchStallDetector(
      Cluster cluster,
      Serial serial,
      QueueMirror mirror,
      BooleanSupplier hasWaiters,
      Runnable reload) {
    this.cluster = cluster;
    this.serial = serial;
    this.mirror = mirror;
    this.hasWaiters = hasWaiters;
    this.reload = reload;
  }

  /** Checks periodically for as long as there are waiters. */
  void start() {
    if (scheduled) {
      return;
    }
    scheduled = true;
    long revision = mirror.revision();
    long nanos = CHECK_INTERVAL_NANOS + (long) (random.nextDouble() * CHECK_INTERVAL_NANOS);
    cluster.schedule(() -> serial.run(() -> check(revision)), nanos);
  }

  private void check(long revision) {
    scheduled = false;
    if (!hasWaiters.getAsBoolean()) {
      return;
    }
    start();
    List<QueueEntry> holders = mirror.head().holders();
    if (mirror.revision() != revision || holders.isEmpty() || probing) {
      return;
    }
    List<QueueEntry> probed = holders.subList(0, Math.min(holders.size(), PROBED_HOLDERS_MAX));
    probing = true;
    var _ =
        cluster
            .runInBackground(() ->
                cluster
                    .rpcClient()
                    .readEach(QueueLayout.existenceChecks(probed), cluster.rpcClient().deadline()))
            .thenAccept(response -> serial.run(() -> reloadIfHolderMissing(probed, response)))
            // The next check retries.
            .exceptionally(failure -> null)
            .thenRun(() -> serial.run(() -> probing = false));
  }

  private void reloadIfHolderMissing(List<QueueEntry> probed, List<OpResult> response) {
    if (QueueLayout.missing(probed, response).stream()
        .anyMatch(entry -> mirror.contains(entry.key(), entry.sequence()))) {
      reload.run();
    }
  }
}
