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
import dev.holdfast.store.codec.LatchText;
import dev.holdfast.store.support.SessionEventDispatcher;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Notifies this client's waiters when a round of one latch ends. A read after each start of the
 * watch finds missed events. All state is confined to the serial executor.
 */
final class LatchWatch implements Watches.Watcher {

  private static final long RETRY_NANOS = Duration.ofMillis(50).toNanos();

  private final Cluster cluster;
  private final Latches latches;
  private final ResourceId latch;
  private final LatchKeys keys;
  private final Serial serial = new Serial();
  private final Map<RequestId, Await> awaits = new LinkedHashMap<>();
  private @Nullable Watch watch;

  /** Identifies the reads that belong to the current watch. */
  private int generation;

  private boolean ended;

  /** A waiter that saw the round open at {@code seenRevision}. */
  record Await(
      long session, SessionEventDispatcher events, RequestId id, long round, long seenRevision) {}

  LatchWatch(Cluster cluster, Latches latches, ResourceId latch) {
    this.cluster = cluster;
    this.latches = latches;
    this.latch = latch;
    this.keys = cluster.keys().latch(latch);
  }

  void addWaiter(Await await) {
    serial.run(
        () -> {
          if (ended) {
            latches.addWaiter(latch, await);
            return;
          }
          if (!await.events().hasEnded()) {
            awaits.put(await.id(), await);
          }
          if (watch == null && !awaits.isEmpty()) {
            watch = cluster.watches().watch(keys.watched(), this);
          }
          endIfIdle();
        });
  }

  void removeWaiters(Predicate<Await> filter) {
    serial.run(
        () -> {
          awaits.values().removeIf(filter);
          endIfIdle();
        });
  }

  private void endIfIdle() {
    if (!ended && awaits.isEmpty()) {
      ended = true;
      latches.remove(latch, this);
      if (watch != null) {
        watch.cancel();
      }
    }
  }

  @Override
  public void onStarted(long revision) {
    serial.run(
        () -> {
          generation++;
          read(generation);
        });
  }

  @Override
  public void onInterrupted() {
    serial.run(() -> generation++);
  }

  private void read(int forGeneration) {
    if (forGeneration != generation || ended) {
      return;
    }
    var unused =
        cluster
            .runInBackground(() -> cluster.call(Rpcs.read(LatchSnapshot.reads(keys))))
            .whenComplete(
                (response, failure) ->
                    serial.run(
                        () -> {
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

  /** Reports rounds that reached zero. A deleted round is found by the next poll. */
  private void onRead(TxnResult response) {
    LatchSnapshot snapshot = LatchSnapshot.of(response.results(), 0);
    if (snapshot.isDone()) {
      cluster
          .runInBackground(
              () -> latches.completeRound(latch, snapshot, cluster.rpcClient().deadline()))
          // On failure, the next reader completes it.
          .exceptionally(failure -> false);
    }
    LatchState state = snapshot.state();
    notifyWaiters(
        await -> state.standingOf(await.round()) == Standing.ENDED, LatchEnd.COUNTED_DOWN);
  }

  @Override
  public void onEvents(long revision, List<Event> events) {
    serial.run(
        () -> {
          // The end is written in the transaction that deletes the record.
          events.stream().filter(event -> !event.deleted()).forEach(this::onWritten);
          events.stream().filter(Event::deleted).forEach(event -> onRecordDeleted(event.key()));
          events.stream().filter(Event::deleted).forEach(event -> onAwaitDeleted(event.key()));
          endIfIdle();
        });
  }

  private void onWritten(Event event) {
    KeyValue key = event.key();
    if (key.key().equals(keys.ended())) {
      long round = LatchText.parse(key.value()).round();
      notifyWaiters(await -> await.round() == round, LatchEnd.COUNTED_DOWN);
    } else if (isAwait(key)) {
      forgetOlder(key, await -> await.session() != key.lease());
    }
  }

  private void onRecordDeleted(KeyValue key) {
    if (key.key().equals(keys.record())) {
      notifyWaiters(await -> await.round() < key.modRevision(), LatchEnd.DELETED);
    }
  }

  private void onAwaitDeleted(KeyValue key) {
    if (isAwait(key)) {
      forgetOlder(key, await -> true);
    }
  }

  private boolean isAwait(KeyValue key) {
    return key.key().startsWith(keys.awaits().first());
  }

  /** Drops a waiter that was cancelled or moved to another session. */
  private void forgetOlder(KeyValue key, Predicate<Await> filter) {
    Await await = awaits.get(Keys.requestOf(keys.awaits(), key.key()));
    if (await != null && await.seenRevision() < key.modRevision() && filter.test(await)) {
      awaits.remove(await.id());
    }
  }

  private void notifyWaiters(Predicate<Await> filter, LatchEnd end) {
    List<Await> matching = awaits.values().stream().filter(filter).toList();
    for (Await await : matching) {
      awaits.remove(await.id());
      await.events().onLatchEnded(await.id(), await.round(), end);
    }
    endIfIdle();
  }
}
