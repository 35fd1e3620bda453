package dev.holdfast.etcd.latch;

import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.connection.Watches;
import dev.holdfast.etcd.connection.Watches.Watch;
import dev.holdfast.etcd.layout.Keys;
import dev.holdfast.etcd.layout.LatchKeys;
import dev.holdfast.etcd.wire.KeyValue;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnResult;
import dev.holdfast.etcd.wire.WatchMessage.Event;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.LatchState;
import dev.holdfast.spi.LatchState.Standing;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Serial;
import dev.holdfast.store.codec.LatchValue;
import dev.holdfast.store.support.SessionEventDispatcher;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Watches one latch, and notifies this client's waiters when their <i>round</i> ends. A round lasts
 * from setting the count until it reaches zero. The latch is read after each start of the watch, to
 * detect missed events. All state is confined to the serial executor.
 */
final class LatchWatch implements Watches.Watcher {

  private static final long RETRY_NANOS = Duration.ofMillis(50).toNanos();

  private final Cluster cluster;
  private final Latches latches;
  private final ResourceId latch;
  private final LatchKeys keys;
  private final Serial serial = new Serial();
  private final Map<RequestId, Waiter> waiters = new LinkedHashMap<>();
  private @Nullable Watch watch;

  /**
   * Incremented whenever the watch starts or is interrupted, so that reads for an earlier watch are
   * not retried.
   */
  private int generation;

  private boolean closed;

  /** A waiter that saw the round open at {@code seenRevision}. */
  record Waiter(
      long session, SessionEventDispatcher events, RequestId id, long round, long seenRevision) {}

  LatchWatch(Cluster cluster, Latches latches, ResourceId latch) {
    this.cluster = cluster;
    this.latches = latches;
    this.latch = latch;
    this.keys = cluster.keys().latch(latch);
  }

  void addWaiter(Waiter waiter) {
    serial.run(() -> {
      if (closed) {
        latches.addWaiter(latch, waiter);
        return;
      }
      if (!waiter.events().hasEnded()) {
        waiters.put(waiter.id(), waiter);
      }
      if (watch == null && !waiters.isEmpty()) {
        watch = cluster.watches().watch(keys.watchedRange(), this);
      }
      closeIfIdle();
    });
  }

  void removeWaiters(Predicate<Waiter> filter) {
    serial.run(() -> {
      waiters.values().removeIf(filter);
      closeIfIdle();
    });
  }

  private void closeIfIdle() {
    if (!closed && waiters.isEmpty()) {
      closed = true;
      latches.remove(latch, this);
      if (watch != null) {
        watch.cancel();
      }
    }
  }

  @Override
  public void onStarted(long revision) {
    serial.run(() -> {
      generation++;
      read(generation);
    });
  }

  @Override
  public void onInterrupted() {
    serial.run(() -> generation++);
  }

  private void read(int forGeneration) {
    if (forGeneration != generation || closed) {
      return;
    }
    var _ =
        cluster
            .runInBackground(() -> cluster.call(Rpcs.read(LatchSnapshot.reads(keys))))
            .whenComplete((response, failure) ->
                serial.run(() -> {
                  if (failure == null) {
                    onRead(response);
                  } else {
                    readLater(forGeneration);
                  }
                }));
  }

  private void readLater(int forGeneration) {
    cluster.schedule(() -> serial.run(() -> read(forGeneration)), RETRY_NANOS);
  }

  /**
   * Notifies the waiters of rounds that reached zero. A waiter whose latch was deleted detects that
   * at its next poll.
   */
  private void onRead(TxnResult response) {
    LatchSnapshot snapshot = LatchSnapshot.of(response.results(), 0);
    if (snapshot.needsCompletion()) {
      cluster
          .runInBackground(
              () -> latches.completeRound(latch, snapshot, cluster.rpcClient().deadline()))
          // On failure, the next client that reads the latch completes the round.
          .exceptionally(failure -> false);
    }
    LatchState state = snapshot.state();
    notifyWaiters(
        waiter -> state.standingOf(waiter.round()) == Standing.ENDED, LatchEnd.COUNTED_DOWN);
  }

  @Override
  public void onEvents(long revision, List<Event> events) {
    serial.run(() -> {
      // Handle writes first. Completing a round both writes the "ended" key and deletes the
      // state key, and that deletion must not be mistaken for a deletion of the latch.
      events.stream().filter(event -> !event.deleted()).forEach(this::onWritten);
      events.stream().filter(Event::deleted).forEach(event -> onStateKeyDeleted(event.key()));
      events.stream().filter(Event::deleted).forEach(event -> onWaiterKeyDeleted(event.key()));
      closeIfIdle();
    });
  }

  private void onWritten(Event event) {
    KeyValue key = event.key();
    if (key.key().equals(keys.endedKey())) {
      long round = LatchValue.parse(key.value()).round();
      notifyWaiters(waiter -> waiter.round() == round, LatchEnd.COUNTED_DOWN);
    } else if (isWaiterKey(key)) {
      removeWaiterIfOutdated(key, waiter -> waiter.session() != key.lease());
    }
  }

  private void onStateKeyDeleted(KeyValue key) {
    if (key.key().equals(keys.stateKey())) {
      notifyWaiters(waiter -> waiter.round() < key.modRevision(), LatchEnd.DELETED);
    }
  }

  private void onWaiterKeyDeleted(KeyValue key) {
    if (isWaiterKey(key)) {
      removeWaiterIfOutdated(key, waiter -> true);
    }
  }

  private boolean isWaiterKey(KeyValue key) {
    return key.key().startsWith(keys.waiterKeys().first());
  }

  /** Drops a waiter that was cancelled or moved to another session. */
  private void removeWaiterIfOutdated(KeyValue key, Predicate<Waiter> filter) {
    Waiter waiter = waiters.get(Keys.requestIdOf(keys.waiterKeys(), key.key()));
    if (waiter != null && waiter.seenRevision() < key.modRevision() && filter.test(waiter)) {
      waiters.remove(waiter.id());
    }
  }

  private void notifyWaiters(Predicate<Waiter> filter, LatchEnd end) {
    List<Waiter> matching = waiters.values().stream().filter(filter).toList();
    for (Waiter waiter : matching) {
      waiters.remove(waiter.id());
      waiter.events().onLatchEnded(waiter.id(), waiter.round(), end);
    }
    closeIfIdle();
  }
}
