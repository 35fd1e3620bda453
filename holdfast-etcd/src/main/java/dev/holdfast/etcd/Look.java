package dev.holdfast.etcd;

import dev.holdfast.etcd.layout.Line;
import dev.holdfast.etcd.wire.Found;
import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.KeyValue;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnAnswer;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** How to read the line of a resource, and for a semaphore how many permits it has. */
final class Look {

  /** Longer lines are read as a whole by the watch of the resource only. */
  static final int SEEN_AT_ONCE = 32;

  final ResourceId resource;
  final KeyRange range;
  private final Parts parts;

  Look(Parts parts, ResourceId resource) {
    this.parts = parts;
    this.resource = resource;
    this.range = parts.keys.requests(resource);
  }

  boolean isSemaphore() {
    return resource.kind() == ResourceKind.SEMAPHORE;
  }

  /** Where the number of permits is kept. */
  String permitsKey() {
    return range.first();
  }

  /**
   * The steps that read the line unless it is long, behind some others. They are in no order: to
   * put them in line, the server would have to read all.
   */
  List<Op> atMostSome(Op... before) {
    return with(Op.inOrder(range, SEEN_AT_ONCE), before);
  }

  /** The steps that read the whole line, behind some others. */
  List<Op> whole(Op... before) {
    return with(Op.inOrder(range, 0), before);
  }

  private List<Op> with(Op line, Op... before) {
    List<Op> steps = new ArrayList<>(List.of(before));
    steps.add(line);
    return withPermits(steps);
  }

  /** The steps that read nothing of a line that is known to be long, behind some others. */
  List<Op> nothing(Op... before) {
    return withPermits(new ArrayList<>(List.of(before)));
  }

  private List<Op> withPermits(List<Op> steps) {
    if (isSemaphore()) {
      steps.add(Op.get(permitsKey()));
    }
    return steps;
  }

  /** The line of which nothing was read by these steps, which begin at a place. */
  Line unread(List<Found> steps, int at) {
    return Line.cut(resource, range, isSemaphore() ? steps.get(at).keys() : List.of());
  }

  /** Reads the whole line for a session; fails if that has ended. */
  CompletableFuture<Line> read(EtcdSession session, long deadlineNanos) {
    return readWithSession(session, deadlineNanos).thenApply(answer -> line(answer.steps(), 1));
  }

  /** Reads the session's key, followed by the whole line; fails if the session has ended. */
  CompletableFuture<TxnAnswer> readWithSession(EtcdSession session, long deadlineNanos) {
    String record = parts.keys.session(session.lease());
    return parts
        .calls()
        .repeat(Rpcs.read(whole(Op.look(record))), deadlineNanos)
        .thenApply(
            answer -> {
              if (answer.steps().get(0).keys().isEmpty()) {
                throw new SessionGoneException();
              }
              return answer;
            });
  }

  /** The line that these steps have found, which begin at a place. */
  Line line(List<Found> steps, int at) {
    List<KeyValue> found = new ArrayList<>(requests(steps.get(at).keys()));
    if (isSemaphore()) {
      found.addAll(steps.get(at + 1).keys());
    }
    return steps.get(at).isAll()
        ? Line.of(resource, range, found)
        : Line.cut(resource, range, found);
  }

  /** Those of the keys that are requests; in the shared layout others may stand among them. */
  List<KeyValue> requests(List<KeyValue> stored) {
    return stored.stream().filter(this::isRequest).toList();
  }

  boolean isRequest(KeyValue stored) {
    return parts.keys.isRequest(range, stored);
  }
}
