package dev.holdfast.etcd.watch;

import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.connection.Watches;
import dev.holdfast.etcd.layout.QueueLayout;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnResult;
import dev.holdfast.etcd.wire.WatchMessage.Event;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.Serial;
import dev.holdfast.store.ordered.EntryStore.Observer;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Watches a resource's queue while a session waits in it. If one key is enough to watch, it
 * delegates to {@link PredecessorWatch}; otherwise it keeps a local copy of the queue, the
 * <i>mirror</i>. The watch starts at the current revision, so the queue is read once after each
 * start or reconnect. Confined to the serial executor of {@link QueueWatches}.
 */
final class QueueWatch implements Watches.Watcher {
  private static final long RETRY_NANOS = Duration.ofMillis(50).toNanos();
  private static final int MAX_TIMEOUT_DOUBLINGS = 4;

  private final Cluster cluster;
  private final QueueLayout layout;
  private final Serial serial;
  private final Map<RequestId, QueueEntry> waiters = new HashMap<>();
  private final QueueMirror mirror;
  private final List<Event> bufferedEvents = new ArrayList<>();
  private final WatchStallDetector stallDetector;
  private final PredecessorWatch predecessorWatch;
  private Observer observer;
  private Watches.@Nullable Watch watch;
  private boolean loaded;

  // Whether a waiter was added since the last periodic sweep (cancelUnusedWatches), and whether any
  // such waiter needed the mirror.
  private boolean usedSinceSweep;
  private boolean mirrorUsedSinceSweep;

  // Incremented on each invalidation, so that the response to an older read is discarded.
  private int generation;
  // The last generation for which a read of the queue was requested.
  private int requestedGeneration;
  private boolean readInFlight;
  private int consecutiveReadFailures;

  // Used by any thread; a stale value only changes the size of a read.
  private volatile boolean isLongQueue;

  QueueWatch(Cluster cluster, QueueLayout layout, Serial serial, Observer observer) {
    this.cluster = cluster;
    this.layout = layout;
    this.serial = serial;
    this.observer = observer;
    this.mirror = new QueueMirror(layout);
    this.stallDetector =
        new WatchStallDetector(cluster, serial, mirror, () -> !isIdle(), this::reload);
    this.predecessorWatch = new PredecessorWatch(cluster, layout, serial, this::addToMirror);
  }

  void add(QueueEntry waiter, QueueSnapshot snapshot, Observer newObserver) {
    observer = newObserver;
    usedSinceSweep = true;
    // The concurrency layout (that of etcdctl lock) always needs the mirror: the first waiter may
    // be another program, which would not delete a holder whose lease time has passed.
    if (isIdle() && !layout.isSemaphore() && !layout.keys().isConcurrencyLayout()) {
      predecessorWatch.add(waiter, snapshot, newObserver);
    } else {
      addToMirror(waiter);
    }
  }

  private void addToMirror(QueueEntry waiter) {
    mirrorUsedSinceSweep = true;
    waiters.put(waiter.id(), waiter);
    if (watch == null) {
      watch = cluster.watches().watch(layout.range(), this);
    }
    stallDetector.start();
    if (loaded) {
      notifyObserver(List.of(waiter));
    }
  }

  void remove(RequestId id) {
    waiters.remove(id);
    predecessorWatch.remove(id);
  }

  private boolean isIdle() {
    return waiters.isEmpty();
  }

  boolean isLongQueue() {
    return isLongQueue;
  }

  /** Ends the watches that were not used since the last sweep; true if none remains. */
  boolean cancelUnusedWatches() {
    if (watch != null && !mirrorUsedSinceSweep && isIdle()) {
      invalidate();
      watch.cancel();
      watch = null;
      isLongQueue = false;
    }
    boolean finished = watch == null && !usedSinceSweep && predecessorWatch.isIdle();
    if (finished) {
      predecessorWatch.close();
    }
    usedSinceSweep = false;
    mirrorUsedSinceSweep = false;
    return finished;
  }

  @Override
  public void onStarted(long revision) {
    serial.run(this::reload);
  }

  @Override
  public void onInterrupted() {
    isLongQueue = false;
    serial.run(this::invalidate);
  }

  @Override
  public void onEvents(long revision, List<Event> events) {
    serial.run(() -> {
      bufferedEvents.addAll(events);
      if (loaded) {
        notifyObserver(applyBuffered());
      }
    });
  }

  private List<QueueEntry> applyBuffered() {
    List<QueueEntry> deleted = new ArrayList<>();
    bufferedEvents.forEach(event -> mirror.apply(event).ifPresent(deleted::add));
    bufferedEvents.clear();
    return deleted;
  }

  private void invalidate() {
    generation++;
    loaded = false;
    bufferedEvents.clear();
  }

  private void reload() {
    invalidate();
    read();
  }

  /**
   * Requests a read of the queue. At most one read is in flight, even if the watch restarts
   * repeatedly.
   */
  private void read() {
    requestedGeneration = generation;
    if (!readInFlight && watch != null) {
      readInFlight = true;
      int forGeneration = generation;
      int failedReads = consecutiveReadFailures;
      var _ =
          cluster
              .runInBackground(() -> readAll(failedReads))
              .whenComplete((response, failure) -> serial.run(() -> load(forGeneration, response)));
    }
  }

  /**
   * Reads the whole queue. The timeout doubles after each failure, because a long queue on a slow
   * link may need more than the normal timeout. Runs on any thread.
   */
  private CompletableFuture<TxnResult> readAll(int failedReads) {
    Rpc<TxnResult> read = Rpcs.read(layout.fullRead());
    Duration timeout =
        cluster
            .rpcClient()
            .timeout()
            .multipliedBy(1L << Math.min(failedReads, MAX_TIMEOUT_DOUBLINGS));
    return failedReads == 0
        ? cluster.call(read)
        : cluster.rpcClient().callWithTimeout(read, timeout);
  }

  private void readIfRequested() {
    readInFlight = false;
    if (requestedGeneration == generation) {
      read();
    }
  }

  private void load(int forGeneration, @Nullable TxnResult response) {
    consecutiveReadFailures =
        response == null && forGeneration == generation ? consecutiveReadFailures + 1 : 0;
    if (response == null) {
      cluster.schedule(() -> serial.run(this::readIfRequested), RETRY_NANOS);
    } else if (forGeneration != generation) {
      readIfRequested();
    } else {
      readInFlight = false;
      mirror.load(response.revision(), response.results().get(0).keys());
      applyBuffered();
      loaded = true;
      notifyObserver(List.copyOf(waiters.values()));
    }
  }

  private void notifyObserver(List<QueueEntry> possiblyDeleted) {
    isLongQueue = mirror.size() > QueueLayout.READ_LIMIT;
    if (isIdle()) {
      return;
    }
    QueueSnapshot head = mirror.head();
    for (QueueEntry entry : possiblyDeleted) {
      if (waiters.containsKey(entry.id()) && mirror.wasDeleted(entry.key(), entry.sequence())) {
        observer.onDeleted(entry, head);
      }
    }
    observer.onQueue(head, false);
  }
}
