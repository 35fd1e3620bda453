package dev.holdfast.etcd.entry;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.connection.RpcClient;
import dev.holdfast.etcd.layout.QueueLayout;
import dev.holdfast.etcd.watch.QueueWatches;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.OpResult;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnResult;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.ordered.EntryStore;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import dev.holdfast.store.ordered.SequenceFloor;
import dev.holdfast.store.ordered.SharedReads;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;

/**
 * Stores the queue entries of one session. An entry is the etcd key of a holding or waiting
 * request; it is attached to the session's lease, and queues are ordered by create revision. A
 * {@link SessionEpoch} keeps a delayed transaction from creating an entry after the client has
 * given up on it. Thread-safe.
 */
public final class EtcdEntryStore implements EntryStore {
  private final Cluster cluster;
  private final RpcClient rpcClient;
  private final long lease;
  private final String sessionKey;
  private final SessionEpoch epoch;
  private final KeySlots slots;
  private final QueueWatches watches;
  private final SharedReads<ResourceId, QueueSnapshot> reads = new SharedReads<>();
  // The holders whose notification of a new waiter has not been sent yet.
  private final Set<RequestId> pendingNotifications = ConcurrentHashMap.newKeySet();

  /**
   * Creates the entry store of a session. {@code epoch} is the revision at which the session's key
   * was last written.
   */
  public EtcdEntryStore(Cluster cluster, long lease, long epoch) {
    this.cluster = cluster;
    this.rpcClient = cluster.rpcClient();
    this.lease = lease;
    this.sessionKey = cluster.keys().session(lease);
    this.epoch = new SessionEpoch(cluster, lease, epoch);
    this.slots = new KeySlots(cluster.keys(), lease);
    this.watches = new QueueWatches(cluster);
  }

  /** The fence against delayed transactions. */
  public SessionEpoch epoch() {
    return epoch;
  }

  /** The keys of the session's requests. */
  public KeySlots slots() {
    return slots;
  }

  @Override
  public long session() {
    return lease;
  }

  @Override
  public SequenceFloor floor() {
    return cluster.floor();
  }

  @Override
  public long deadline() {
    return rpcClient.deadline();
  }

  private QueueLayout layout(ResourceId resource) {
    return new QueueLayout(cluster.keys(), resource);
  }

  @Override
  public CompletableFuture<Position> enqueue(
      ResourceId resource, EntryValue value, long condition, long deadlineNanos) {
    if (condition != IF_EMPTY || !cluster.keys().isConcurrencyLayout()) {
      return put(layout(resource), value, condition, deadlineNanos);
    }
    // In the concurrency layout (that of etcdctl lock), a lock's key range may contain unrelated
    // keys, so a transaction cannot test the queue for emptiness. Read the queue first.
    RequestId id = new RequestId(value.request());
    return read(resource, id, deadlineNanos)
        .thenCompose(queue ->
            queue.holders().isEmpty()
                ? put(layout(resource), value, queue.revision(), deadlineNanos)
                : completedFuture(new Position(queue.find(id), queue)));
  }

  /**
   * Writes a request's entry. {@code condition} is {@code ALWAYS}, {@code IF_EMPTY}, or a revision
   * since which the queue must be unchanged.
   */
  private CompletableFuture<Position> put(
      QueueLayout layout, EntryValue value, long condition, long deadlineNanos) {
    RequestId id = new RequestId(value.request());
    String key = slots.assign(layout.resource(), id);
    // Skip reading a long queue: the queue's watch keeps a local copy (QueueMirror), and reports
    // the grant from that.
    boolean isLongQueue = condition == ALWAYS && watches.isLongQueue(layout.resource());
    Op queueRead = isLongQueue ? Op.get(layout.permitsKey()) : layout.limitedRead().get(0);
    long[] sentEpoch = new long[1];
    LongFunction<Rpc<TxnResult>> txn =
        currentEpoch -> {
          sentEpoch[0] = currentEpoch;
          return Rpcs.txn(
              conditions(layout, key, condition, currentEpoch),
              cluster.floor().withRead(List.of(Op.put(key, value.format(), lease), queueRead)),
              List.of(Op.getMetadata(sessionKey), Op.get(key), queueRead));
        };
    return epoch
        .write(txn, rpcClient.maxAttempts(), deadlineNanos)
        .thenCompose(response -> {
          long revision = response.revision();
          if (response.succeeded()) {
            QueueEntry ownEntry = new QueueEntry(id, key, lease, revision, revision, value);
            QueueSnapshot queue = decodeQueue(layout, response, 1, isLongQueue);
            return completedFuture(
                new Position(
                    Optional.of(ownEntry),
                    queue,
                    condition != ALWAYS || queue.holds(id),
                    Optional.of(cluster.floor().decode(response))));
          }
          Position found = decodePosition(layout, response, isLongQueue);
          if (found.own().filter(entry -> !entry.id().equals(id)).isPresent()
              && !cluster.keys().isConcurrencyLayout()) {
            // A key is reused only once it was deleted, so a restore has brought it back.
            throw epoch.onRestored();
          }
          boolean epochRaised = response.results().get(0).modRevision() != sentEpoch[0];
          if (found.own().isPresent() || (condition == IF_EMPTY && !epochRaised)) {
            return completedFuture(found);
          }
          if (!rpcClient.hasTimeForRetry(deadlineNanos)) {
            throw tooManyConflicts(layout.resource());
          }
          return epochRaised
              ? put(layout, value, condition, deadlineNanos)
              : completedFuture(found);
        });
  }

