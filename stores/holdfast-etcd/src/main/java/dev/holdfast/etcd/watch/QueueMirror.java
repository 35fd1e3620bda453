package dev.holdfast.etcd.watch;

import dev.holdfast.etcd.layout.QueueLayout;
import dev.holdfast.etcd.wire.KeyValue;
import dev.holdfast.etcd.wire.WatchMessage.Event;
import dev.holdfast.store.codec.PermitsValue;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A local copy of the queue of one lock or semaphore, updated from watch events. Each entry is the
 * etcd key of a holder or waiter; its {@code sequence} is the key's create revision. Confined to
 * the watch's serial executor.
 */
final class QueueMirror {

  private final QueueLayout layout;
  private final Map<String, QueueEntry> entries = new HashMap<>();

  /** The entries in queue order. */
  private final TreeMap<Long, QueueEntry> entriesByCreateRevision = new TreeMap<>();

  private Optional<PermitsValue> permits = Optional.empty();
  private long revision;

  /** Events up to this revision are already included in the loaded state. */
  private long loadedRevision;

  QueueMirror(QueueLayout layout) {
    this.layout = layout;
  }

  /** Replaces the content with the result of a read. */
  void load(long readRevision, List<KeyValue> stored) {
    entries.clear();
    entriesByCreateRevision.clear();
    permits = Optional.empty();
    stored.forEach(this::write);
    revision = readRevision;
    loadedRevision = readRevision;
  }

  /** Applies an event, and returns the entry that it deleted, if any. */
  Optional<QueueEntry> apply(Event event) {
    if (event.key().modRevision() <= loadedRevision) {
      return Optional.empty();
    }
    revision = Math.max(revision, event.key().modRevision());
    if (event.deleted()) {
      return delete(event.key().key());
    }
    write(event.key());
    return Optional.empty();
  }

  private void write(KeyValue stored) {
    if (layout.isPermitsKey(stored.key())) {
      permits = Optional.of(PermitsValue.parse(stored.value()));
      return;
    }
    if (!layout.isEntry(stored)) {
      return;
    }
    delete(stored.key());
    QueueEntry entry = layout.entry(stored);
    entries.put(entry.key(), entry);
    entriesByCreateRevision.put(entry.sequence(), entry);
  }

  private Optional<QueueEntry> delete(String key) {
    if (layout.isPermitsKey(key)) {
      permits = Optional.empty();
      return Optional.empty();
    }
    QueueEntry deleted = entries.remove(key);
    if (deleted != null) {
      entriesByCreateRevision.remove(deleted.sequence());
    }
    return Optional.ofNullable(deleted);
  }

  /**
   * Whether an entry is known to be deleted: the mirror has caught up with its creation, but does
   * not contain it.
   */
  boolean wasDeleted(String key, long createRevision) {
    return revision >= createRevision && !contains(key, createRevision);
  }

  int size() {
    return entries.size();
  }

  /** The revision of the last change that is known. */
  long revision() {
    return revision;
  }

  /** Whether the key still belongs to the entry created at this revision. */
  boolean contains(String key, long createRevision) {
    QueueEntry entry = entries.get(key);
    return entry != null && entry.sequence() == createRevision;
  }

  /** The holders and the first waiters. */
  QueueSnapshot head() {
    return QueueSnapshot.prefix(layout.resource(), permits, entriesByCreateRevision.values())
        .withRevision(revision);
  }
}
