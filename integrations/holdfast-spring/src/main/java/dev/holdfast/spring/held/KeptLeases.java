package dev.holdfast.spring.held;

import dev.holdfast.spring.Locked.OnLost;
import dev.holdfast.spring.declaration.LockOptions;
import dev.holdfast.spring.held.HeldLocks.Grant;
import dev.holdfast.spring.held.HeldLocks.LockId;
import dev.holdfast.store.support.KeepableLease;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;

/**
 * Extends the lease times of locks that only a transaction keeps. A lease time limits the
 * application's own use of a lock, and not the wait for the commit that Holdfast adds to it. Runs
 * on the thread that holds the locks, and never calls the store.
 */
public final class KeptLeases {

  /** Longer than any healthy transaction, including a Batch chunk, but frees a hung one's locks. */
  static final Duration KEEP_MAX = Duration.ofMinutes(10);

  private KeptLeases() {}

  /** Called before a call or a hold enters its scope with these grants. */
  public static void beforeUse(LockedCall call, Map<LockId, Grant> grants) {
    LockOptions options = call.options();
    Duration time = options.lease().orElse(KEEP_MAX);
    grants.forEach((key, grant) -> {
      if (grant.lease() instanceof KeepableLease lease) {
        boolean reentered = call.reentered().containsKey(key.name());
        if (options.hardLimit()) {
          lease.limitKeeping(reentered ? time : Duration.ZERO);
        } else if (!reentered && options.onLost() == OnLost.LOG && !options.fenced()) {
          // Its transaction commits without the lock, so the code may rely on the expiry.
          lease.limitKeeping(Duration.ZERO);
        }
        // Without the transaction, this call would have got a new lease with its own time.
        if (reentered && isOnlyKept(key)) {
          lease.keepFor(time);
        }
      }
    });
  }

  /** Called after a call or a hold has let go of these locks, which others may still use. */
  public static void afterUse(Collection<LockId> keys) {
    for (LockId key : keys) {
      if (isOnlyKept(key)
          && Objects.requireNonNull(HeldLocks.find(key, /* exclusive= */ false)).lease()
              instanceof KeepableLease lease) {
        lease.keepFor(KEEP_MAX);
      }
    }
  }

  /** The commit's callbacks run before the release, but may wait for the lock's next holder. */
  static void afterCommit(KeptLocks transaction) {
    transaction
        .grants()
        .forEach((key, grant) -> {
          boolean isLastHolder = HeldLocks.holders(HeldLocks.Scope.class, key).size() == 1;
          if (isLastHolder && grant.lease() instanceof KeepableLease lease) {
            lease.keepFor(Duration.ZERO);
          }
        });
  }

  /** Only calls and holds run the application's code. Any other scope waits for a transaction. */
  private static boolean isOnlyKept(LockId key) {
    return HeldLocks.isKept(key)
        && !HeldLocks.isHeldByRunningCall(key)
        && HeldLocks.holders(ExplicitHolds.class, key).isEmpty();
  }
}
