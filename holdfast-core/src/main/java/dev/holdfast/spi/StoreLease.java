package dev.holdfast.spi;

import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Exposes the request behind a lease, for store-specific extensions. Every single-lock {@link
 * dev.holdfast.Lease} implements it. Thread-safe and non-blocking.
 */
public interface StoreLease {

  /**
   * Returns the store request behind this lease. Also stops the client from handing that request
   * off to another of its threads, so that no two exclusive leases expose the same request.
   * Concurrent read leases of one client may share a request.
   *
   * @return the request; empty if the lease was released or lost
   */
  Optional<OwnRequest> ownRequest();

  /**
   * Asks the store whether it still holds this lease, and then for its highest token. Takes no lock
   * in a database, and has the side effect of {@link #ownRequest}.
   *
   * @return the answer; empty if the lease has ended. Fails if the store cannot tell
   */
  CompletionStage<Optional<Confirmation>> confirm();

  /**
   * Starts to ask the store whether it still holds this lease. Does not block, so that many
   * questions can be in flight together. Unlike {@link #confirm}, it has no side effect.
   *
   * @return a task that awaits the answer, and asks again while the store is unavailable and the
   *     lease is valid. It throws {@link dev.holdfast.LockLostException} unless the lease is held
   */
  Runnable startVerification();

  /**
   * Returns the object that this lease shares with the others of its grant. A client can hand a
   * grant from one of its threads to the next, so that no other process holds the lock in between.
   *
   * @param initial becomes that object if there is none yet
   * @return the first object that any of these leases has passed
   */
  Object grantAttachment(Object initial);

  /**
   * Whether its holder has ended this lease, which was not lost before.
   *
   * @return false for a lease that is held, lost or only unconfirmed
   */
  boolean isReleased();

  /**
   * Applies {@link TokenClock#raiseTarget} to this lease's store.
   *
   * @param known the highest token that is known to have been issued
   * @return a token to raise the store above
   */
  long raiseTarget(long known);

  /**
   * Whether the lease excludes all others, unlike a read lease.
   *
   * @return false for a read lock
   */
  boolean isExclusive();

  /**
   * {@return the kind of the store, such as {@code redis} or {@code jdbc}; empty for a multi-lock}
   */
  String storeKind();

  /**
   * The store that has granted the lease.
   *
   * @return its {@link dev.holdfast.LockClient#store address}; empty if unknown
   */
  String storeAddress();

  /**
   * Where the lease's lock is stored.
   *
   * @return the store's {@link dev.holdfast.LockClient#location}; empty if unknown
   */
  String storeLocation();

  /**
   * Announces that this lease's release may have to wait for its own caller, such as for a commit.
   * Once the signal completes, {@code close} and {@code unlock} return, and the release continues
   * in the background.
   *
   * @param blocked completes if the store finds that the holder's transaction is still open
   */
  void releaseInBackgroundWhen(CompletionStage<?> blocked);

  /**
   * Declares that only the acquiring thread will close this lease. A cycle of waits through it can
   * then be reported as a deadlock, and that thread's {@code lock()} throws instead of waiting for
   * it forever. If that thread closes the client, the lease is released.
   */
  void markThreadOwned();

  /**
   * A store's confirmation of a lease.
   *
   * @param location the store's {@link dev.holdfast.LockClient#location}
   * @param highestToken the store's {@link dev.holdfast.LockClient#highestToken}
   */
  record Confirmation(String location, long highestToken) {}

  /**
   * The granted request behind a lease.
   *
   * @param session the session that owns it
   * @param resource the held resource
   * @param id the request
   * @param sequence the {@link Grant#sequence sequence number} of its grant
   */
  record OwnRequest(StoreSession session, ResourceId resource, RequestId id, long sequence) {

    /**
     * Asks the store whether this request still holds its lock.
     *
     * @return the answer. Fails if the store has only exclusive locks
     */
    public CompletionStage<Boolean> isGranted() {
      // Keeping all units changes nothing.
      return session.shrink(resource, id, Request.ALL).thenApply(ShrinkAnswer.SHRUNK::equals);
    }
  }
}
