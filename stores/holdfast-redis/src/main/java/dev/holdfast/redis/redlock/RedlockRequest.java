package dev.holdfast.redis.redlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.redis.flow.KeyRenewals;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.Serial;
import dev.holdfast.spi.SettleAnswer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One lock request of a session, from its first <i>round</i> (an attempt to acquire the lock on all
 * nodes) to its release.
 *
 * <pre>
 * IDLE --acquire--&gt; ACQUIRING --won--&gt; HELD --release--&gt; RELEASING --confirmed--&gt; ENDED
 *  ^                 | | ^ |            ^
 *  '----no quorum----' | | |            | extended
 *                      | | |            |
 *            contended | | '--won*--&gt; EXTENDING
 *                      | |              |
 *                      v | retry        | failed
 *                    WAITING &lt;----------'
 * </pre>
 *
 * <p>(*) Taken if the session sent a renewal after the round started: the new keys missed that
 * renewal, so they are extended first. A retry follows a release notification or a timer. Releasing
 * an IDLE or WAITING request ends it directly, as does contention if it may not wait.
 *
 * <p>This class retries while other clients hold the lock. After an outage, the caller retries:
 * that is the <i>engine</i>, the store-independent part of the client.
 *
 * <p>Confined to its serial executor, except where noted.
 */
final class RedlockRequest {

  enum Phase {
    IDLE,
    ACQUIRING,
    EXTENDING,
    WAITING,
    HELD,
    RELEASING,
    ENDED
  }

  /** The result of a renewal. */
  enum RenewResult {
    /**
     * The keys were extended by a full TTL, or to the end of the lease time. Also returned if the
     * request holds no lease.
     */
    NOT_LOST,
    /** The lease is lost. */
    LOST
  }

  /** Treated as contention: a quorum granted the lock, but the keys may already have expired. */
  private static final QuorumAcquire.Result.Contended GRANT_EXPIRED =
      new QuorumAcquire.Result.Contended(
          /* millisLeft= */ 0, /* publishesRelease= */ false, /* split= */ true);

  private final RedlockContext redlock;
  private final RedlockSession session;
  private final Request request;
  private final Serial serial = new Serial();
  private final RetryScheduler retryScheduler;
  private final PendingDeletions deletions;
  private final List<CompletableFuture<RequestAnswer>> pendingCalls = new ArrayList<>();
  private Phase phase = Phase.IDLE;
  private @Nullable QuorumAcquire round;
  // Replaced with each round, so that a lease time from an earlier round never applies to new keys.
  private LeaseValidity validity;
  // The keys of the last finished round.
  private @Nullable LeaseKeys keys;
  private boolean hasWaited;
  private boolean retryQueued;
  // Written before the lease is registered as held; read by inspections on any thread.
  private volatile long acquiredWallMillis;

  RedlockRequest(RedlockContext redlock, RedlockSession session, Request request) {
    this.redlock = redlock;
    this.session = session;
    this.request = request;
    String name = request.resource().name();
    this.retryScheduler = new RetryScheduler(redlock, serial, redlock.key(name), this::retry);
    this.validity = new LeaseValidity(redlock, session.ttl());
    this.deletions = new PendingDeletions(redlock, serial);
  }

  Request request() {
    return request;
  }

  long acquiredWallMillis() {
    return acquiredWallMillis;
  }

  // ---- acquiring -------------------------------------------------------------------------------

  CompletableFuture<RequestAnswer> acquire() {
    CompletableFuture<RequestAnswer> response = new CompletableFuture<>();
    serial.run(() -> {
      switch (phase) {
        case HELD -> response.complete(grantedAnswer());
        case RELEASING, ENDED -> response.complete(session.cancelledAnswer());
        case ACQUIRING, EXTENDING -> pendingCalls.add(response);
        case IDLE, WAITING -> {
          pendingCalls.add(response);
          startRound();
        }
      }
    });
    return response;
  }

