package dev.holdfast.zookeeper.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.LockView;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.ordered.LockViews;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueuePrefix;
import dev.holdfast.store.ordered.QueueSnapshot;
import dev.holdfast.zookeeper.client.Node;
import dev.holdfast.zookeeper.client.SessionCalls;
import dev.holdfast.zookeeper.latch.LatchRound;
import dev.holdfast.zookeeper.layout.SessionData;
import dev.holdfast.zookeeper.queue.MinimumHolds;
import dev.holdfast.zookeeper.queue.QueueHeadReader;
import dev.holdfast.zookeeper.queue.QueueReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Reads the holders, waiters or count of one resource. */
public final class Inspector {
  private final SessionCalls calls;

  /** Creates an inspector that reads through the given session. */
  public Inspector(SessionCalls calls) {
    this.calls = calls;
  }

  /** Reads the holders and waiters, or the count of a latch. */
  public CompletableFuture<LockView> inspect(ResourceId resource) {
    long deadlineNanos = calls.deadline();
    if (calls.paths().curatorLayout() && resource.kind() != ResourceKind.LOCK) {
      return completedFuture(emptyView(resource, 0));
    }
    if (resource.kind() == ResourceKind.LATCH) {
      return LatchRound.read(calls, resource, deadlineNanos)
          .thenApply(round -> emptyView(resource, LatchRound.stateOf(round).count()));
    }
    return new QueueReader(calls, resource, deadlineNanos)
        .readAll()
        .thenCompose(queue -> readSessionsAndBuildView(resource, queue, deadlineNanos));
  }

  /**
   * Reads the first holders and waiters of a lock or semaphore, and counts the remaining entries.
   */
  public CompletableFuture<QueueHead> inspectHead(ResourceId resource) {
    if (calls.paths().curatorLayout() && resource.kind() != ResourceKind.LOCK) {
      return completedFuture(QueueHead.of(emptyView(resource, 0)));
    }
    long deadlineNanos = calls.deadline();
    return new QueueHeadReader(calls, resource, deadlineNanos)
        .read(QueuePrefix.HEAD_ENTRIES_MAX)
        .thenCompose(prefix ->
            readSessionsAndBuildView(resource, prefix.withTruncatedHolders(), deadlineNanos)
                .thenApply(prefix::toQueueHead));
  }

  /** Reads a semaphore's permits, computing the available number from its holders. */
  public CompletableFuture<Optional<Permits>> permits(ResourceId semaphore) {
    return new QueueHeadReader(calls, semaphore, calls.deadline())
        .read(Integer.MAX_VALUE)
        .thenApply(prefix -> LockViews.permits(prefix.queue()));
  }

  private CompletableFuture<LockView> readSessionsAndBuildView(
      ResourceId resource, QueueSnapshot queue, long deadlineNanos) {
    List<String> paths =
        queue.holders().stream()
            .map(holder -> calls.paths().session(holder.session()))
            .distinct()
            .toList();
    return calls
        .getAll(paths, deadlineNanos)
        .thenApply(sessions -> buildView(resource, queue, sessions));
  }

  private static LockView emptyView(ResourceId resource, long capacity) {
    return new LockView(resource.name(), resource.kind().shown(), capacity, List.of(), List.of());
  }

  /**
   * Builds the inspection result, with each holder's remaining lease time. ZooKeeper does not
   * reveal when a session expires, so the full session timeout is shown as the remaining time. For
   * another program's session, this client's timeout is shown. For a minimum hold that has outlived
   * its holder (owner 0), the time until the hold ends is shown.
   */
  private LockView buildView(ResourceId resource, QueueSnapshot queue, Map<String, Node> sessions) {
    long now = calls.clock().millis();
    Map<Long, Duration> remaining = new HashMap<>();
    for (QueueEntry holder : queue.holders()) {
      Node session = sessions.get(calls.paths().session(holder.session()));
      if (holder.owner() != 0 || holder.value().minimumHold().isEmpty()) {
        remaining.put(
            holder.session(),
            session == null
                ? calls.handle().sessionTimeout()
                : SessionData.parse(session.text()).timeout());
      } else if (MinimumHolds.endMillis(holder.value()) > now) {
        remaining.put(
            holder.session(), Duration.ofMillis(MinimumHolds.endMillis(holder.value()) - now));
      }
    }
    return LockViews.of(resource, queue, id -> Optional.ofNullable(remaining.get(id)), now);
  }
}
