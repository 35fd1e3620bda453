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

/** One attempt of a candidate to become leader. */
final class Campaign {

  private final Candidate candidate;
  private final PendingAcquisition pending;
  // Completed on an engine thread, so no application code may depend on it directly.
  private final CompletableFuture<Optional<Lease>> elected = new CompletableFuture<>();

  // Both guarded by the candidate's mutex.
  private boolean givenUp;
  private @Nullable LeaseHandle won;

  Campaign(Candidate candidate, PendingAcquisition pending) {
    this.candidate = candidate;
    this.pending = pending;
  }

  /** Completes with the term, or empty on timeout. */
  CompletableFuture<Optional<Lease>> elected() {
    return elected;
  }

  void start() {
    boolean begun = false;
    try {
      var unused = pending.start().thenAccept(this::ended);
      begun = true;
    } finally {
      if (!begun) {
        var unused = candidate.ended(this, null);
      }
    }
    if (candidate.hasGivenUp(this)) {
      // Cancelled before the request could be withdrawn.
      pending.withdraw();
    }
  }

  private void ended(Waiter waiter) {
    if (waiter.state() == Waiter.State.GIVEN) {
      given(waiter);
      return;
    }
    var unused = candidate.ended(this, null);
    pending.report();
    if (waiter.state() == Waiter.State.NOT_ACQUIRED) {
      elected.complete(Optional.empty());
    } else {
      elected.completeExceptionally(waiter.failure() == null ? cancelled() : waiter.failure());
    }
  }

  private void given(Waiter waiter) {
    LeaseHandle term = new LeaseHandle(candidate.client(), waiter.lease());
    if (candidate.ended(this, term)) {
      pending.report();
      elected.complete(Optional.of(term));
    } else {
      term.release();
      pending.report(AcquireOutcome.CANCELLED);
      elected.completeExceptionally(cancelled());
    }
  }

  private CancellationException cancelled() {
    return new CancellationException("The campaign for '" + candidate.name() + "' was cancelled");
  }

  /** Cancels the attempt and releases anything it has acquired. */
  void giveUp() {
    LeaseHandle unwanted = candidate.givenUp(this);
    if (unwanted != null) {
      unwanted.release();
    } else {
      pending.withdraw();
    }
  }

  // ---- under the candidate's mutex ---------------------------------------------------------

  boolean givenUp() {
    return givenUp;
  }

  void won(LeaseHandle term) {
    won = term;
  }

  @Nullable LeaseHandle markGivenUp() {
    givenUp = true;
    return won;
  }
}