  private RequestAnswer grantedAnswer() {
    // Waiters are not stored on the nodes, so always report contention.
    return new RequestAnswer.Granted(new Grant(keys().sequence(), /* othersWait= */ true));
  }

  /**
   * The result for a waiting request. The request retries by itself, so the engine's poll after a
   * third of the TTL is only a fallback.
   */
  private RequestAnswer queuedAnswer() {
    return new RequestAnswer.Queued(/* place= */ 0, session.ttl().dividedBy(3));
  }

  private void retry() {
    if (!pendingCalls.isEmpty()) {
      // The engine's call is still in flight and counts against the engine's own limit, so bypass
      // the retry limiter.
      startRound();
    } else if (!retryQueued) {
      retryQueued = true;
      redlock.retries().submit(this, this::runQueuedRetry);
    }
  }

  /** Runs a queued retry. May be called by any thread; completes when the round ends. */
  private CompletionStage<Boolean> runQueuedRetry() {
    return CompletableFuture.completedFuture(true)
        .thenComposeAsync(
            ignored -> {
              if (!retryQueued) {
                return CompletableFuture.completedFuture(false);
              }
              retryQueued = false;
              startRound();
              return phase == Phase.ACQUIRING
                  ? round().stopped()
                  : CompletableFuture.completedFuture(false);
            },
            serial::run);
  }

  private void cancelRetry() {
    if (retryQueued) {
      retryQueued = false;
      redlock.retries().cancel(this);
    }
  }

  private void startRound() {
    cancelRetry();
    if (session.isOverloaded()) {
      onUnavailable(
          KeyRenewals.overloadError(request.resource().name(), redlock.options().toString()));
      return;
    }
    phase = Phase.ACQUIRING;
    retryScheduler.onAttemptStart();
    validity = new LeaseValidity(redlock, session.ttl());
    long millis = validity.initialMillis(hasWaited ? Optional.empty() : request.leaseTime());
    QuorumAcquire newRound =
        new QuorumAcquire(
            redlock,
            serial,
            request.resource().name(),
            redlock.nextValue(session.ttl()),
            millis,
            this::onRoundEnded);
    round = newRound;
    newRound.start();
  }

  private void onRoundEnded(QuorumAcquire.Result result) {
    QuorumAcquire finishedRound = round();
    if (phase != Phase.ACQUIRING) {
      return;
    }
    trackKeys(finishedRound);
    if (result instanceof QuorumAcquire.Result.Won
        && validity.isUnexpired(finishedRound.startNanos(), finishedRound.ttlMillis())) {
      onWon(finishedRound);
      return;
    }
    keys().releaseInBackground();
    if (result instanceof QuorumAcquire.Result.NoQuorum noQuorum) {
      onUnavailable(noQuorum.cause());
    } else {
      onContended(
          result instanceof QuorumAcquire.Result.Contended contended ? contended : GRANT_EXPIRED);
    }
  }

  private QuorumAcquire round() {
    QuorumAcquire current = round;
    if (current == null) {
      throw new IllegalStateException("No round in " + phase);
    }
    return current;
  }

  private void trackKeys(QuorumAcquire finishedRound) {
    keys =
        new LeaseKeys(
            redlock, serial, request.resource().name(), validity, deletions, finishedRound);
  }

  private LeaseKeys keys() {
    return Objects.requireNonNull(keys, "No round has ended");
  }

  private void onWon(QuorumAcquire finishedRound) {
    validity.recordWrite(finishedRound.startNanos(), finishedRound.ttlMillis());
    if (!hasWaited) {
      request
          .leaseTime()
          .ifPresent(time -> validity.setLeaseTime(finishedRound.startNanos(), time));
    }
    grantOnceExtended();
  }

