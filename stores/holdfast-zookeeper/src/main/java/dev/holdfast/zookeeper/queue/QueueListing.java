package dev.holdfast.zookeeper.queue;

import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Token;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.codec.PermitsValue;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import dev.holdfast.zookeeper.client.Node;
import dev.holdfast.zookeeper.layout.EntryName;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The children of a resource at one moment.
 *
 * @param resource the lock or semaphore
 * @param parent its path
 * @param names its queue nodes, ordered by counter
 * @param permits the node with a semaphore's capacity
 * @param markers the paths of the uniquely named nodes that distinguish a semaphore from a deleted
 *     one of the same name
 */
record QueueListing(
    ResourceId resource,
    String parent,
    List<EntryName> names,
    Optional<Node> permits,
    List<String> markers) {
  static final String INSTANCE_MARKER_PREFIX = "instance~";

  /**
   * A placeholder for {@link PermitsValue#uncertainUpTo}, the sequence number up to which entries
   * were not checked against a reduced permit count. The correct value is the zxid of the write to
   * the permits node, which the writer cannot know in advance, so readers substitute it.
   */
  static final long WRITE_ZXID_PLACEHOLDER = Token.SEQUENCE_MAX;

  static QueueListing of(
      ResourceId resource, String parent, List<String> children, Optional<Node> permits) {
    List<EntryName> names = new ArrayList<>(children.size());
    List<String> markers = new ArrayList<>();
    for (String child : children) {
      if (permits.isPresent() && child.startsWith(INSTANCE_MARKER_PREFIX)) {
        markers.add(parent + "/" + child);
      } else {
        EntryName.parse(child).ifPresent(names::add);
      }
    }
    names.sort(Comparator.comparingInt(EntryName::counter));
    return new QueueListing(resource, parent, names, permits, markers);
  }

  String path(EntryName name) {
    return parent + "/" + name.name();
  }

  QueueListing retain(Predicate<String> paths) {
    return new QueueListing(
        resource,
        parent,
        names.stream().filter(name -> paths.test(path(name))).toList(),
        permits,
        markers);
  }

  boolean overflowed() {
    return !names.isEmpty()
        && (names.get(0).overflowed() || names.get(names.size() - 1).overflowed());
  }

  /** Whether a minimum hold has outlived its holder, and so takes its place in the queue. */
  boolean isOrphanedMinimumHold(EntryName name) {
    return name.isMinimumHold()
        && names.stream()
            .noneMatch(other ->
                !other.isMinimumHold()
                    && other.counter() == name.counter()
                    && other.id().equals(name.id()));
  }

  /**
   * Builds the queue from the names and the loaded nodes. After a counter overflow, the order is
   * known only for loaded nodes, so the others are omitted; the caller must have loaded all but the
   * newest nodes.
   */
  QueueSnapshot snapshot(Map<String, Node> loaded) {
    List<QueueEntry> entries = new ArrayList<>(names.size());
    for (EntryName name : names) {
      if (!name.isMinimumHold() || isOrphanedMinimumHold(name)) {
        String path = path(name);
        entries.add(entry(name, path, loaded.get(path)));
      }
    }
    boolean partial = false;
    if (overflowed()) {
      partial = entries.removeIf(entry -> !entry.isLoaded());
      entries.sort(Comparator.comparingLong(QueueEntry::sequence));
    }
    QueueSnapshot queue = QueueSnapshot.of(resource, permits.map(QueueListing::permitsOf), entries);
    return new QueueSnapshot(
        queue.capacity(),
        queue.permits(),
        queue.holders(),
        queue.waiters(),
        queue.free(),
        partial,
        0);
  }

  static PermitsValue permitsOf(Node node) {
    PermitsValue value = PermitsValue.parse(node.text());
    return value.uncertainUpTo() == WRITE_ZXID_PLACEHOLDER
        ? value.withUncertainUpTo(node.stat().getMzxid())
        : value;
  }

  static QueueEntry entry(EntryName name, String path, @Nullable Node node) {
    if (node == null) {
      return QueueEntry.unloaded(name.id(), path, name.session(), name.units());
    }
    EntryValue value = EntryValue.parse(node.text());
    long czxid = node.stat().getCzxid();
    if (name.isMinimumHold()) {
      // A minimum hold has no session. Its czxid stands in as a unique session ID, because
      // Inspector keys the remaining times by session.
      return new QueueEntry(
          new RequestId("hold:" + name.id()),
          path,
          czxid,
          value.minimumHold().map(EntryValue.StoredMinimumHold::sequence).orElse(czxid),
          node.version(),
          value);
    }
    // Servers with an ID above 127 issue negative session IDs, which EntryValue parses as 0 (no
    // owner). The owner therefore comes from the node's metadata.
    long owner = node.stat().getEphemeralOwner();
    Optional<EntryValue.StoredMinimumHold> minimum =
        value
            .minimumHold()
            .map(hold ->
                new EntryValue.StoredMinimumHold(hold.sequence(), owner, hold.endsMillis()));
    return new QueueEntry(
        name.id(), path, owner, czxid, node.version(), value.withMinimumHold(minimum));
  }
}