  private List<Compare> conditions(
      QueueLayout layout, String key, long condition, long currentEpoch) {
    List<Compare> all = new ArrayList<>();
    all.add(Compare.modifiedAt(sessionKey, currentEpoch));
    all.add(Compare.absent(key));
    if (condition == IF_EMPTY) {
      all.add(Compare.noneIn(layout.range()));
    } else if (condition != ALWAYS) {
      all.add(Compare.unchangedSince(layout.range(), condition));
    }
    if (layout.isSemaphore()) {
      all.add(Compare.present(layout.permitsKey()));
    }
    return all;
  }

  /**
   * Decodes three read results: the session's key, the request's entry, and either the queue or
   * only its permits key.
   */
  private static Position decodePosition(
      QueueLayout layout, TxnResult response, boolean permitsOnly) {
    List<OpResult> results = response.results();
    SessionEpoch.requireAlive(results.get(0));
    return new Position(
        results.get(1).key().map(layout::entry), decodeQueue(layout, response, 2, permitsOnly));
  }

  private static QueueSnapshot decodeQueue(
      QueueLayout layout, TxnResult response, int index, boolean permitsOnly) {
    List<OpResult> results = response.results();
    return (permitsOnly
            ? layout.permitsOnly(results.get(index).keys())
            : layout.snapshot(results, index))
        .withRevision(response.revision());
  }

  @Override
  public CompletableFuture<Position> refresh(
      ResourceId resource, QueueEntry entry, long deadlineNanos) {
    QueueLayout layout = layout(resource);
    // After a reconnect, every waiter is refreshed. Reading a long queue for each would be too
    // expensive, so that is left to the watch.
    boolean isLongQueue = watches.isLongQueue(resource);
    Op session = Op.getMetadata(sessionKey);
    Op ownEntry = Op.get(entry.key());
    List<Op> ops =
        isLongQueue
            ? List.of(session, ownEntry, Op.get(layout.permitsKey()))
            : layout.limitedRead(session, ownEntry);
    return rpcClient
        .callWithRetry(Rpcs.read(ops), deadlineNanos)
        .thenApply(response -> decodePosition(layout, response, isLongQueue));
  }

  @Override
  public CompletableFuture<QueueSnapshot> read(
      ResourceId resource, RequestId id, long deadlineNanos) {
    QueueLayout layout = layout(resource);
    return epoch
        .current(deadlineNanos)
        .thenCompose(fenced -> reads.read(resource, () -> readQueue(layout)));
  }

  private CompletableFuture<QueueSnapshot> readQueue(QueueLayout layout) {
    return readWithSession(layout, deadline())
        .thenApply(
            response -> layout.snapshot(response.results(), 1).withRevision(response.revision()));
  }

  /**
   * If the request has an assigned key, reads only that key instead of the whole queue, because the
   * entry cannot be anywhere else.
   */
  @Override
  public CompletableFuture<ReleaseAnswer> findAndDelete(
      ResourceId resource, RequestId id, long deadlineNanos) {
    Optional<String> key = slots.find(id);
    if (key.isEmpty()) {
      return EntryStore.super.findAndDelete(resource, id, deadlineNanos);
    }
    QueueLayout layout = layout(resource);
    Rpc<TxnResult> read =
        Rpcs.read(Op.getMetadata(sessionKey), Op.get(key.get()), layout.readAnyEntry());
    return epoch
        .current(deadlineNanos)
        .thenCompose(fenced -> rpcClient.callWithRetry(read, deadlineNanos))
        .thenCompose(response -> {
          List<OpResult> results = response.results();
          SessionEpoch.requireAlive(results.get(0));
          Optional<QueueEntry> ownEntry =
              results.get(1).key().map(layout::entry).filter(entry -> entry.id().equals(id));
          return ownEntry.isPresent()
              ? delete(resource, ownEntry.get(), deadlineNanos)
              : completedFuture(
                  new ReleaseAnswer(Outcome.NOT_HOLDING, !results.get(2).keys().isEmpty()));
        });
  }