  /**
   * Grants the lease. If a session renewal was sent after the winning round started, the keys are
   * extended first, because that renewal is assumed to have extended every lease.
   */
  private void grantOnceExtended() {
    if (validity.wasWrittenSince(session.renewalSentNanos()) || validity.coversLeaseTime()) {
      markHeld();
      return;
    }
    phase = Phase.EXTENDING;
    keys()
        .extend(result -> {
          if (phase != Phase.EXTENDING) {
            return;
          }
          if (result instanceof QuorumExtend.Result.Extended) {
            grantOnceExtended();
          } else {
            keys().releaseInBackground();
            onContended(GRANT_EXPIRED);
          }
        });
  }

  private void markHeld() {
    phase = Phase.HELD;
    acquiredWallMillis = redlock.context().time().wallMillis();
    redlock.registerHolder(keys().value(), this);
    session.onHeld(this);
    keys().scheduleRepair();
    retryScheduler.stop();
    if (pendingCalls.isEmpty()) {
      session.notifyGranted(request, new Grant(keys().sequence(), /* othersWait= */ true));
    } else {
      completeCalls(grantedAnswer());
    }
  }

  private void completeCalls(RequestAnswer response) {
    drainPendingCalls().forEach(call -> call.complete(response));
  }

  private List<CompletableFuture<RequestAnswer>> drainPendingCalls() {
    List<CompletableFuture<RequestAnswer>> calls = List.copyOf(pendingCalls);
    pendingCalls.clear();
    return calls;
  }

  /**
   * Reports that the round could not run or reached no quorum. The engine retries after a backoff,
   * as with any store.
   */
  private void onUnavailable(HoldfastException cause) {
    phase = Phase.IDLE;
    retryScheduler.stop();
    if (pendingCalls.isEmpty()) {
      session.requestRetry(request.id());
      return;
    }
    drainPendingCalls().forEach(call -> call.completeExceptionally(cause));
  }

  private void onContended(QuorumAcquire.Result.Contended cause) {
    if (!request.mayWait() && cause.split() && retryScheduler.mayRetrySplitVote()) {
      // Concurrent requests may have split the vote; retry so that one of them wins.
      phase = Phase.WAITING;
      retryScheduler.scheduleAfter(cause);
      return;
    }
    if (!request.mayWait()) {
      phase = Phase.ENDED;
      deletions.whenDrained(() -> {
        session.unregister(this);
        completeCalls(new RequestAnswer.Refused());
      });
      return;
    }
    phase = Phase.WAITING;
    hasWaited = true;
    retryScheduler.scheduleAfter(cause);
    retryScheduler.subscribe();
    completeCalls(queuedAnswer());
  }

  // ---- extending -------------------------------------------------------------------------------

  /** Extends the lease, if there is one. */
  CompletableFuture<RenewResult> renew() {
    CompletableFuture<RenewResult> renewed = new CompletableFuture<>();
    serial.run(() -> {
      if (phase != Phase.HELD) {
        renewed.complete(RenewResult.NOT_LOST);
      } else if (validity.isLeaseTimeOver() || !validity.isValid()) {
        // The keys may have expired, and others may have held the lock since.
        renewed.complete(RenewResult.LOST);
      } else {
        keys().extend(result -> onExtensionResult(result, renewed));
      }
    });
    return renewed;
  }

  private void onExtensionResult(
      QuorumExtend.Result result, CompletableFuture<RenewResult> renewed) {
    if (phase != Phase.HELD || result instanceof QuorumExtend.Result.Extended) {
      renewed.complete(RenewResult.NOT_LOST);
    } else if (result instanceof QuorumExtend.Result.Failed failed
        && !(validity.isHalfExpired() && failed.quorumReplied())) {
      renewed.completeExceptionally(failed.cause());
    } else {
      renewed.complete(RenewResult.LOST);
    }
  }

