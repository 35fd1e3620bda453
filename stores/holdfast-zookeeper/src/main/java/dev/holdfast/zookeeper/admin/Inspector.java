package dev.holdfast.zookeeper.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.LockView;
import dev.holdfast.QueueHead;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.ordered.LockViews;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueFront;
import dev.holdfast.store.ordered.QueueSnapshot;
import dev.holdfast.zookeeper.client.Calls;
import dev.holdfast.zookeeper.client.Node;
import dev.holdfast.zookeeper.latch.LatchRound;
import dev.holdfast.zookeeper.layout.SessionText;
import dev.holdfast.zookeeper.queue.FrontReader;
import dev.holdfast.zookeeper.queue.MinimumHolds;
import dev.holdfast.zookeeper.queue.QueueReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Reads the view of one resource. */
public final class Inspector {
  private final Calls calls;

  /** Reads through the given session. */
  public Inspector(Calls calls) {
    this.calls = calls;
  }

  /** The holders and waiters, or the count of a latch. */
  public CompletableFuture<LockView> inspect(ResourceId resource) {
    long deadlineNanos = calls.deadline();
    if (calls.paths().curator() && resource.kind() != ResourceKind.LOCK) {
      return completedFuture(withoutQueue(resource, 0));
    }
    if (resource.kind() == ResourceKind.LATCH) {
      return LatchRound.read(calls, resource, deadlineNanos)
          .thenApply(round -> withoutQueue(resource, LatchRound.stateOf(round).count()));
    }
    return new QueueReader(calls, resource, deadlineNanos)
        .readAll()
        .thenCompose(queue -> readSessions(resource, queue, deadlineNanos));
  }

  /** The first holders and waiters of a lock or semaphore, and the number of the others. */
  public CompletableFuture<QueueHead> head(ResourceId resource) {
    if (calls.paths().curator() && resource.kind() != ResourceKind.LOCK) {
      return completedFuture(QueueHead.of(withoutQueue(resource, 0)));
    }
    long deadlineNanos = calls.deadline();
    return new FrontReader(calls, resource, deadlineNanos)
        .read(QueueFront.HEAD_ENTRIES_MAX)
        .thenCompose(
            front -> readSessions(resource, front.listed(), deadlineNanos).thenApply(front::head));
  }

  /** A semaphore's permits, from its holders. */
  public CompletableFuture<Optional<Permits>> permits(ResourceId semaphore) {
    return new FrontReader(calls, semaphore, calls.deadline())
        .read(Integer.MAX_VALUE)
        .thenApply(front -> LockViews.permits(front.queue()));
  }

  private CompletableFuture<LockView> readSessions(
      ResourceId resource, QueueSnapshot queue, long deadlineNanos) {
    List<String> paths =
        queue.holders().stream()
            .map(holder -> calls.paths().session(holder.session()))
            .distinct()
            .toList();
    return calls
        .getAll(paths, deadlineNanos)
        .thenApply(sessions -> view(resource, queue, sessions));
  }

  private static LockView withoutQueue(ResourceId resource, long capacity) {
    return new LockView(resource.name(), resource.kind().shown(), capacity, List.of(), List.of());
  }

  /**
   * ZooKeeper does not reveal when a session expires, so its whole timeout is shown; for a foreign
   * session, ours.
   */
  private LockView view(ResourceId resource, QueueSnapshot queue, Map<String, Node> sessions) {
    long now = calls.clock().millis();
    Map<Long, Duration> remaining = new HashMap<>();
    for (QueueEntry holder : queue.holders()) {
      Node session = sessions.get(calls.paths().session(holder.session()));
      if (holder.owner() != 0 || holder.text().minimum().isEmpty()) {
        remaining.put(
            holder.session(),
            session == null
                ? calls.handle().sessionTimeout()
                : SessionText.parse(session.text()).timeout());
      } else if (MinimumHolds.end(holder.text()) > now) {
        remaining.put(holder.session(), Duration.ofMillis(MinimumHolds.end(holder.text()) - now));
      }
    }
    return LockViews.of(resource, queue, id -> Optional.ofNullable(remaining.get(id)), now);
  }
}
