package dev.holdfast.etcd.watch;

import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.connection.Watches;
import dev.holdfast.etcd.layout.QueueLayout;
import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnResult;
import dev.holdfast.etcd.wire.WatchMessage.Event;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.Serial;
import dev.holdfast.store.ordered.EntryStore.Observer;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Notifies a single waiter that is queued behind an exclusive request. It watches only that
 * predecessor's key, so a release wakes one client instead of all. When the key changes, the queue
 * is read again, because the predecessor may have been a cancelled waiter rather than the holder. A
 * session reuses its key for successive requests, so the watch stays open while two clients take
 * turns on a lock. Confined to the serial executor of {@link QueueWatches}.
 */
final class PredecessorWatch {
  /**
   * A waiter uses serializable reads (served from one member's possibly stale state) only during
   * this initial period. Later, {@code GrantTracker} would have to confirm the grant with a second,
   * linearizable read, so nothing would be saved.
   */
  private static final long SERIALIZABLE_READ_MAX_WAIT_NANOS = Duration.ofMillis(80).toNanos();

  /** A waiter, and the queue's revision when it was last read. */
  private record Waiter(QueueEntry entry, Observer observer, long revision, long waitStartNanos) {}

  private final Cluster cluster;
  private final QueueLayout layout;
  private final Serial serial;
  private final Consumer<QueueEntry> fallback;
  private @Nullable Waiter waiter;
  private @Nullable KeyWatch watch;
  private boolean readInFlight;

  /**
   * Creates a watch. {@code fallback} receives any waiter that cannot be served by watching a
   * single key.
   */
  PredecessorWatch(
      Cluster cluster, QueueLayout layout, Serial serial, Consumer<QueueEntry> fallback) {
    this.cluster = cluster;
    this.layout = layout;
    this.serial = serial;
    this.fallback = fallback;
  }

  void add(QueueEntry entry, QueueSnapshot snapshot, Observer observer) {
    if (waiter != null && !waiter.entry().isSame(entry)) {
      fallback.accept(entry);
      return;
    }
    observer.onQueue(snapshot, false);
    watchPredecessor(
        new Waiter(entry, observer, snapshot.revision(), cluster.context().time().nanos()),
        snapshot);
  }

  private void watchPredecessor(Waiter next, QueueSnapshot queue) {
    int position = queue.position(next.entry().id());
    List<QueueEntry> ahead =
        position > 1 ? queue.waiters().subList(0, position - 1) : queue.holders();
    // Fall back if the position is unknown (0), or the predecessor is not exclusive.
    if (position == 0 || ahead.get(ahead.size() - 1).units() != Request.ALL) {
      waiter = null;
      fallback.accept(next.entry());
      return;
    }
    waiter = next;
    String key = ahead.get(ahead.size() - 1).key();
    if (watch == null || !watch.key.equals(key)) {
      close();
      watch = new KeyWatch(key);
    }
    readIfChanged(true);
  }

  private void readIfChanged(boolean allowSerializable) {
    Waiter current = waiter;
    if (readInFlight
        || current == null
        || watch == null
        || watch.changedRevision <= current.revision()) {
      return;
    }
    readInFlight = true;
    long changedRevision = watch.changedRevision;
    // A serializable read does not wait for consensus on other clients' writes.
    boolean serializable =
        allowSerializable
            && cluster.context().time().nanos() - current.waitStartNanos()
                < SERIALIZABLE_READ_MAX_WAIT_NANOS;
    Op read =
        serializable
            ? Op.serializableRead(layout.range(), QueueLayout.READ_LIMIT)
            : Op.getRange(layout.range(), QueueLayout.READ_LIMIT);
    var _ =
        cluster
            .runInBackground(() -> cluster.call(Rpcs.read(cluster.floor().withRead(List.of(read)))))
            .whenComplete((response, failure) ->
                serial.run(() -> onRead(current, response, changedRevision, serializable)));
  }

  private void onRead(
      Waiter waiterAtRead,
      @Nullable TxnResult response,
      long changedRevision,
      boolean serializable) {
    readInFlight = false;
    if (!waiterAtRead.equals(waiter)
        || (serializable && response != null && response.revision() < changedRevision)) {
      readIfChanged(false);
      return;
    }
    waiter = null;
    if (response == null || response.revision() < changedRevision) {
      fallback.accept(waiterAtRead.entry());
      return;
    }
    // If the store was never raised, this saves the grant a read.
    cluster.floor().decode(response);
    QueueSnapshot queue = layout.snapshot(response.results(), 0).withRevision(response.revision());
    waiterAtRead.observer().onQueue(queue, !serializable);
    if (!queue.holds(waiterAtRead.entry().id())) {
      watchPredecessor(
          new Waiter(
              waiterAtRead.entry(),
              waiterAtRead.observer(),
              response.revision(),
              waiterAtRead.waitStartNanos()),
          queue);
    }
  }

  void remove(RequestId id) {
    if (waiter != null && waiter.entry().id().equals(id)) {
      waiter = null;
    }
  }

  boolean isIdle() {
    return waiter == null;
  }

  void close() {
    if (watch != null) {
      watch.handle.cancel();
      watch = null;
    }
  }

  private final class KeyWatch implements Watches.Watcher {
    private final String key;
    private final Watches.Watch handle;

    // The last revision at which the key may have changed.
    private long changedRevision;

    KeyWatch(String key) {
      this.key = key;
      this.handle = cluster.watches().watch(new KeyRange(key, ""), this);
    }

    @Override
    public void onStarted(long revision) {
      onChanged(revision);
    }

    @Override
    public void onEvents(long revision, List<Event> events) {
      onChanged(events.get(events.size() - 1).key().modRevision());
    }

    /**
     * Nothing to do: the next {@link #onStarted} triggers a read that detects any missed change.
     */
    @Override
    public void onInterrupted() {}

    private void onChanged(long revision) {
      serial.run(() -> {
        changedRevision = Math.max(changedRevision, revision);
        readIfChanged(true);
      });
    }
  }
}
