package dev.holdfast.engine.queue;

import dev.holdfast.LossReason;
import dev.holdfast.engine.request.Effects;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.Scheduler.Timer;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * What follows when an operator has taken a lease away: it is lost at once, and the store learns of
 * it, and passes the lock on, when the actions that the application registered for the loss have
 * run. So they can end the work under the lease while nobody else has the lock.
 *
 * <p>Not for ever: after half of the session's time to live the lock passes on all the same. A
 * holder that gives the lease back by itself before that waits for nothing.
 */
final class RevocationHandler {

  private static final Logger LOGGER = System.getLogger(RevocationHandler.class.getName());

  private static final int SESSION_PART = 2;

  private final LocalQueue queue;
  private final StoreRequest request;
  // Guarded by the queue's mutex. Null until a lease of the request has been revoked.
  private @Nullable EngineLease revoked;

  RevocationHandler(LocalQueue queue, StoreRequest request) {
    this.queue = queue;
    this.request = request;
  }

  /** Called under the mutex, possibly several times for one revocation. */
  void revoke(Revocation revocation, Runnable acknowledge, Effects effects) {
    EngineLease lease = request.core().leaseOf(request);
    if (lease != null && !revocation.means(lease.token())) {
      // That lease has already ended with a local handoff.
      effects.add(acknowledge);
      return;
    }
    if (lease != null) {
      lose(lease, revocation, effects);
    } else if (revoked == null || revocation.force()) {
      if (revoked != null) {
        revoked.forced();
      }
      request.withdraw(effects);
      request.core().onLost(request, LossReason.REVOKED, effects);
    }
    CompletionStage<?> released = request.released();
    effects.add(() -> released.thenRun(acknowledge));
  }

  private void lose(EngineLease lease, Revocation revocation, Effects effects) {
    revoked = lease;
    request.releasing().discardMinimum();
    effects.add(() -> log(lease, revocation));
    if (revocation.force()) {
      request.withdraw(effects);
      request.core().onLost(request, LossReason.REVOKED_BY_FORCE, effects);
    } else {
      request.core().onLost(request, LossReason.REVOKED, effects);
      effects.add(() -> releaseAfterCallbacks(lease));
    }
  }

  private void log(EngineLease lease, Revocation revocation) {
    LOGGER.log(
        Level.WARNING,
        "{0}'': {1} has taken the lease with token {2} away{3}; it is lost",
        Failures.title(queue.resource()),
        revocation.by(),
        Long.toString(lease.token()),
        revocation.force() ? " by force" : "");
  }

  private void releaseAfterCallbacks(EngineLease lease) {
    Runnable withdrawal = () -> queue.step(request::withdraw);
    CompletableFuture<?> told = lease.lossTold();
    if (told == null) {
      withdrawal.run();
      return;
    }
    long limitNanos = request.session().ttl().toNanos() / SESSION_PART;
    Timer limit = queue.context().scheduler().schedule(withdrawal, limitNanos);
    var unused =
        told.thenRun(
            () -> {
              limit.cancel();
              withdrawal.run();
            });
  }
}