  /** Reads the session's key, then the whole queue. Fails if the session has ended. */
  public CompletableFuture<TxnResult> readWithSession(QueueLayout layout, long deadlineNanos) {
    return rpcClient
        .callWithRetry(Rpcs.read(layout.fullRead(Op.getMetadata(sessionKey))), deadlineNanos)
        .thenApply(response -> {
          SessionEpoch.requireAlive(response.results().get(0));
          return response;
        });
  }

  @Override
  public CompletableFuture<List<QueueEntry>> missing(List<QueueEntry> entries, long deadlineNanos) {
    return rpcClient
        .readEach(QueueLayout.existenceChecks(entries), deadlineNanos)
        .thenApply(found -> QueueLayout.missing(entries, found));
  }

  @Override
  public CompletableFuture<Optional<QueueEntry>> update(
      QueueEntry entry, EntryValue value, long deadlineNanos) {
    return updateAll(List.of(entry.withValue(value)), deadlineNanos)
        .thenApply(written -> written.stream().findFirst());
  }

  @Override
  public CompletableFuture<List<QueueEntry>> updateAll(
      List<QueueEntry> changed, long deadlineNanos) {
    List<Compare> conditions = changed.stream().map(EtcdEntryStore::unchanged).toList();
    List<Op> puts =
        changed.stream()
            .map(entry -> Op.put(entry.key(), entry.value().format(), entry.session()))
            .toList();
    return rpcClient
        .callWithRetry(Rpcs.txn(conditions, puts, List.of()), deadlineNanos)
        .thenApply(result ->
            result.succeeded()
                ? changed.stream().map(entry -> entry.withVersion(result.revision())).toList()
                : List.of());
  }

  @Override
  public CompletableFuture<Boolean> deleteIfUnchanged(QueueEntry entry, long deadlineNanos) {
    return rpcClient
        .callWithRetry(Rpcs.onlyIf(unchanged(entry), Op.delete(entry.key())), deadlineNanos)
        .thenApply(TxnResult::succeeded);
  }

  private static Compare unchanged(QueueEntry entry) {
    return Compare.modifiedAt(entry.key(), entry.version());
  }

  @Override
  public CompletableFuture<ReleaseAnswer> delete(
      ResourceId resource, QueueEntry entry, long deadlineNanos) {
    Op readAnyEntry = layout(resource).readAnyEntry();
    Rpc<TxnResult> txn =
        Rpcs.txn(
            List.of(Compare.createdAt(entry.key(), entry.sequence())),
            List.of(Op.delete(entry.key()), readAnyEntry),
            List.of(Op.getMetadata(sessionKey), readAnyEntry));
    return epoch
        .current(deadlineNanos)
        .thenCompose(fenced -> rpcClient.callOnce(txn, deadlineNanos))
        .thenApply(response -> {
          if (!response.succeeded()) {
            SessionEpoch.requireAlive(response.results().get(0));
          }
          Outcome outcome = response.succeeded() ? Outcome.RELEASED : Outcome.NOT_HOLDING;
          return new ReleaseAnswer(outcome, !response.results().get(1).keys().isEmpty());
        });
  }

  @Override
  public void watch(
      ResourceId resource, QueueEntry waiter, QueueSnapshot snapshot, Observer observer) {
    watches.add(layout(resource), waiter, snapshot, observer);
  }

  @Override
  public void unwatch(ResourceId resource, QueueEntry waiter) {
    watches.remove(resource, waiter.id());
  }

  /**
   * Whether a new waiter notifies the holder. False in the concurrency layout, because waiters in
   * other programs would not send the notification.
   */
  @Override
  public boolean notifiesHolders() {
    return !cluster.keys().isConcurrencyLayout();
  }

  @Override
  public void notifyHolder(ResourceId resource, QueueEntry holder) {
    Op put =
        Op.put(
            cluster.keys().waiterNotice(holder.session()), holder.id().value(), holder.session());
    Rpc<TxnResult> txn = Rpcs.onlyIf(Compare.createdAt(holder.key(), holder.sequence()), put);
    if (pendingNotifications.add(holder.id())) {
      var _ =
          cluster.runInBackground(() -> {
            pendingNotifications.remove(holder.id());
            return rpcClient.callOnce(txn, deadline());
          });
    }
  }

  @Override
  public void discardLocalState(RequestId id) {
    slots.release(id);
  }

  @Override
  public RuntimeException tooManyConflicts(ResourceId resource) {
    return cluster.errors().tooManyConflicts(resource.name());
  }
}
