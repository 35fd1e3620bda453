package dev.holdfast.zookeeper.client;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.store.codec.FloorValue;
import dev.holdfast.store.ordered.SequenceFloor;
import dev.holdfast.store.support.Futures;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

/**
 * One session's view of the node that raises a prefix's sequences. The node is cached under a
 * watch. ZooKeeper delivers a watch event before any reply or event that shows a later state, so
 * the cache is never older than the state from which a request is granted. The Curator layout has
 * no such node. Thread-safe.
 */
public final class FloorNode extends SequenceFloor {

  private final SessionCalls calls;
  private final String path;
  // Set by any thread before it sends the read. Cleared by the event thread on a change of the node
  // or of the connection.
  private final AtomicReference<@Nullable CompletableFuture<FloorValue>> cache =
      new AtomicReference<>();
  private final Watcher watcher = event -> cache.set(null);

  FloorNode(SessionCalls calls) {
    super(calls.context(), calls.options().timeout());
    this.calls = calls;
    this.path = calls.paths().floor();
  }

  /** Fills the cache if it is empty, so that the read shares a round trip with the next request. */
  public void prefetch() {
    var _ = read();
  }

  @Override
  protected CompletableFuture<FloorValue> read() {
    if (calls.paths().curatorLayout()) {
      return completedFuture(FloorValue.NONE);
    }
    CompletableFuture<FloorValue> cached = cache.get();
    if (cached != null && !cached.isCompletedExceptionally()) {
      return cached.copy();
    }
    CompletableFuture<FloorValue> loaded = new CompletableFuture<>();
    if (!cache.compareAndSet(cached, loaded)) {
      return read();
    }
    Futures.forward(() -> load(calls.deadline()).thenApply(this::observe), loaded);
    return loaded.copy();
  }

  private CompletableFuture<FloorValue> load(long deadlineNanos) {
    return calls
        .get(path, watcher, deadlineNanos)
        .thenCompose(node ->
            node.isPresent()
                ? completedFuture(parse(node.get().text(), node.get().stat()))
                : calls
                    .exists(path, watcher, deadlineNanos)
                    .thenCompose(created ->
                        created ? load(deadlineNanos) : completedFuture(FloorValue.NONE)));
  }

  /** Adds 1 to the node's version, because 0 stands for a missing node. */
  private static FloorValue parse(String text, Stat stat) {
    return FloorValue.parse(text, stat.getMzxid(), Integer.toUnsignedLong(stat.getVersion()) + 1);
  }

  @Override
  protected CompletableFuture<FloorValue> replace(FloorValue expected, String text) {
    // Only the result of a setData has the zxid.
    Op set = SessionCalls.set(path, text, expected.exists() ? (int) (expected.version() - 1) : 0);
    List<Op> ops =
        expected.exists()
            ? List.of(set)
            : List.of(calls.create(path, text, CreateMode.PERSISTENT), set);
    return (expected.exists()
            ? calls.multi(ops, calls.deadline())
            : calls.multiWithParents(ops, calls.deadline()))
        .thenCompose(
            result -> result.ok() ? completedFuture(parse(text, result.lastStat())) : read())
        .thenApply(this::observe);
  }

  @Override
  protected CompletableFuture<Ticket> drawTicket(long session) {
    // The node exists only inside the transaction.
    String node = calls.paths().session(session) + "~ticket";
    List<Op> ops =
        List.of(
            calls.create(node, "", CreateMode.EPHEMERAL),
            SessionCalls.set(node, "", SessionCalls.ANY_VERSION),
            Op.delete(node, SessionCalls.ANY_VERSION));
    // A transaction cannot also read. Pipelining keeps the gap small at any distance.
    return calls
        .multi(ops, calls.deadline())
        .thenCombine(
            load(calls.deadline()),
            (written, value) -> {
              if (written.ok() && written.results().get(1) instanceof OpResult.SetDataResult set) {
                return new Ticket(set.getStat().getMzxid(), observe(value));
              }
              throw unavailable("could not write " + node);
            });
  }

  /** Implements {@link dev.holdfast.spi.LockStore#highestSequence}. */
  public CompletableFuture<Long> highestSequence() {
    // This transaction changes nothing, but needs a quorum. A sync does not, so a deposed leader
    // could answer it with an old zxid.
    return calls
        .multi(List.of(Op.check("/", SessionCalls.ANY_VERSION)), calls.deadline())
        .thenCompose(committed -> read())
        .thenApply(value -> calls.handle().lastZxid() + value.offset());
  }

  @Override
  protected RuntimeException refused(String reason) {
    return calls.errors().refused(reason, "");
  }

  @Override
  protected RuntimeException unavailable(String reason) {
    return calls.errors().unavailable(reason, "");
  }
}
