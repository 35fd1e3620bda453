package dev.holdfast.store.ordered;

import dev.holdfast.spi.RequestId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A local cache of the store's queue entries for one session's requests, with whether each was
 * granted. A granted entry stays granted, even if a delayed read still shows it as waiting.
 * Thread-safe.
 */
final class RequestTable {
  private record Row(QueueEntry entry, boolean granted) {}

  private final Map<RequestId, Row> rows = new ConcurrentHashMap<>();

  Optional<QueueEntry> entry(RequestId id) {
    return Optional.ofNullable(rows.get(id)).map(Row::entry);
  }

  Optional<QueueEntry> held(RequestId id) {
    return Optional.ofNullable(rows.get(id)).filter(Row::granted).map(Row::entry);
  }

  Set<RequestId> ids() {
    return rows.keySet();
  }

  void putHolder(QueueEntry entry) {
    rows.put(entry.id(), new Row(entry, true));
  }

  /** Marks a waiter as granted; false if it was removed first. */
  boolean markGranted(QueueEntry entry) {
    Row row =
        rows.computeIfPresent(
            entry.id(),
            (id, existing) -> existing.entry().isSame(entry) ? new Row(entry, true) : existing);
    return row != null && row.entry().isSame(entry);
  }

  /** Keeps or removes a waiting request; false if it was granted first. */
  boolean updateUnlessGranted(QueueEntry entry, boolean keepsWaiting) {
    Row next = keepsWaiting ? new Row(entry, false) : null;
    Row row =
        rows.compute(
            entry.id(),
            (id, existing) ->
                existing != null && existing.granted() && existing.entry().isSame(entry)
                    ? existing
                    : next);
    return row == null || !row.granted();
  }

  void remove(RequestId id) {
    rows.remove(id);
  }
}
