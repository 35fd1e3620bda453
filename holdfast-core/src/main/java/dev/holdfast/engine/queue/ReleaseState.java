package dev.holdfast.engine.queue;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.engine.flow.Priority;
import dev.holdfast.engine.request.Effects;
import dev.holdfast.spi.ReleaseAnswer;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The release-related state of one store request: its full and partial releases, and whatever can
 * delay or force its release (a minimum hold time, caching, a revocation). A partial release
 * returns some permits, or downgrades a write lock to a read lock. Futures complete on a store or
 * timer thread. Mutable fields are guarded by the queue's mutex.
 */
final class ReleaseState {

  private static final Logger LOGGER = System.getLogger(ReleaseState.class.getName());

  private record PartialRelease(int remainingUnits, CompletableFuture<ReleaseOutcome> done) {}

  private final LocalQueue queue;
  private final StoreRequest request;
  private final CompletableFuture<ReleaseOutcome> done = new CompletableFuture<>();

  // Null until the first partial release.
  private @Nullable ArrayDeque<PartialRelease> partials;
  private @Nullable MinimumHold minimumHold;
  private @Nullable RevocationHandler revocations;
  private @Nullable CachedGrant cachedGrant;
  private volatile @Nullable HoldfastException failure;
  // The lease, if it has a lease time and was valid when its latest release started.
  private @Nullable EngineLease releasedInTime;
  private int attempts;
  // Written when the first attempt leaves the call queue, without the mutex: the time first.
  private volatile long firstSentNanos;
  private volatile boolean firstSent;
  private boolean serverProcessChanged;

  ReleaseState(LocalQueue queue, StoreRequest request) {
    this.queue = queue;
    this.request = request;
  }

  CompletableFuture<ReleaseOutcome> done() {
    return done;
  }

  /** The failure of the last call. Needs no mutex. */
  @Nullable HoldfastException failure() {
    return failure;
  }

  /** The request's minimum hold, created on first use. */
  MinimumHold minimumHold() {
    if (minimumHold == null) {
      minimumHold = new MinimumHold(queue, request);
      queue.addMinimumHold(minimumHold);
    }
    return minimumHold;
  }

  RevocationHandler revocations() {
    if (revocations == null) {
      revocations = new RevocationHandler(queue, request);
    }
    return revocations;
  }

  /** The request's entry in the lock cache, created on first use. */
  CachedGrant cachedGrant() {
    if (cachedGrant == null) {
      cachedGrant = new CachedGrant(queue, request);
    }
    return cachedGrant;
  }

  void endCaching(Effects effects) {
    if (cachedGrant != null) {
      cachedGrant.release(effects);
    }
  }

  void repeatMinimumHold(Effects effects) {
    if (minimumHold != null && request.state().isGranted()) {
      minimumHold.repeat(effects);
    }
  }

  void discardMinimumHold() {
    if (minimumHold != null) {
      minimumHold.discard();
    }
  }

  void discardMinimumHoldOf(EngineLease lease) {
    if (minimumHold != null && minimumHold.isSetBy(lease)) {
      minimumHold.discard();
    }
  }

  /**
   * Starts the release, or delays it until the minimum hold time ends if the store cannot enforce
   * that time.
   */
  CompletableFuture<ReleaseOutcome> begin(Effects effects) {
    if (minimumHold != null && minimumHold.delayRelease()) {
      return CompletableFuture.completedFuture(ReleaseOutcome.RELEASED);
    }
    request.withdraw(effects);
    return done;
  }

  boolean hasMinimumHold() {
    return minimumHold != null;
  }

  /**
   * Prepares one release attempt, to be started outside the mutex. If a call that sets the minimum
   * hold time is in flight, the release is queued only after that call completes, so that it does
   * not count against the limit on concurrent calls while waiting.
   */
  Supplier<CompletionStage<ReleaseAnswer>> nextCall(Effects effects) {
    attempts++;
    if (minimumHold == null) {
      return this::call;
    }
    CompletableFuture<?> ready = minimumHold.beforeRelease(effects);
    return () -> ready.thenCompose(_ -> request.submit(Priority.LEASE, this::call));
  }

  boolean hasAttempts() {
    return attempts > 0;
  }

  /** Needs no mutex. */
  void onFirstAttemptSent(long sentNanos) {
    firstSentNanos = sentNanos;
    firstSent = true;
  }

  /** See {@link EngineLease#releaseQueuedUntilNanos}. */
  long queuedUntilNanos(long startNanos) {
    long respondedNanos = queue.client().flowControl(queue.resource()).calls().lastResponseNanos();
    if (firstSent) {
      return firstSentNanos - respondedNanos < 0 ? firstSentNanos : respondedNanos;
    }
    return attempts == 1 && !request.failing() ? respondedNanos : startNanos;
  }

  private CompletionStage<ReleaseAnswer> call() {
    return request.session().store().release(request.resource(), request.id());
  }

  /** Records that the responding server may not be the one that granted the request. */
  void onServerProcessChanged() {
    serverProcessChanged = true;
  }

  /** Called when the holder of a lease with a lease time releases some or all of it. */
  void onReleaseStarted(EngineLease lease) {
    releasedInTime = lease.held(queue.client().nanos()) ? lease : null;
  }

  /**
   * Whether the lease time ended after the release had started. The store may then have removed the
   * request before the release arrived, although the holder's work was protected to its end.
   */
  boolean expiredDuringRelease() {
    return releasedInTime != null
        && !serverProcessChanged
        && releasedInTime.hasLeaseTimeEnded(queue.client().nanos());
  }

  ReleaseOutcome outcome(ReleaseAnswer answer, boolean shared) {
    if (answer.outcome() == ReleaseAnswer.Outcome.NOT_HOLDING && expiredDuringRelease()) {
      return ReleaseOutcome.RELEASED;
    }
    return ReleaseClassifier.classify(answer, shared, attempts > 1, serverProcessChanged);
  }

  /** Logs a refusal once, because retrying alone will not resolve it. */
  void onFailure(HoldfastException cause, Effects effects) {
    if (cause instanceof StoreRefusedException && !(failure instanceof StoreRefusedException)) {
      String message = "The store refused to release '" + request.resource().name() + "'";
      effects.add(() -> LOGGER.log(Level.WARNING, message, cause));
    }
    failure = cause;
  }

  boolean hasPartialRelease() {
    return partials != null;
  }

  CompletableFuture<ReleaseOutcome> beginPartial(int remainingUnits) {
    if (partials == null) {
      partials = new ArrayDeque<>(1);
    }
    partials.addLast(new PartialRelease(remainingUnits, new CompletableFuture<>()));
    return partials.getLast().done();
  }

  void confirmPartial(int remainingUnits, Effects effects) {
    failure = null;
    endPartials(remainingUnits, ReleaseOutcome.SHRUNK, effects);
  }

  private void endPartials(int remainingUnits, ReleaseOutcome outcome, Effects effects) {
    while (partials != null
        && !partials.isEmpty()
        && partials.getFirst().remainingUnits() >= remainingUnits) {
      PartialRelease partial = partials.removeFirst();
      effects.add(() -> partial.done().complete(outcome));
    }
  }

  void finish(ReleaseOutcome outcome, Effects effects) {
    effects.add(() -> done.complete(outcome));
    endPartials(0, outcome == ReleaseOutcome.RELEASED ? ReleaseOutcome.SHRUNK : outcome, effects);
    if (minimumHold != null) {
      minimumHold.endDelay(effects);
      queue.removeMinimumHold(minimumHold);
    }
    if (cachedGrant != null) {
      cachedGrant.onRequestFinished();
    }
  }
}
