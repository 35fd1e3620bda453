package dev.holdfast.zookeeper.queue;

import dev.holdfast.spi.ResourceId;
import dev.holdfast.zookeeper.client.Node;
import dev.holdfast.zookeeper.layout.EntryName;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Remembers how each lock's queue looked when this session last used it, so that {@link
 * EnqueueOperation} can choose the cheapest way to enqueue. Thread-safe; a missing or outdated
 * observation costs at most one more round trip.
 */
final class QueueHistory {
  private static final int QUEUES_MAX = 1024;

  /**
   * A node of this session that was its parent's only child.
   *
   * @param path the node's path
   * @param czxid the transaction that created it
   * @param followsOnlyChild whether the previous child was also an only child of this session,
   *     which suggests that no other client uses the lock
   */
  record OnlyChild(String path, long czxid, boolean followsOnlyChild) {
    /**
     * Whether the given node is the next child of the same parent, with no other child created in
     * between. Every create advances the parent's counter, so the counters must be consecutive. A
     * parent that was deleted and recreated could reach the same counter. However, that would take
     * two deletions plus one transaction per child, and the zxid difference shows that fewer
     * transactions have run.
     */
    boolean isFollowedBy(Node node) {
      long counter = EntryName.counterOf(path);
      long transactions = node.stat().getCzxid() - czxid;
      return counter >= 0
          && counter + 1 < Integer.MAX_VALUE
          && counter + 1 == EntryName.counterOf(node.path())
          && transactions > 0
          && transactions <= counter + 2;
    }
  }

  private record LastNode(OnlyChild node, boolean deleted) {}

  private final Set<ResourceId> contended = ConcurrentHashMap.newKeySet();
  private final Map<ResourceId, LastNode> uncontended = new ConcurrentHashMap<>();

  /** Whether the queue had other entries at the last enqueue. */
  boolean wasContended(ResourceId resource) {
    return contended.contains(resource);
  }

  void setContended(ResourceId resource, boolean isContended) {
    if (!isContended) {
      contended.remove(resource);
    } else if (contended.add(resource) && contended.size() > QUEUES_MAX) {
      contended.clear();
    }
  }

  void recordCreated(ResourceId lock, OnlyChild node) {
    if (uncontended.size() >= QUEUES_MAX) {
      uncontended.clear();
    }
    uncontended.put(lock, new LastNode(node, false));
  }

  /** Records a deletion that the server has acknowledged. */
  void recordDeleted(ResourceId lock, String path) {
    uncontended.computeIfPresent(
        lock,
        (same, last) -> last.node().path().equals(path) ? new LastNode(last.node(), true) : null);
  }

  /**
   * Forgets the last {@link OnlyChild} of a lock. Returns it if its node has been deleted, and null
   * otherwise.
   */
  @Nullable OnlyChild pollDeletedOnlyChild(ResourceId lock) {
    LastNode last = uncontended.remove(lock);
    return last != null && last.deleted() ? last.node() : null;
  }
}
