package dev.holdfast.engine.lock;

import dev.holdfast.LockView;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.engine.lease.LeaseServices;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.LocalQueue;
import dev.holdfast.engine.queue.LocalRevocation;
import dev.holdfast.engine.queue.LockMode;
import dev.holdfast.engine.queue.ThreadHold;
import dev.holdfast.engine.request.StoreQueries;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Token;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Revocations of one lock that may affect the revoking client itself. Blocks the caller. */
public final class Revocations {

  private final LeaseServices client;
  private final ResourceId resource;

  public Revocations(LeaseServices client, String lockName) {
    this.client = client;
    this.resource = new ResourceId(ResourceKind.LOCK, lockName);
  }

  /**
   * If the calling thread has revoked its own hold, records that it knows of the loss. The store's
   * notification may still be under way, and the thread must not reenter that hold meanwhile.
   */
  public void observeIfOwn(long token, RevokeMode mode, RevokeOutcome outcome) {
    LocalQueue queue = client.queue(resource);
    ThreadHold hold = queue == null ? null : queue.anyHold(Thread.currentThread(), LockMode.WRITE);
    if (hold == null || Token.sequence(hold.lease().token()) != Token.sequence(token)) {
      return;
    }
    EngineLease lease = hold.lease();
    if ((outcome == RevokeOutcome.RELEASED || outcome == RevokeOutcome.PENDING)
        && (mode != RevokeMode.LEASE || lease.token() == token)) {
      var _ = LocalRevocation.revoke(lease, mode == RevokeMode.FORCE);
    }
    if (lease.lossReason() != null) {
      new ThreadOwnership(client, resource, hold.mode()).observeLoss(hold);
    }
  }

  /** Revokes the current holders in one mode by force; false if there were none. */
  boolean revokeAll(LockMode mode, Supplier<Stream<LockView.Holder>> query) {
    boolean exclusive = mode == LockMode.WRITE;
    LocalQueue queue = client.queue(resource);
    List<EngineLease> local =
        (queue == null ? Stream.<EngineLease>empty() : queue.leases().stream())
            .filter(lease -> lease.exclusive() == exclusive && lease.held(client.nanos()))
            .toList();
    // Query before revoking anything, so that a waiter who then acquires is not revoked too.
    List<LockView.Holder> holders =
        exclusive && !local.isEmpty()
            ? List.of()
            : query.get().filter(it -> (it.units() == LockView.ALL_UNITS) == exclusive).toList();
    CompletableFuture<?>[] releases =
        local.stream()
            .map(lease -> LocalRevocation.revoke(lease, /* force= */ true))
            .toArray(CompletableFuture<?>[]::new);
    boolean revoked =
        StoreQueries.await(
            client,
            CompletableFuture.allOf(releases).thenApply(done -> releases.length > 0),
            Duration.ofNanos(client.retryPolicy().responseWindowNanos()));
    for (LockView.Holder holder : holders) {
      revoked |= revokeInStore(holder);
    }
    return revoked;
  }

  private boolean revokeInStore(LockView.Holder holder) {
    if (holder.fencingToken() <= 0) {
      throw new StoreRefusedException(
          "Lock '%s' cannot be unlocked by force: its holder, %s, has no fencing token. Use the library that acquired it."
              .formatted(resource.name(), holder.describe()),
          resource.name(),
          client.store(),
          null);
    }
    // Like unlock(), this is called in finally blocks, and must work after an interrupt.
    boolean interrupted = Thread.interrupted();
    boolean retried = false;
    try {
      while (true) {
        try {
          RevokeOutcome outcome =
              client
                  .asLockClient()
                  .revoke(resource.name(), holder.fencingToken(), RevokeMode.FORCE, Duration.ZERO);
          // The interrupted attempt may have succeeded.
          return retried || outcome == RevokeOutcome.RELEASED;
        } catch (InterruptedException interrupt) {
          interrupted = true;
          retried = true;
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
