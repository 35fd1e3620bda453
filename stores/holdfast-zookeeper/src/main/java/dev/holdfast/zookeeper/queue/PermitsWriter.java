package dev.holdfast.zookeeper.queue;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.store.codec.PermitsValue;
import dev.holdfast.store.ordered.PermitsUpdate;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import dev.holdfast.zookeeper.client.MultiResult;
import dev.holdfast.zookeeper.client.Node;
import dev.holdfast.zookeeper.client.SessionCalls;
import dev.holdfast.zookeeper.layout.NodePaths;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;

/**
 * Changes a semaphore's permits. If possible, the same transaction removes the waiters that need
 * more permits than remain. If the queue is too busy or too long for that, only the permits node is
 * written, with a note that the existing entries were not checked against the new count. Waiters
 * that need too many permits then remove themselves.
 */
public final class PermitsWriter {
  private static final int ATOMIC_ATTEMPTS = 5;
  private static final int OP_OVERHEAD_BYTES = 20;

  private final SessionCalls calls;
  private final PermitsChange change;
  private final String path;
  private final long deadlineNanos;

  /** Prepares a change. */
  public PermitsWriter(SessionCalls calls, PermitsChange change) {
    this.calls = calls;
    this.change = change;
    this.path = calls.paths().permits(change.semaphore());
    this.deadlineNanos = calls.deadline();
  }

  /** Applies the change. */
  public CompletableFuture<PermitsAnswer> run() {
    return calls.syncThenRead(deadlineNanos, () -> attempt(0));
  }

  private CompletableFuture<PermitsAnswer> attempt(int conflicts) {
    QueueReader reader = new QueueReader(calls, change.semaphore(), deadlineNanos);
    return calls
        .get(NodePaths.parent(path), deadlineNanos)
        .thenCompose(parent ->
            reader
                .list()
                .thenCompose(listing ->
                    reader
                        .loadAll(listing)
                        .thenCompose(queue ->
                            write(new PermitsUpdate(change, queue), parent, listing, conflicts))));
  }

  private CompletableFuture<PermitsAnswer> write(
      PermitsUpdate update, Optional<Node> parent, QueueListing listing, int conflicts) {
    Optional<PermitsAnswer> earlyResult = update.answerWithoutWrite();
    if (earlyResult.isPresent()) {
      return completedFuture(earlyResult.get());
    }
    Optional<Node> stored = listing.permits();
    CompletableFuture<MultiResult> written;
    if (stored.isEmpty()) {
      String marker =
          listing.parent() + "/" + QueueListing.INSTANCE_MARKER_PREFIX + UUID.randomUUID();
      written =
          calls.multiWithParents(
              List.of(
                  calls.create(path, update.newValue().format(), CreateMode.PERSISTENT),
                  calls.create(marker, "", CreateMode.PERSISTENT)),
              deadlineNanos);
    } else {
      int version = stored.get().version();
      // Node versions restart when a semaphore is deleted and created again, so the transaction
      // also checks the uniquely named marker node that was created with the semaphore.
      List<Op> ops = new ArrayList<>();
      listing.markers().forEach(marker -> ops.add(Op.check(marker, SessionCalls.ANY_VERSION)));
      ops.addAll(
          parent
              .filter(node -> conflicts < ATOMIC_ATTEMPTS)
              .map(node -> atomicOps(update, node, version, listing.markers()))
              .filter(this::fitsInOneRequest)
              .orElseGet(() -> permitsOnlyOps(update, version)));
      written = calls.multi(ops, deadlineNanos);
    }
    return written.thenCompose(result ->
        result.ok()
            ? completedFuture(new PermitsAnswer(PermitsAnswer.Outcome.CHANGED, update.permits()))
            : attempt(conflicts + 1));
  }

  /**
   * Builds a transaction that changes the permits and the queue together. It fails if a new request
   * has arrived, or if a waiter may have become a holder.
   */
  private List<Op> atomicOps(PermitsUpdate update, Node parent, int version, List<String> markers) {
    QueueSnapshot queue = update.queue();
    List<Op> ops = new ArrayList<>();
    ops.add(Op.check(parent.path(), parent.version()));
    Stream.concat(queue.holders().stream(), queue.waiters().stream().limit(1))
        .forEach(entry -> ops.add(Op.check(entry.key(), (int) entry.version())));
    List<QueueEntry> refused = update.refusedWaiters();
    refused.forEach(entry -> ops.add(Op.delete(entry.key(), SessionCalls.ANY_VERSION)));
    // Without a permits node, every entry would count as a holder. While waiters remain, the node
    // is therefore only marked as deleted.
    boolean deletesPermitsNode =
        update.newValue().deleted() && refused.size() == queue.waiters().size();
    ops.add(
        deletesPermitsNode
            ? Op.delete(path, version)
            : SessionCalls.set(path, update.newValue().format(), version));
    if (deletesPermitsNode) {
      markers.forEach(marker -> ops.add(Op.delete(marker, SessionCalls.ANY_VERSION)));
    }
    return ops;
  }

  private List<Op> permitsOnlyOps(PermitsUpdate update, int version) {
    boolean reduces = update.permits() < update.queue().capacity();
    PermitsValue value =
        reduces
            ? update.newValue().withUncertainUpTo(QueueListing.WRITE_ZXID_PLACEHOLDER)
            : update.newValue();
    return List.of(SessionCalls.set(path, value.format(), version));
  }

  private boolean fitsInOneRequest(List<Op> ops) {
    int overhead = OP_OVERHEAD_BYTES + calls.options().chroot().length();
    return ops.stream().mapToLong(op -> (long) op.getPath().length() + overhead).sum()
        < calls.options().maxBuffer() / 2;
  }
}
