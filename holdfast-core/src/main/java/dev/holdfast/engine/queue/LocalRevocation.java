package dev.holdfast.engine.queue;

import dev.holdfast.LockView.Party;
import dev.holdfast.spi.Revocation;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** Revokes one of this client's own leases without waiting for a notification from the store. */
public final class LocalRevocation {

  private LocalRevocation() {}

  /** The lease has ended on return. Completes with its release. Acquires the queue's mutex. */
  public static CompletableFuture<ReleaseOutcome> revoke(EngineLease lease, boolean force) {
    StoreRequest request = lease.request();
    Party revoker = new Party("this client", "", 0, Thread.currentThread().getName(), "");
    Revocation revocation =
        new Revocation(request.id(), request.resource(), OptionalLong.empty(), force, revoker);
    return lease
        .queue()
        .transitionAndGet(effects -> {
          if (!lease.isOpen()) {
            return CompletableFuture.completedFuture(ReleaseOutcome.RELEASED);
          }
          request.releaseState().revocations().revoke(revocation, () -> {}, effects);
          return request.released();
        });
  }
}
