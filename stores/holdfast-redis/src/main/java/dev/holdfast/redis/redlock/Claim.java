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
import org.jspecify.annotations.Nullable;

/**
 * One request of a session, from the first asking to its release.
 *
 * <pre>
 *   IDLE --asked--> TRYING --won--> HELD --released--> RELEASING --confirmed--> ENDED
 *    ^                | ^ '--won, but a renewal was sent since--> SETTLING --extended--> HELD
 *    |--no quorum-----' |                                            '--failed--> as if lost
 *    |          contended| message, timer
 *    '                  v |
 *                      WAITING --released--> ENDED
 * </pre>
 *
 * <p>While nodes can't be reached the engine asks again; while others have the lock this does.
 *
 * <p>Everything is confined to the serial, except where noted.
 */
final class Claim {

  enum Phase {
    IDLE,
    TRYING,
    SETTLING,
    WAITING,
    HELD,
    RELEASING,
    ENDED
  }

  /** Of a renewal. */
  enum Renewed {
    /** The keys last for a TTL from the renewal or until the lease time ends, or none are held. */
    DONE,
    /** The lease is lost. */
    LOST
  }

  /** A quorum granted, but what it granted is over. */
  private static final Round.Result.Contended TOO_LATE = new Round.Result.Contended(0, false, true);

  private final RedlockParts parts;
  private final RedlockSession session;
  private final Request request;
  private final Serial serial = new Serial();
  private final NextTry next;
  private final Cleanup cleanup;
  private final List<CompletableFuture<RequestAnswer>> asks = new ArrayList<>();
  private Phase phase = Phase.IDLE;
  private @Nullable Round round;
  // Replaced with each round, so that no bound outlives the keys that it was set for.
  private Term term;
  // Of the last round that has ended.
  private @Nullable OwnKeys keys;
  private boolean waited;
  private boolean retryQueued;
  // Written before the value is made known to others; read by who looks at the lock.
  private volatile long sinceWallMillis;

  Claim(RedlockParts parts, RedlockSession session, Request request) {
    this.parts = parts;
    this.session = session;
    this.request = request;
    String name = request.resource().name();
    this.next = new NextTry(parts, serial, parts.key(name), this::retry);
    this.term = new Term(parts, session.ttl());
    this.cleanup = new Cleanup(parts, serial);
  }

  Request request() {
    return request;
  }

  long sinceWallMillis() {
    return sinceWallMillis;
  }

  // ---- asking ----------------------------------------------------------------------------------

  CompletableFuture<RequestAnswer> ask() {
    CompletableFuture<RequestAnswer> answer = new CompletableFuture<>();
    serial.run(
        () -> {
          switch (phase) {
            case HELD -> answer.complete(granted());
            case RELEASING, ENDED -> answer.complete(session.noMore());
            case TRYING, SETTLING -> asks.add(answer);
            case IDLE, WAITING -> {
              asks.add(answer);
              attempt();
            }
          }
        });
    return answer;
  }

  private RequestAnswer granted() {
    // Programs that wait don't say so, and count as if they did.
    return new RequestAnswer.Granted(new Grant(keys().number(), true));
  }

  /** It tries again by itself; to be asked too is only a safeguard. */
  private RequestAnswer queued() {
    return new RequestAnswer.Queued(0, session.ttl().dividedBy(3));
  }

  private void retry() {
    if (!asks.isEmpty()) {
      // The engine's call is still in flight, and counts against its limit.
      attempt();
    } else if (!retryQueued) {
      retryQueued = true;
      parts.retries().submit(this, this::retryNow);
    }
  }

  /** Called by any thread; completes with the end of the round. */
  private CompletionStage<Boolean> retryNow() {
    return CompletableFuture.completedFuture(true)
        .thenComposeAsync(
            turn -> {
              if (!retryQueued) {
                return CompletableFuture.completedFuture(false);
              }
              retryQueued = false;
              attempt();
              return phase == Phase.TRYING
                  ? round().stopped()
                  : CompletableFuture.completedFuture(false);
            },
            serial::run);
  }

  private void cancelRetry() {
    if (retryQueued) {
      retryQueued = false;
      parts.retries().cancel(this);
    }
  }

