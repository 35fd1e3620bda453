package dev.holdfast.engine.queue;

import dev.holdfast.LossReason;
import dev.holdfast.engine.request.Effects;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.Scheduler.Timer;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles the revocation of a request. Its lease is lost immediately, but released only after the
 * loss callbacks have run, so that they can stop the work first. The delay ends after half the
 * session TTL, or when the holder releases. Readers that share the grant are revoked together.
 */
final class RevocationHandler {

  private static final int CALLBACK_TIMEOUT_TTL_DIVISOR = 2;

  private final LocalQueue queue;
  private final StoreRequest request;
  // Guarded by the queue's mutex. Empty until a lease of the request has been revoked.
  private List<EngineLease> revoked = List.of();

  RevocationHandler(LocalQueue queue, StoreRequest request) {
    this.queue = queue;
    this.request = request;
  }

  /** Called under the mutex, possibly several times for one revocation. */
  void revoke(Revocation revocation, Runnable acknowledge, Effects effects) {
    // Find the lease that the revocation applies to.
    List<EngineLease> leases = request.modeState().leasesOf(request);
    EngineLease lease =
        leases.stream()
            .filter(candidate -> revocation.means(candidate.token()))
            .findFirst()
            .orElse(null);
    if (lease == null && !leases.isEmpty()) {
      // The revocation names the token of an earlier lease on this grant, which has already ended
      // with a local handoff.
      effects.add(acknowledge);
      return;
    }
    if (lease != null) {
      revoked = leases;
      lose(lease, revocation, effects);
    } else if (revoked.isEmpty() || revocation.force()) {
      revoked.forEach(EngineLease::markForced);
      request.withdraw(effects);
      request.modeState().onLost(request, LossReason.REVOKED, effects);
    }
    CompletionStage<?> released = request.released();
    effects.add(() -> released.thenRun(acknowledge));
  }

  private void lose(EngineLease lease, Revocation revocation, Effects effects) {
    request.releaseState().discardMinimumHold();
    effects.add(() -> log(lease, revocation));
    if (revocation.force()) {
      request.withdraw(effects);
      request.modeState().onLost(request, LossReason.REVOKED_BY_FORCE, effects);
    } else {
      request.modeState().onLost(request, LossReason.REVOKED, effects);
      List<EngineLease> leases = revoked;
      effects.add(() -> releaseAfterCallbacks(leases));
    }
  }

  private void log(EngineLease lease, Revocation revocation) {
    String text =
        "%s': %s revoked the lease with token %s%s"
            .formatted(
                Failures.messagePrefix(queue.resource()),
                revocation.by(),
                lease.token(),
                revocation.force() ? " by force" : "");
    queue.context().logs().revoked().warn(() -> text, null);
  }

  private void releaseAfterCallbacks(List<EngineLease> leases) {
    Runnable withdrawal = () -> queue.transition(request::withdraw);
    CompletableFuture<?> callbacksDone =
        CompletableFuture.allOf(
            leases.stream()
                .map(EngineLease::lossCallbacks)
                .filter(Objects::nonNull)
                .toArray(CompletableFuture<?>[]::new));
    if (callbacksDone.isDone()) {
      withdrawal.run();
      return;
    }
    long limitNanos = request.session().ttl().toNanos() / CALLBACK_TIMEOUT_TTL_DIVISOR;
    Timer limit = queue.context().scheduler().schedule(withdrawal, limitNanos);
    var unusedLimit = queue.read(request::released).thenRun(limit::cancel);
    var unusedCallbacks = callbacksDone.thenRun(withdrawal);
  }
}
