package dev.holdfast.etcd.connection;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.OpResult;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnResult;
import dev.holdfast.store.codec.FloorValue;
import dev.holdfast.store.ordered.SequenceFloor;
import dev.holdfast.store.ordered.SessionGoneException;
import dev.holdfast.store.ordered.SharedReads;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * The key that raises a prefix's sequences. Each acquiring transaction also reads it. A waiter
 * needs a read that is no older than its holding. The concurrency layout has no such key.
 * Thread-safe.
 */
public final class FloorKey extends SequenceFloor {

  /** Ends each session record. Release 0.9 can ignore the floor while a session lacks it. */
  public static final String LIFT_MARKER = " lift=1";

  private final Cluster cluster;
  private final SharedReads<String, TxnResult> localReads = new SharedReads<>();
  private final SharedReads<String, TxnResult> reads = new SharedReads<>();
  // The revision of the last response if it lacked the key, or else 0. Not the highest such
  // revision, because a restore can make revisions repeat. Written by any thread.
  private volatile long absentAt;

  FloorKey(Cluster cluster) {
    super(cluster.context(), cluster.rpcClient().timeout());
    this.cluster = cluster;
  }

  /**
   * Returns the operations, followed by the read that {@link #decode} expects. The transaction is
   * linearizable if one of the given operations is.
   */
  public List<Op> withRead(List<Op> ops) {
    String key = cluster.keys().floor();
    return cluster.keys().isConcurrencyLayout()
        ? ops
        : Stream.concat(ops.stream(), Stream.of(Op.serializableRead(KeyRange.of(key), 0))).toList();
  }

  /** Decodes the response to operations from {@link #withRead}. */
  public FloorValue decode(TxnResult response) {
    if (cluster.keys().isConcurrencyLayout()) {
      return FloorValue.NONE;
    }
    OpResult found = response.results().get(response.results().size() - 1);
    absentAt = found.key().isEmpty() ? response.revision() : 0;
    return observe(
        found
            .key()
            .map(key -> FloorValue.parse(key.value(), key.modRevision(), key.modRevision()))
            .orElse(FloorValue.NONE));
  }

  /** Implements {@link dev.holdfast.spi.LockStore#highestSequence}. */
  public CompletableFuture<Long> highestSequence() {
    // A transaction without operations would not be a linearizable read.
    return cluster
        .call(Rpcs.read(withRead(List.of(Op.getMetadata(cluster.keys().session(0))))))
        .thenApply(response -> response.revision() + decode(response).offset());
  }

  private CompletableFuture<TxnResult> readKey() {
    return reads.read("", () -> cluster.call(Rpcs.read(Op.get(cluster.keys().floor()))));
  }

  @Override
  protected CompletableFuture<FloorValue> read() {
    return cluster.keys().isConcurrencyLayout()
        ? completedFuture(FloorValue.NONE)
        : readKey().thenApply(this::decode);
  }

  @Override
  protected CompletableFuture<FloorValue> readFor(long heldAt) {
    if (cluster.keys().isConcurrencyLayout() || (heldAt != 0 && heldAt <= absentAt)) {
      return completedFuture(FloorValue.NONE);
    }
    return (heldAt == 0 ? readKey() : readKeySince(heldAt)).thenApply(this::decode);
  }

  /** Does not wait for consensus, unless the member lags. */
  private CompletableFuture<TxnResult> readKeySince(long revision) {
    return localReads
        .read("", () -> cluster.call(Rpcs.read(withRead(List.of()))))
        .thenCompose(local -> local.revision() >= revision ? completedFuture(local) : readKey());
  }

  @Override
  protected CompletableFuture<Ticket> drawTicket(long session) {
    String sessionKey = cluster.keys().session(session);
    List<Op> ops = withRead(List.of(Op.put(sessionKey + "/ticket", "", session)));
    return cluster
        .call(Rpcs.txn(List.of(Compare.present(sessionKey)), ops, List.of()))
        .thenApply(response -> {
          if (!response.succeeded()) {
            throw new SessionGoneException();
          }
          return new Ticket(response.revision(), decode(response));
        });
  }

  @Override
  protected CompletableFuture<FloorValue> replace(FloorValue expected, String text) {
    String key = cluster.keys().floor();
    return cluster
        .call(
            Rpcs.txn(
                List.of(Compare.modifiedAt(key, expected.version())),
                withRead(List.of(Op.put(key, text))),
                withRead(List.of())))
        .thenApply(this::decode);
  }

  @Override
  protected RuntimeException refused(String reason) {
    return cluster.errors().refused(reason, "", null);
  }

  @Override
  protected RuntimeException unavailable(String reason) {
    return cluster.errors().unavailable(reason, "", null);
  }
}
