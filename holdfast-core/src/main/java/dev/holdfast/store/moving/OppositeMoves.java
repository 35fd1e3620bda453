package dev.holdfast.store.moving;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.LockView;
import dev.holdfast.LockView.Holder;
import dev.holdfast.LockView.Waiter;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.Token;
import dev.holdfast.store.ordered.SharedReads;
import dev.holdfast.store.support.CallLimiter;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * Keeps locks usable beside a client whose two addresses are swapped. Each can get its first store
 * and then need the other's. A fixed order of the stores would prevent that, but deadlock with
 * correctly configured clients of release 0.9. Thread-safe; runs on store and timer threads.
 */
final class OppositeMoves {

  private static final Logger LOGGER = System.getLogger(OppositeMoves.class.getName());
  private static final long FIRST_CHECK_NANOS = Duration.ofMillis(100).toNanos();
  private static final long ALERT_CHECK_NANOS = Duration.ofMillis(5).toNanos();
  private static final long CHECK_NANOS_MAX = Duration.ofSeconds(5).toNanos();

  /** How long the older request waits for the younger to give way. */
  private static final long PATIENCE_NANOS = Duration.ofSeconds(1).toNanos();

  private static final int RETRIES_MAX = 5;
  private static final Comparator<Waiter> OLDEST_FIRST =
      Comparator.comparing((Waiter it) -> it.since().orElse(Instant.EPOCH))
          .thenComparing(Waiter::requestId);

  private final Both<LockStore> stores;
  private final StoreContext context;
  private final SharedReads<ResourceId, Both<LockView>> reads = new SharedReads<>();
  private final CallLimiter limiter = new CallLimiter();
  private final AtomicBoolean seen = new AtomicBoolean();

  OppositeMoves(Both<LockStore> stores, StoreContext context) {
    this.stores = stores;
    this.context = context;
  }

  /**
   * Decides whether to repeat a request that the next store has refused, and that has left the
   * previous one. Of two that refused each other, at least one now finds its next store free.
   */
  CompletionStage<Boolean> shouldRetry(Request request, int retries, long startNanos) {
    long elapsedNanos = context.time().nanos() - startNanos;
    if (retries >= RETRIES_MAX || elapsedNanos > stores.next().commandTimeout().toNanos() / 4) {
      return completedFuture(false);
    }
    return stores
        .next()
        .inspectHead(request.resource())
        .thenCompose(head -> {
          if (head.view().inUse()) {
            return completedFuture(false);
          }
          // Both may retry, so each pauses for a different time.
          long pauseNanos =
              new SplittableRandom(request.id().hashCode() + startNanos + retries)
                  .nextLong(2 * elapsedNanos + 1);
          CompletableFuture<Boolean> paused = new CompletableFuture<>();
          var _ = context.scheduler().schedule(() -> paused.complete(true), pauseNanos);
          return paused;
        })
        .exceptionally(failure -> false);
  }

  /**
   * Looks for a deadlock while a request holds the previous store and waits in the next.
   *
   * @param sequence that of its grant in the previous store
   * @param giveWay called at most once, if the request has to leave both stores and queue again
   */
  void watch(Request request, long sequence, BooleanSupplier waits, Runnable giveWay) {
    new Watch(request, sequence, waits, giveWay)
        .checkIn(seen.get() ? ALERT_CHECK_NANOS : FIRST_CHECK_NANOS);
  }

  /** One request's checks. Each schedules the next, so they never access the fields at once. */
  private final class Watch {
    private final Request request;
    private final long sequence;
    private final BooleanSupplier waits;
    private final Runnable giveWay;
    private String suspect = "";
    private long suspectedNanos;

    Watch(Request request, long sequence, BooleanSupplier waits, Runnable giveWay) {
      this.request = request;
      this.sequence = sequence;
      this.waits = waits;
      this.giveWay = giveWay;
    }

    void checkIn(long delayNanos) {
      var _ = context.scheduler().schedule(() -> check(delayNanos), delayNanos);
    }

    private void check(long delayNanos) {
      if (!waits.getAsBoolean()) {
        return;
      }
      ResourceId lock = request.resource();
      var _ =
          reads
              .read(lock, () -> limiter.submit(() -> stores.call(store -> store.inspect(lock))))
              .whenComplete((views, failure) -> {
                if (views != null && waits.getAsBoolean() && mustGiveWay(views)) {
                  giveWay.run();
                } else {
                  boolean urgent = views != null && !suspect.isEmpty();
                  checkIn(Math.min(2 * delayNanos, urgent ? FIRST_CHECK_NANOS : CHECK_NANOS_MAX));
                }
              });
    }

    private boolean mustGiveWay(Both<LockView> views) {
      Waiter rival = findRival(views).orElse(null);
      // The two views are not atomic, so the same rival must appear twice.
      if (rival == null || !rival.requestId().equals(suspect)) {
        suspect = rival == null ? "" : rival.requestId();
        suspectedNanos = context.time().nanos();
        return false;
      }
      warnOnce(rival);
      return context.time().nanos() - suspectedNanos > PATIENCE_NANOS
          || views.next().queue().stream()
              .anyMatch(own ->
                  own.requestId().equals(request.id().value())
                      && OLDEST_FIRST.compare(rival, own) < 0);
    }

    /** Finds a waiter of the previous store whose party holds only the next one. */
    private Optional<Waiter> findRival(Both<LockView> views) {
      return views.next().holders().stream()
          .filter(holder -> !holder.minimumHoldOnly() && !holds(holder, views.previous()))
          .flatMap(holder ->
              views.previous().queue().stream()
                  .filter(waiter -> MovingAdmin.isSame(waiter.party(), holder.party())))
          .findFirst();
    }

    private boolean holds(Holder inNext, LockView previous) {
      return previous.holders().stream()
          .filter(holder -> Token.sequence(holder.fencingToken()) != sequence)
          .anyMatch(holder -> MovingAdmin.isSame(holder.party(), inNext.party()));
    }

    private void warnOnce(Waiter rival) {
      if (!seen.getAndSet(true)) {
        LOGGER.log(
            Level.WARNING,
            "{0} holds ''{1}'' in {2} and waits for it in {3}, while this client does the opposite."
                + " Check that neither has its address and its previous address swapped, which"
                + " makes locks slow and unfair",
            rival.party(),
            request.resource().name(),
            stores.next().location(),
            stores.previous().location());
      }
    }
  }
}
