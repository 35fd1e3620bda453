package dev.holdfast;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A time-limited right to use a locked resource.
 *
 * <p><b>Guarantee.</b> While {@link #isHeld()} is true, the store has not granted the lock to a
 * conflicting holder. This assumes that the clock rates of client and store differ by at most 1%,
 * the store's clock is not stepped forward, the store keeps its data, and the lease is not
 * {@linkplain RevokeMode#FORCE revoked by force}.
 *
 * <p><b>Limit.</b> A process can pause between the check and the work, for example during garbage
 * collection or a system suspend:
 *
 * <pre>
 *   A  acquire ── isHeld() is true ── [ paused ...................... ] ── write (too late)
 *   B                        lease of A has ended ── acquire ── write
 * </pre>
 *
 * <p>Only the resource can reject A's late write. Each lease therefore has a {@link
 * #fencingToken()} that is greater than those of all earlier conflicting leases. A guard at the
 * resource rejects any token below the highest one that it has accepted.
 *
 * <p><b>Lifetime.</b> The client renews a lease in the background until {@link #close()}, until the
 * session is lost, or until a {@linkplain LockClient#close closing client} gives up waiting for it.
 * A lease with a lease time ends after that time at the latest. Validity is computed from the
 * monotonic clock on every call, so the first {@link #isHeld()} after a pause is accurate without
 * network traffic.
 *
 * <p><b>Threads.</b> Any thread may use and close a lease. Actions before {@link #close()}
 * happen-before actions after a later acquisition of the same lock through the same client. Across
 * JVMs, only the store and the resource provide ordering.
 */
public interface Lease extends AutoCloseable {

  /**
   * The name of the lock.
   *
   * @return the name as given to {@link LockClient#lock}
   */
  String name();

  /**
   * The fencing token, to pass to the protected resource with every write.
   *
   * @return a positive number, greater than that of every earlier lease of the same lock, except
   *     concurrent readers. It can exceed 2^53, so encode it as a string in JSON
   * @throws UnsupportedOperationException if this is a multi-lock's lease, which has a token per
   *     member: see {@link #fencingToken(String)}
   */
  long fencingToken();

  /**
   * The fencing token of one member of a multi-lock, that is, of one of the locks that {@link
   * LockClient#multiLock(java.util.Collection)} combines.
   *
   * @param lockName the name of a lock that this lease holds
   * @return as for {@link #fencingToken()}
   * @throws IllegalArgumentException if the lease holds no lock of that name, or holds two such
   *     locks from different clients; in the latter case use {@link #members}
   */
  default long fencingToken(String lockName) {
    if (!name().equals(lockName)) {
      throw new IllegalArgumentException(
          "This is a lease of '" + name() + "', not of '" + lockName + "'");
    }
    return fencingToken();
  }

  /**
   * The member leases.
   *
   * @return this lease for a single lock; for a multi-lock, a view of each member's lease in
   *     acquisition order. The views cannot be closed individually
   */
  default List<Lease> members() {
    return List.of(this);
  }

  /**
   * Whether the lease is known to be valid at this moment. Never blocks or contacts the store.
   *
   * @return true while it is held; false once it was closed or lost, and after a detected system
   *     suspend until the store has confirmed the session
   */
  boolean isHeld();

  /**
   * How long the lease is valid without further renewal. Never blocks.
   *
   * @return the remaining validity; {@link Duration#ZERO} when it is not held
   */
  Duration remaining();

  /**
   * Checks that enough validity remains for a piece of work.
   *
   * @param atLeast the time needed; not negative
   * @throws LockLostException if the lease is not held, or {@link #remaining()} is shorter
   * @throws IllegalArgumentException if {@code atLeast} is negative
   */
  void requireRemaining(Duration atLeast);

  /**
   * Registers an action to run if the lease is lost. It runs once on the client's callback
   * executor: immediately if the lease is already lost, and never after a release. Its exceptions
   * are logged.
   *
   * <p>After a {@link LockClient#revoke} without force, the lock is handed off when all previously
   * registered actions have returned, or after half of the session TTL. They can therefore stop
   * work that must not overlap with the next holder.
   *
   * @param listener what to do
   */
  void onLost(Runnable listener);

  /**
   * Why the lease was lost.
   *
   * @return the reason; empty while it is held and after a release
   */
  Optional<LossReason> lossReason();

  /**
   * Schedules the release of this lease, without blocking. Until then it is held and renewed as
   * usual. Use this to keep a lease after the work, or to end it if the work hangs. A later call
   * replaces the delay, and {@link #close()} releases immediately.
   *
   * <p>After the delay, {@link #isHeld()} is false and the lease counts as released, not lost. The
   * timer runs in the client, so the lease also ends within the session TTL after the client has
   * closed or the process has died.
   *
   * @param time the delay from now, not negative
   * @return false if the lease had already ended; then nothing is changed
   * @throws IllegalArgumentException if the time is negative
   * @throws UnsupportedOperationException if this lease comes from {@link
   *     DistributedLock#currentLease()}, which only {@link DistributedLock#unlock()} releases, or
   *     is one of the {@link #members()} of a multi-lock's lease
   */
  boolean closeAfter(Duration time);

  /**
   * Sets or replaces the lease's {@linkplain DistributedLock#atLeast minimum hold time}, and waits
   * for the store to confirm it. For example, set it to zero after a job fails, so that another
   * process can retry as soon as the lease is released.
   *
   * @param minimum counted from now; zero removes it
   * @return false if the lease has ended
   * @throws IllegalArgumentException if it is negative or longer than the lease time
   * @throws HoldfastException if the store failed; either the old or the new minimum may then apply
   * @throws UnsupportedOperationException unless the lease was returned by an {@code acquire}
   *     method of a single lock
   */
  boolean holdAtLeast(Duration minimum);

  /**
   * Releases the lease. Returns once the store has confirmed the release, or immediately if the
   * lock is handed off locally or {@linkplain DistributedLock#cached cached}. With {@linkplain
   * LockClientBuilder#asyncRelease asynchronous release}, it returns once the release has started,
   * and a later failure goes to the client's listeners.
   *
   * <p>Waits uninterruptibly for at most 3 seconds. The interrupt status is preserved. A lease time
   * that ends during this wait is not a loss. Once the lease is closed, later calls return
   * immediately and never throw.
   *
   * @throws LockLostException if the lease was already lost
   * @throws ReleaseUnknownException if the store has not confirmed in time; the client retries in
   *     the background
   * @throws UnsupportedOperationException if this lease comes from {@link
   *     DistributedLock#currentLease()}, which only {@link DistributedLock#unlock()} releases, or
   *     is one of the {@link #members()} of a multi-lock's lease; nothing is released
   */
  @Override
  void close();

  /**
   * Like {@link #close()}, but never blocks. The lease is no longer held when this returns, except
   * in the cases where {@code close()} throws {@link UnsupportedOperationException}. Those are also
   * logged as a warning.
   *
   * <p>The future completes on the callback executor, unless it is complete on return. Cancelling
   * it does not cancel the release.
   *
   * @return completes when a synchronous {@code close()} would return, or fails with what it would
   *     throw. It awaits the store even with {@linkplain LockClientBuilder#asyncRelease
   *     asynchronous release}
   */
  CompletableFuture<Void> closeAsync();
}
