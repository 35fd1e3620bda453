package dev.holdfast.engine.election;

import dev.holdfast.AcquireOutcome;
import dev.holdfast.Lease;
import dev.holdfast.engine.lease.LeaseHandle;
import dev.holdfast.engine.lease.PendingAcquisition;
import dev.holdfast.engine.queue.Waiter;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One attempt of a candidate to become leader, by acquiring the election's lock. The resulting
 * lease is called a term.
 */
final class Campaign {

  private final Candidate candidate;
  private final PendingAcquisition acquisition;
  // Completed on a store or timer thread, so application code must not be chained to it directly.
  private final CompletableFuture<Optional<Lease>> elected = new CompletableFuture<>();

  // Both guarded by the candidate's mutex.
  private boolean cancelled;
  private @Nullable LeaseHandle wonTerm;

  Campaign(Candidate candidate, PendingAcquisition acquisition) {
    this.candidate = candidate;
    this.acquisition = acquisition;
  }

  /** Completes with the term, or empty on timeout. */
  CompletableFuture<Optional<Lease>> elected() {
    return elected;
  }

  void start() {
    boolean started = false;
    try {
      var _ = acquisition.start().thenAccept(this::onAcquisitionEnded);
      started = true;
    } finally {
      if (!started) {
        var _ = candidate.endCampaign(this, null);
      }
    }
    if (candidate.isCancelled(this)) {
      // A cancellation that arrived before start() had no request to withdraw, so withdraw it now.
      acquisition.withdraw();
    }
  }

  private void onAcquisitionEnded(Waiter waiter) {
    if (waiter.state() == Waiter.State.GRANTED) {
      onGranted(waiter);
      return;
    }
    var _ = candidate.endCampaign(this, null);
    acquisition.report();
    if (waiter.state() == Waiter.State.NOT_ACQUIRED) {
      elected.complete(Optional.empty());
    } else {
      elected.completeExceptionally(waiter.failure() == null ? cancellation() : waiter.failure());
    }
  }

  private void onGranted(Waiter waiter) {
    LeaseHandle term = new LeaseHandle(candidate.client(), waiter.lease());
    if (candidate.endCampaign(this, term)) {
      acquisition.report();
      elected.complete(Optional.of(term));
    } else {
      term.discard();
      acquisition.report(AcquireOutcome.CANCELLED);
      elected.completeExceptionally(cancellation());
    }
  }

  private CancellationException cancellation() {
    return new CancellationException("The campaign for '" + candidate.name() + "' was cancelled");
  }

  /** Cancels the attempt and releases anything it has acquired. */
  void cancel() {
    LeaseHandle unwantedTerm = candidate.markCancelled(this);
    if (unwantedTerm != null) {
      unwantedTerm.discard();
    } else {
      acquisition.withdraw();
    }
  }

  // ---- under the candidate's mutex ---------------------------------------------------------

  boolean isCancelled() {
    return cancelled;
  }

  void setTerm(LeaseHandle term) {
    wonTerm = term;
  }

  @Nullable LeaseHandle markCancelled() {
    cancelled = true;
    return wonTerm;
  }
}
