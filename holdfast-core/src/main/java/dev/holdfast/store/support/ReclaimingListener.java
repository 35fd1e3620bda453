package dev.holdfast.store.support;

import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener;
import org.jspecify.annotations.Nullable;

/**
 * What a store needs from the engine to write leases again after a crash. A listener that wraps the
 * engine's does not implement it, because it may translate sequences; nothing is reclaimed then.
 * Called on store threads; does not block.
 */
public interface ReclaimingListener {

  /**
   * A grant that the client holds.
   *
   * @param request the original request, with what is left of its lease time
   * @param sequence the number that the store gave the grant
   * @param units the units held now
   */
  record HeldGrant(Request request, long sequence, int units) {}

  /** Returns the listener, or a substitute without grants. */
  static ReclaimingListener of(@Nullable SessionListener listener) {
    return listener instanceof ReclaimingListener reclaiming ? reclaiming : id -> null;
  }

  /** Returns a request's grant, or null unless it is certainly still valid. */
  @Nullable HeldGrant heldGrant(RequestId id);

  /** The store has a lost grant again. Follows {@link SessionListener#onAttached}. */
  default void onReclaimed(RequestId id) {}
}
