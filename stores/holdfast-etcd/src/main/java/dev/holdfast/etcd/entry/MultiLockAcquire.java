package dev.holdfast.etcd.entry;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.layout.QueueLayout;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.OpResult;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnResult;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.codec.FloorValue;
import dev.holdfast.store.ordered.OrderedSession;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.support.Futures;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Acquires the locks of a multi-lock in one transaction, if none of them has another holder or
 * waiter. Otherwise the transaction reads the head of each lock's queue, and a second transaction
 * may acquire the locks that precede the first busy lock. The keys that one transaction writes
 * share a create revision. This is safe because create revisions, which order a queue, are compared
 * only within one lock.
 */
public final class MultiLockAcquire {
  private static final int MAX_ATTEMPTS = 20;

  private final Cluster cluster;
  private final OrderedSession session;
  private final EtcdEntryStore store;
  private final List<Request> requests;
  private final List<EntryValue> entryValues;
  private final boolean allOrNone;
  private final long deadlineNanos;

  /**
   * Prepares one multi-lock acquisition ({@link StoreSession#requestTogether}). Unless {@code
   * allOrNone} is set, it keeps the locks that precede the first busy one.
   */
  public MultiLockAcquire(
      Cluster cluster,
      OrderedSession session,
      EtcdEntryStore store,
      List<Request> requests,
      boolean allOrNone) {
    this.cluster = cluster;
    this.session = session;
    this.store = store;
    this.requests = List.copyOf(requests);
    this.entryValues =
        requests.stream().map(request -> session.newEntryValue(request, Request.ALL)).toList();
    this.allOrNone = allOrNone;
    this.deadlineNanos = store.deadline();
  }

  /** Acquires the locks and returns the results in request order. */
  public CompletableFuture<List<RequestAnswer>> run() {
    int count = requests.size();
    // The limit must leave room for one condition and one read, on the session key or the floor.
    return cluster
        .rpcClient()
        .txnLimit()
        .runWithinLimit(limit ->
            count < limit ? acquire(count, Set.of(), MAX_ATTEMPTS) : acquireInTwoParts(limit - 1))
        .thenApply(this::releaseUnusedKeys);
  }

  private List<RequestAnswer> releaseUnusedKeys(List<RequestAnswer> results) {
    for (int i = 0; i < requests.size(); i++) {
      if (i >= results.size() || !(results.get(i) instanceof RequestAnswer.Granted)) {
        store.discardLocalState(requests.get(i).id());
      }
    }
    return results;
  }

  /** Splits a list of requests that exceeds etcd's limit on operations per transaction. */
  private CompletableFuture<List<RequestAnswer>> acquireInTwoParts(int firstPartSize) {
    return acquireRange(0, firstPartSize)
        .thenCompose(head -> isRefused(head) ? completedFuture(head) : acquireRemaining(head));
  }

  private CompletableFuture<List<RequestAnswer>> acquireRemaining(List<RequestAnswer> head) {
    return acquireRange(head.size(), requests.size())
        .thenCompose(tail ->
            allOrNone && isRefused(tail)
                ? rollBack(head.size(), requests.subList(0, head.size()))
                : completedFuture(Stream.concat(head.stream(), tail.stream()).toList()));
  }

  private CompletableFuture<List<RequestAnswer>> acquireRange(int from, int to) {
    return new MultiLockAcquire(cluster, session, store, requests.subList(from, to), allOrNone)
        .run();
  }

  private static boolean isRefused(List<RequestAnswer> results) {
    return results.get(results.size() - 1) instanceof RequestAnswer.Refused;
  }

  /**
   * Acquires the first {@code count} locks. An earlier attempt has already acquired those in {@code
   * held}.
   */
  private CompletableFuture<List<RequestAnswer>> acquire(
      int count, Set<Request> held, int attemptsLeft) {
    return store
        .epoch()
        .write(epoch -> txn(count, held, epoch), cluster.rpcClient().maxAttempts(), deadlineNanos)
        .thenCompose(response ->
            response.succeeded()
                ? onGranted(count, response)
                : onConflict(response.results(), attemptsLeft));
  }

