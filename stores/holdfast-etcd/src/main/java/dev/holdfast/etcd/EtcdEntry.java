package dev.holdfast.etcd;

import dev.holdfast.Lease;
import dev.holdfast.etcd.session.EntrySession;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.spi.StoreLease.OwnRequest;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/**
 * The key in etcd by which a lease is held, for transactions that write to the same etcd only while
 * it is: they compare the key's create revision.
 *
 * <pre>{@code
 * If(createRevision(key) == revision) Then(put(…))
 * }</pre>
 *
 * <p>etcd decides that in one step with the write. So the write of a holder that was paused past
 * its lease is refused, whatever the clocks say, and no highest token has to be remembered
 * anywhere.
 *
 * @param key the key, UTF-8
 * @param createRevision the revision at which it was created; no other lease whose entry was asked
 *     for has the same
 */
public record EtcdEntry(String key, long createRevision) {

  /**
   * The entry of a lease. From then on the lease is not handed on to other threads of this JVM:
   * they would have the same entry. It costs no call to etcd.
   *
   * @param lease a lease of one lock in etcd, in any layout; one of the members of several
   * @return its entry
   * @throws dev.holdfast.LockLostException if the lease was given back or lost
   * @throws IllegalArgumentException if it is none of a lock in etcd
   */
  public static EtcdEntry of(Lease lease) {
    Objects.requireNonNull(lease, "lease");
    if (!(lease instanceof StoreLease storeLease)) {
      throw new IllegalArgumentException(
          lease + " is not one of a single lock: ask for the entry of each of its members()");
    }
    Optional<OwnRequest> ownRequest = storeLease.ownRequest();
    if (ownRequest.isEmpty()) {
      // Says what has become of it.
      lease.requireRemaining(Duration.ZERO);
    }
    OwnRequest request = ownRequest.orElseThrow();
    if (!(request.session() instanceof EntrySession session)) {
      throw new IllegalArgumentException(lease + " is not one of a lock in etcd");
    }
    return new EtcdEntry(session.keyOf(request.resource(), request.id()), request.sequence());
  }
}