  private void attempt() {
    cancelRetry();
    if (session.overloaded()) {
      unreachable(KeyRenewals.refusal(request.resource().name(), parts.options().toString()));
      return;
    }
    phase = Phase.TRYING;
    next.begins();
    term = new Term(parts, session.ttl());
    long millis = term.firstMillis(waited ? Optional.empty() : request.leaseTime());
    Round begun =
        new Round(
            parts,
            serial,
            request.resource().name(),
            parts.nextValue(session.ttl()),
            millis,
            this::ended);
    round = begun;
    begun.begin();
  }

  private void ended(Round.Result result) {
    Round over = round();
    if (phase != Phase.TRYING) {
      return;
    }
    adopt(over);
    if (result instanceof Round.Result.Won && term.covers(over.startNanos(), over.millis())) {
      won(over);
      return;
    }
    keys().drop();
    if (result instanceof Round.Result.NoQuorum none) {
      unreachable(none.why());
    } else {
      contended(result instanceof Round.Result.Contended contended ? contended : TOO_LATE);
    }
  }

  private Round round() {
    Round now = round;
    if (now == null) {
      throw new IllegalStateException("No round in " + phase);
    }
    return now;
  }

  private void adopt(Round over) {
    keys = new OwnKeys(parts, serial, request.resource().name(), term, cleanup, over);
  }

  private OwnKeys keys() {
    return Objects.requireNonNull(keys, "No round has ended");
  }

  private void won(Round over) {
    term.set(over.startNanos(), over.millis());
    if (!waited) {
      request.leaseTime().ifPresent(time -> term.bound(over.startNanos(), time));
    }
    settle();
  }

  /**
   * A renewal of the session speaks for every lease: one that was won by a round which began before
   * the renewal was sent is extended first.
   */
  private void settle() {
    if (term.setSince(session.renewalSentNanos()) || term.setToTheEnd()) {
      hold();
      return;
    }
    phase = Phase.SETTLING;
    keys()
        .extend(
            result -> {
              if (phase != Phase.SETTLING) {
                return;
              }
              if (result instanceof Extension.Result.Extended) {
                settle();
              } else {
                keys().drop();
                contended(TOO_LATE);
              }
            });
  }

  private void hold() {
    phase = Phase.HELD;
    sinceWallMillis = parts.context().time().wallMillis();
    parts.holds(keys().value(), this);
    session.holds(this);
    keys().spreadSoon();
    next.end();
    if (asks.isEmpty()) {
      session.granted(request, new Grant(keys().number(), true));
    } else {
      answer(granted());
    }
  }

  private void answer(RequestAnswer answer) {
    takeAsks().forEach(ask -> ask.complete(answer));
  }

  private List<CompletableFuture<RequestAnswer>> takeAsks() {
    List<CompletableFuture<RequestAnswer>> taken = List.copyOf(asks);
    asks.clear();
    return taken;
  }

  /** The engine asks again after a pause, as it does of any store. */
  private void unreachable(HoldfastException why) {
    phase = Phase.IDLE;
    next.end();
    if (asks.isEmpty()) {
      session.askAgain(request.id());
      return;
    }
    takeAsks().forEach(ask -> ask.completeExceptionally(why));
  }

  private void contended(Round.Result.Contended why) {
    if (!request.mayWait() && why.split() && next.mayStillWin()) {
      // Several may have asked at once and none have won; somebody should.
      phase = Phase.WAITING;
      next.after(why);
      return;
    }
    if (!request.mayWait()) {
      phase = Phase.ENDED;
      cleanup.whenDone(
          () -> {
            session.forget(this);
            answer(new RequestAnswer.Refused());
          });
      return;
    }
    phase = Phase.WAITING;
    waited = true;
    next.after(why);
    next.listen();
    answer(queued());
  }

  // ---- extending -------------------------------------------------------------------------------

  /** Extends the lease, if there is one. */
  CompletableFuture<Renewed> renew() {
    CompletableFuture<Renewed> renewed = new CompletableFuture<>();
    serial.run(
        () -> {
          if (phase != Phase.HELD) {
            renewed.complete(Renewed.DONE);
          } else if (term.boundReached() || !term.valid()) {
            // The keys may have expired, and others may have held the lock since.
            renewed.complete(Renewed.LOST);
          } else {
            keys().extend(result -> renewed(result, renewed));
          }
        });
    return renewed;
  }