  private Rpc<TxnResult> txn(int count, Set<Request> held, long epoch) {
    String sessionKey = cluster.keys().session(store.session());
    List<Compare> conditions = new ArrayList<>(List.of(Compare.modifiedAt(sessionKey, epoch)));
    List<Op> writes = new ArrayList<>();
    List<Op> reads = new ArrayList<>(List.of(Op.getMetadata(sessionKey)));
    for (int i = 0; i < requests.size(); i++) {
      KeyRange range = layout(i).range();
      reads.add(Op.getOldest(range, 2));
      if (held.contains(requests.get(i))) {
        conditions.add(Compare.present(key(i)));
        writes.add(Op.getOldest(range, 2));
      } else if (i < count) {
        conditions.add(Compare.noneIn(range));
        writes.add(Op.put(key(i), entryValues.get(i).format(), store.session()));
      }
    }
    return Rpcs.txn(conditions, cluster.floor().withRead(writes), reads);
  }

  private CompletableFuture<List<RequestAnswer>> onGranted(int count, TxnResult response) {
    List<CompletableFuture<RequestAnswer>> results = new ArrayList<>();
    long revision = response.revision();
    long lease = store.session();
    Optional<FloorValue> floor = Optional.of(cluster.floor().decode(response));
    for (int i = 0; i < count; i++) {
      Request request = requests.get(i);
      OpResult found = response.results().get(i);
      QueueEntry created =
          new QueueEntry(request.id(), key(i), lease, revision, revision, entryValues.get(i));
      // For a lock from an earlier attempt, the result has the two oldest keys; for a new one it is
      // empty. Any further key may be another session's waiter.
      boolean contended =
          found.count() > 2 || found.keys().stream().anyMatch(stored -> stored.lease() != lease);
      results.add(
          session.grant(
              request,
              found.key().map(layout(i)::entry).orElse(created),
              contended,
              floor.filter(read -> found.key().isEmpty())));
    }
    if (count < requests.size()) {
      results.add(completedFuture(new RequestAnswer.Refused()));
    }
    return Futures.forEach(results, each -> each)
        .thenApply(done ->
            results.stream().map(each -> each.getNow(new RequestAnswer.Refused())).toList());
  }

  private CompletableFuture<List<RequestAnswer>> onConflict(
      List<OpResult> results, int attemptsLeft) {
    SessionEpoch.requireAlive(results.get(0));
    Set<Request> held = new HashSet<>();
    int leadingFreeCount = requests.size();
    for (int i = 0; i < requests.size(); i++) {
      Optional<QueueEntry> head = results.get(i + 1).key().map(layout(i)::entry);
      if (head.isPresent() && head.get().id().equals(requests.get(i).id())) {
        held.add(requests.get(i));
      } else if (head.isPresent()) {
        leadingFreeCount = Math.min(leadingFreeCount, i);
      }
    }
    if (leadingFreeCount < requests.size() && (allOrNone || leadingFreeCount == 0)) {
      return rollBack(leadingFreeCount, held);
    }
    // An earlier attempt may have acquired locks that come after the first busy lock. Release
    // those.
    List<Request> heldAfterBusyLock =
        requests.stream().skip(leadingFreeCount).filter(held::contains).toList();
    heldAfterBusyLock.forEach(held::remove);
    int count = leadingFreeCount;
    return attemptsLeft > 1 && cluster.rpcClient().hasTimeForRetry(deadlineNanos)
        ? rollBack(leadingFreeCount, heldAfterBusyLock)
            .thenCompose(released -> acquire(count, held, attemptsLeft - 1))
        : failedFuture(store.tooManyConflicts(requests.get(0).resource()));
  }

  /** Releases the given locks, and refuses every request up to the first busy lock. */
  private CompletableFuture<List<RequestAnswer>> rollBack(
      int leadingFreeCount, Collection<Request> held) {
    return Futures.forEach(held, request -> session.release(request.resource(), request.id()))
        .thenApply(done -> Collections.nCopies(leadingFreeCount + 1, new RequestAnswer.Refused()));
  }

  private QueueLayout layout(int i) {
    return new QueueLayout(cluster.keys(), requests.get(i).resource());
  }

  private String key(int i) {
    return store.slots().assign(requests.get(i).resource(), requests.get(i).id());
  }
}
