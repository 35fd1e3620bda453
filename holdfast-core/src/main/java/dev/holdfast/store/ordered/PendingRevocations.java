package dev.holdfast.store.ordered;

import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.Revocation;
import dev.holdfast.store.codec.RevocationValue;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * The revocations of a session's leases that the client has not acknowledged yet. They are
 * redelivered with each session renewal. Thread-safe.
 */
public final class PendingRevocations {
  private record Notice(Revocation revocation, long revision) {}

  private final Consumer<Revocation> listener;
  private final Map<RequestId, Notice> notices = new ConcurrentHashMap<>();

  PendingRevocations(Consumer<Revocation> listener) {
    this.listener = listener;
  }

  /** Records and delivers a stored {@link RevocationValue}. */
  public void onWritten(RequestId id, String value, long revision) {
    RevocationValue.parse(value)
        .map(parsed -> parsed.toRevocation(id))
        .ifPresent(revocation -> {
          notices.put(id, new Notice(revocation, revision));
          listener.accept(revocation);
        });
  }

  /**
   * Drops the pending revocation of a request, unless it was written after the given store
   * revision.
   */
  public void onDeleted(RequestId id, long revision) {
    notices.computeIfPresent(id, (key, notice) -> notice.revision() > revision ? notice : null);
  }

  /** Redelivers all pending revocations. */
  public void redeliver() {
    notices.values().forEach(notice -> listener.accept(notice.revocation()));
  }
}
