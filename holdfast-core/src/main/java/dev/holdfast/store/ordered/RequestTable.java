package dev.holdfast.store.ordered;

import dev.holdfast.spi.RequestId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Caches the queue entries of one session's requests, and records which of them were granted. A
 * granted entry stays granted, even if a delayed read still shows it as waiting. Thread-safe.
 */
final class RequestTable {
  private record TrackedRequest(QueueEntry entry, boolean granted, QueueEntry latest) {
    TrackedRequest(QueueEntry entry, boolean granted) {
      this(entry, granted, entry);
    }
  }

  private final Map<RequestId, TrackedRequest> requests = new ConcurrentHashMap<>();

  Optional<QueueEntry> entry(RequestId id) {
    return Optional.ofNullable(requests.get(id)).map(TrackedRequest::entry);
  }

  Optional<QueueEntry> grantedEntry(RequestId id) {
    return Optional.ofNullable(requests.get(id))
        .filter(TrackedRequest::granted)
        .map(TrackedRequest::entry);
  }

  /** A holder's entry as last updated. It may be outdated, so only a conditional write uses it. */
  Optional<QueueEntry> latestGrantedEntry(RequestId id) {
    return Optional.ofNullable(requests.get(id))
        .filter(TrackedRequest::granted)
        .map(TrackedRequest::latest);
  }

  void onUpdated(QueueEntry written) {
    requests.computeIfPresent(
        written.id(),
        (_, existing) ->
            existing.entry().isSame(written)
                ? new TrackedRequest(existing.entry(), existing.granted(), written)
                : existing);
  }

  Set<RequestId> ids() {
    return requests.keySet();
  }

  void putHolder(QueueEntry entry) {
    requests.put(entry.id(), new TrackedRequest(entry, true));
  }

  /** Marks a waiter as granted; false if it was removed first. */
  boolean markGranted(QueueEntry entry) {
    TrackedRequest tracked =
        requests.computeIfPresent(
            entry.id(),
            (id, existing) ->
                existing.entry().isSame(entry) ? new TrackedRequest(entry, true) : existing);
    return tracked != null && tracked.entry().isSame(entry);
  }

  /**
   * Stores the entry as waiting if {@code keepsWaiting}, and otherwise removes it. If the entry was
   * already granted, changes nothing and returns false.
   */
  boolean updateUnlessGranted(QueueEntry entry, boolean keepsWaiting) {
    TrackedRequest next = keepsWaiting ? new TrackedRequest(entry, false) : null;
    TrackedRequest tracked =
        requests.compute(
            entry.id(),
            (id, existing) ->
                existing != null && existing.granted() && existing.entry().isSame(entry)
                    ? existing
                    : next);
    return tracked == null || !tracked.granted();
  }

  void remove(RequestId id) {
    requests.remove(id);
  }
}