  private void renewed(Extension.Result result, CompletableFuture<Renewed> renewed) {
    if (phase != Phase.HELD || result instanceof Extension.Result.Extended) {
      renewed.complete(Renewed.DONE);
    } else if (result instanceof Extension.Result.Failed failed
        && !(term.halfOver() && failed.answered())) {
      renewed.completeExceptionally(failed.why());
    } else {
      renewed.complete(Renewed.LOST);
    }
  }

  /** Bounds the lease of a request that had to wait, and stores the bound as the keys' expiry. */
  CompletableFuture<SettleAnswer> settle(Duration leaseTime) {
    CompletableFuture<Renewed> stored = new CompletableFuture<>();
    serial.run(
        () -> {
          if (phase != Phase.HELD) {
            stored.complete(Renewed.LOST);
            return;
          }
          boolean first = !term.bounded();
          if (first) {
            term.bound(parts.now(), leaseTime);
          }
          if (first && leaseTime.compareTo(session.ttl()) < 0) {
            keys().extend(result -> renewed(result, stored));
            var unused = stored.thenAccept(this::releaseIfLost);
          } else {
            stored.complete(Renewed.DONE);
          }
        });
    return stored.thenApply(
        result -> result == Renewed.LOST ? SettleAnswer.NOT_HOLDING : SettleAnswer.SETTLED);
  }

  /** After {@link SettleAnswer#NOT_HOLDING}, the engine forgets the request without a release. */
  private void releaseIfLost(Renewed result) {
    if (result == Renewed.LOST) {
      parts.holdsNoMore(keys().value());
      phase = Phase.ENDED;
      session.forget(this);
      keys().drop();
    }
  }

  CompletableFuture<HoldAnswer> holdAtLeast(Duration minimum) {
    CompletableFuture<Extension.Result> stored = new CompletableFuture<>();
    serial.run(
        () -> {
          if (phase == Phase.HELD) {
            keys().holdAtLeast(minimum, stored::complete);
          } else {
            stored.complete(new Extension.Result.Lost());
          }
        });
    return stored.thenApply(
        result -> {
          if (result instanceof Extension.Result.Failed failed) {
            throw failed.why();
          }
          return result instanceof Extension.Result.Extended
              ? HoldAnswer.STORED
              : HoldAnswer.NOT_HOLDING;
        });
  }

  // ---- releasing -------------------------------------------------------------------------------

  CompletableFuture<ReleaseAnswer> release() {
    CompletableFuture<ReleaseAnswer> released = new CompletableFuture<>();
    serial.run(
        () -> {
          Phase before = phase;
          cancelRetry();
          next.end();
          if (before == Phase.HELD) {
            parts.holdsNoMore(keys().value());
          }
          if (before == Phase.TRYING) {
            round().abandon();
            adopt(round());
          }
          answer(session.noMore());
          boolean nothing =
              before == Phase.IDLE || before == Phase.WAITING || before == Phase.ENDED;
          phase = nothing ? Phase.ENDED : Phase.RELEASING;
          if (nothing) {
            session.forget(this);
            Outcome outcome = before == Phase.ENDED ? Outcome.NOT_HOLDING : Outcome.RELEASED;
            cleanup.whenDone(() -> released.complete(new ReleaseAnswer(outcome, false)));
          } else {
            releaseEverywhere(before == Phase.HELD || before == Phase.RELEASING, released);
          }
        });
    return released;
  }

  private void releaseEverywhere(boolean held, CompletableFuture<ReleaseAnswer> released) {
    var unused =
        keys()
            .free()
            .whenComplete(
                (answer, failure) -> {
                  if (failure != null) {
                    released.completeExceptionally(failure);
                    return;
                  }
                  phase = Phase.ENDED;
                  session.forget(this);
                  if (held) {
                    released.complete(answer);
                  } else {
                    cleanup.whenDone(
                        () -> released.complete(new ReleaseAnswer(Outcome.RELEASED, false)));
                  }
                });
  }
}