  /** Applies the lease time of a request that had to wait, and stores it as the keys' expiry. */
  CompletableFuture<SettleAnswer> startLeaseTime(Duration leaseTime) {
    CompletableFuture<RenewResult> stored = new CompletableFuture<>();
    serial.run(() -> {
      if (phase != Phase.HELD) {
        stored.complete(RenewResult.LOST);
        return;
      }
      boolean first = !validity.hasLeaseTime();
      if (first) {
        validity.setLeaseTime(redlock.now(), leaseTime);
      }
      if (first && leaseTime.compareTo(session.ttl()) < 0) {
        keys().extend(result -> onExtensionResult(result, stored));
        var _ = stored.thenAccept(this::releaseIfLost);
      } else {
        stored.complete(RenewResult.NOT_LOST);
      }
    });
    return stored.thenApply(
        result -> result == RenewResult.LOST ? SettleAnswer.NOT_HOLDING : SettleAnswer.SETTLED);
  }

  /**
   * Releases the keys of a lost lease here, because the engine sends no release after {@link
   * SettleAnswer#NOT_HOLDING}.
   */
  private void releaseIfLost(RenewResult result) {
    if (result == RenewResult.LOST) {
      redlock.unregisterHolder(keys().value());
      phase = Phase.ENDED;
      session.unregister(this);
      keys().releaseInBackground();
    }
  }

  CompletableFuture<HoldAnswer> holdAtLeast(Duration minimum) {
    return changeKeys(onResult -> keys().holdAtLeast(minimum, onResult));
  }

  CompletableFuture<HoldAnswer> extendLeaseTime(Duration leaseTime) {
    return changeKeys(onResult -> keys().extendLeaseTime(leaseTime, onResult));
  }

  private CompletableFuture<HoldAnswer> changeKeys(Consumer<Consumer<QuorumExtend.Result>> change) {
    CompletableFuture<QuorumExtend.Result> stored = new CompletableFuture<>();
    serial.run(() -> {
      if (phase == Phase.HELD) {
        change.accept(stored::complete);
      } else {
        stored.complete(new QuorumExtend.Result.Lost());
      }
    });
    return stored.thenApply(result -> {
      if (result instanceof QuorumExtend.Result.Failed failed) {
        throw failed.cause();
      }
      return result instanceof QuorumExtend.Result.Extended
          ? HoldAnswer.STORED
          : HoldAnswer.NOT_HOLDING;
    });
  }

  // ---- releasing -------------------------------------------------------------------------------

  CompletableFuture<ReleaseAnswer> release() {
    CompletableFuture<ReleaseAnswer> released = new CompletableFuture<>();
    serial.run(() -> {
      Phase previousPhase = phase;
      cancelRetry();
      retryScheduler.stop();
      if (previousPhase == Phase.HELD) {
        redlock.unregisterHolder(keys().value());
      }
      if (previousPhase == Phase.ACQUIRING) {
        round().abandon();
        trackKeys(round());
      }
      completeCalls(session.cancelledAnswer());
      boolean hasNoKeys =
          previousPhase == Phase.IDLE
              || previousPhase == Phase.WAITING
              || previousPhase == Phase.ENDED;
      phase = hasNoKeys ? Phase.ENDED : Phase.RELEASING;
      if (hasNoKeys) {
        session.unregister(this);
        Outcome outcome = previousPhase == Phase.ENDED ? Outcome.NOT_HOLDING : Outcome.RELEASED;
        deletions.whenDrained(
            () -> released.complete(new ReleaseAnswer(outcome, /* heldByOther= */ false)));
      } else {
        releaseKeys(previousPhase == Phase.HELD || previousPhase == Phase.RELEASING, released);
      }
    });
    return released;
  }

  private void releaseKeys(boolean held, CompletableFuture<ReleaseAnswer> released) {
    var _ =
        keys()
            .release()
            .whenComplete((response, failure) -> {
              if (failure != null) {
                released.completeExceptionally(failure);
                return;
              }
              phase = Phase.ENDED;
              session.unregister(this);
              if (held) {
                released.complete(response);
              } else {
                deletions.whenDrained(() ->
                    released.complete(
                        new ReleaseAnswer(Outcome.RELEASED, /* heldByOther= */ false)));
              }
            });
  }
}
