package dev.holdfast.etcd.connection;

import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.WatchMessage.Event;
import dev.holdfast.spi.StoreCheck;
import dev.holdfast.store.support.Futures;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Checks that watches work: writes a scratch key and waits for its event. A successful lock handoff
 * would not prove this, because the waiter may see the release in the read that follows the start
 * of its watch. Runs on network threads.
 */
final class WatchProbe implements Watches.Watcher {

  private static final Duration LEASE_TTL = Duration.ofMinutes(1);

  private final Cluster cluster;
  private final long lease = Rpcs.newLeaseId();
  private final String key;
  private final CompletableFuture<Void> started = new CompletableFuture<>();
  private final CompletableFuture<Void> delivered = new CompletableFuture<>();

  WatchProbe(Cluster cluster) {
    this.cluster = cluster;
    this.key = cluster.keys().session(lease);
  }

  /** Runs the probe. Calls {@code whileStored} with the scratch key while that key exists. */
  CompletionStage<StoreFinding> run(Function<String, CompletionStage<Void>> whileStored) {
    StoreCheck check = new StoreCheck("notifications", "");
    Watches.Watch watch = cluster.watches().watch(KeyRange.of(key), this);
    // Read the key first to detect a missing permission. A refused watch would be retried instead
    // of failing.
    return cluster
        .call(Rpcs.read(Op.getMetadata(key)))
        .thenCompose(done -> cluster.call(Rpcs.grant(lease, LEASE_TTL)))
        .thenCompose(done -> withTimeout(started, "did not start a watch"))
        .thenCompose(
            done -> cluster.call(Rpcs.txn(List.of(), List.of(Op.put(key, "", lease)), List.of())))
        .thenCompose(done -> whileStored.apply(key))
        .thenCompose(done -> withTimeout(delivered, "did not deliver a watch event"))
        .handle((done, failure) -> {
          watch.cancel();
          return failure == null
              ? check.ok("a watch event arrived")
              : check.problem(
                  Status.FAILED,
                  String.valueOf(cluster.errors().translate(failure, "").getMessage()),
                  "Waiters may not be notified of releases.",
                  "Correct this error, and check that any proxy forwards gRPC streams.");
        })
        .thenCompose(
            finding -> cluster.call(Rpcs.revoke(lease)).handle((done, failure) -> finding));
  }

  private CompletableFuture<Void> withTimeout(
      CompletableFuture<Void> event, String timeoutMessage) {
    return Futures.within(
        event,
        cluster.context().scheduler(),
        2 * cluster.rpcClient().timeout().toNanos(),
        () -> cluster.errors().unavailable(timeoutMessage, "", null));
  }

  @Override
  public void onStarted(long revision) {
    started.complete(null);
  }

  @Override
  public void onEvents(long revision, List<Event> events) {
    delivered.complete(null);
  }

  @Override
  public void onInterrupted() {
    // Nothing to do: if the event is missed, the probe times out.
  }
}
