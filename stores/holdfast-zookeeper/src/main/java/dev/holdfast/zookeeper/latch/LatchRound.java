package dev.holdfast.zookeeper.latch;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.spi.LatchState;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.codec.KeyValueCodec;
import dev.holdfast.store.codec.LatchValue;
import dev.holdfast.store.support.Futures;
import dev.holdfast.zookeeper.client.Node;
import dev.holdfast.zookeeper.client.SessionCalls;
import dev.holdfast.zookeeper.layout.NodePaths;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;

/**
 * The latest round of a latch. A round is one use of the latch, from setting its count until the
 * count reaches zero.
 *
 * <p>The latch has a state node. That node's czxid (the ID of the transaction that created it) is
 * the round number, and its version is the number of count-downs. A transaction cannot compare a
 * czxid, so it identifies the round by checking for the round's marker, an empty node with a unique
 * name.
 *
 * @param node the state node
 */
public record LatchRound(Node node) {
  private static final Duration RETENTION = Duration.ofDays(1);

  /** Reads the last round, if there is one. */
  public static CompletableFuture<Optional<LatchRound>> read(
      SessionCalls calls, ResourceId latch, long deadlineNanos) {
    return calls
        .get(calls.paths().of(latch) + "/state", deadlineNanos)
        .thenApply(found -> found.map(LatchRound::new));
  }

  /** Returns a latch's state, given its latest round; {@link LatchState#NONE} if it has none. */
  public static LatchState stateOf(Optional<LatchRound> round) {
    return round.map(LatchRound::state).orElse(LatchState.NONE);
  }

  /**
   * The operations that begin a round. The result of the last operation carries the zxid, which is
   * the round number.
   */
  static List<Op> createOps(SessionCalls calls, ResourceId latch, LatchValue value) {
    String parent = calls.paths().of(latch);
    String marker = UUID.randomUUID().toString();
    return List.of(
        calls.create(
            parent + "/state", value.format() + " marker=" + marker, CreateMode.PERSISTENT),
        calls.create(parent + "/round~" + marker, "", CreateMode.PERSISTENT),
        SessionCalls.touch(parent));
  }

  long number() {
    return node.stat().getCzxid();
  }

  LatchValue value() {
    return LatchValue.parse(node.text());
  }

  LatchState state() {
    LatchValue value = value();
    return new LatchState(
        number(),
        value.earliestKnownRound() == 0 ? number() : value.earliestKnownRound(),
        Math.max(0, value.count() - Integer.toUnsignedLong(node.version())));
  }

  boolean isOpen() {
    return state().count() > 0;
  }

  /**
   * The path of the node that waiters watch. A write to it means that the count has reached zero.
   */
  String markerPath() {
    return sibling(
        "round~" + NodePaths.escape(KeyValueCodec.parse(node.text()).getOrDefault("marker", "")));
  }

  String waiterPath(RequestId id) {
    return sibling("await~" + number() + "~" + NodePaths.escape(id.value()));
  }

  /**
   * The path of the node that records a count-down, so that a retry of the same request is not
   * counted twice.
   */
  String countDownPath(RequestId id) {
    return sibling(
        "tally/"
            + NodePaths.bucket(id.value())
            + "/"
            + number()
            + "~"
            + NodePaths.escape(id.value()));
  }

  private String sibling(String name) {
    return NodePaths.parent(node.path()) + "/" + name;
  }

  /** The operations that remove this round unless it has changed. */
  List<Op> deleteOps() {
    List<Op> ops = new ArrayList<>();
    if (!isOpen()) {
      // The client that counted to zero may not have notified the waiters yet.
      ops.add(SessionCalls.touch(markerPath()));
    }
    ops.add(Op.delete(markerPath(), SessionCalls.ANY_VERSION));
    ops.add(Op.delete(node.path(), node.version()));
    return ops;
  }

  /** Deletes this round if it ended more than a day ago. */
  public CompletableFuture<Void> deleteIfExpired(SessionCalls calls) {
    return isOpen() || !calls.clock().hasPassed(node.stat().getMtime() + RETENTION.toMillis())
        ? completedFuture(null)
        : deleteCountDowns(calls)
            .thenCompose(done -> calls.multi(deleteOps(), calls.deadline()))
            .thenAccept(result -> {});
  }

  /**
   * Deletes the count-down nodes of this round and of earlier rounds, bucket by bucket. This round
   * must have ended.
   */
  CompletableFuture<Void> deleteCountDowns(SessionCalls calls) {
    return calls
        .children(sibling("tally"), calls.deadline())
        .thenCompose(buckets -> {
          CompletableFuture<Void> done = completedFuture(null);
          for (String bucket : buckets) {
            done =
                done.thenCompose(previous -> deleteCountDowns(calls, sibling("tally/" + bucket)));
          }
          return done;
        });
  }

  private CompletableFuture<Void> deleteCountDowns(SessionCalls calls, String bucket) {
    return calls
        .children(bucket, calls.deadline())
        .thenCompose(names ->
            Futures.forEach(
                names.stream().filter(this::isObsolete).toList(),
                name ->
                    calls.runInBackground(deadlineNanos ->
                        calls.delete(
                            bucket + "/" + name, SessionCalls.ANY_VERSION, deadlineNanos))));
  }

  private boolean isObsolete(String nodeName) {
    return nodeName.matches("\\d{1,18}~.*")
        && Long.parseLong(nodeName, 0, nodeName.indexOf('~'), 10) <= number();
  }
}
