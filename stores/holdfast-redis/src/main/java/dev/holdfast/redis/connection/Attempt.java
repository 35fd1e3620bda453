package dev.holdfast.redis.connection;

import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.Scheduler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to make a link: asks where the primary is, goes there, and looks whether what is
 * stored there is ours.
 *
 * <p>A server that has stopped answering can still take connections. So while the attempt lasts, it
 * asks again where the primary is, and fails early when that is another server by now; and in any
 * case when its time is over.
 */
final class Attempt {

  private static final Duration LOOK_AGAIN = Duration.ofMillis(500);

  private final Primaries primaries;
  private final int shard;
  private final Scheduler scheduler;
  private final RedisErrors errors;
  private final CompletableFuture<Link> end = new CompletableFuture<>();

  // Names the server once that is known; written by the network, read by the timer.
  private volatile RedisErrors there;

  /** Makes the link once it is known where. */
  @FunctionalInterface
  interface Maker {

    /** Makes it. */
    CompletionStage<Link> make(Endpoint server);
  }

  Attempt(Primaries primaries, int shard, Scheduler scheduler, RedisErrors errors) {
    this.primaries = primaries;
    this.shard = shard;
    this.scheduler = scheduler;
    this.errors = errors;
    this.there = errors;
  }

  /**
   * Begins; completes with a link that is up, or with the reason why there is none.
   *
   * @param max how long it may take
   * @param warm when that time starts at the earliest: see {@link Dialer#warm}
   */
  CompletionStage<Link> begin(Duration max, CompletionStage<Void> warm, Maker maker) {
    primaries
        .find(shard)
        .whenComplete(
            (server, failure) -> {
              if (failure != null) {
                end.completeExceptionally(failure);
              } else {
                go(server, maker);
              }
            });
    warm.thenRun(() -> failAfter(max));
    return end;
  }

  private void failAfter(Duration max) {
    Scheduler.Timer limit =
        scheduler.schedule(
            () -> end.completeExceptionally(there.of(errors.noAnswer(), "")), max.toNanos());
    var unused = end.whenComplete((link, failure) -> limit.cancel());
  }

  private void go(Endpoint server, Maker maker) {
    there = errors.at(server);
    // Composed, so that a maker that throws fails the attempt before it times out.
    CompletableFuture.completedStage(server)
        .thenCompose(maker::make)
        .whenComplete(
            (link, failure) -> {
              if (failure != null) {
                end.completeExceptionally(there.of(failure, ""));
              } else if (!end.complete(link)) {
                link.fail(new LinkDownException("the connection attempt was abandoned"));
              }
            });
    if (primaries.canMove()) {
      lookAgainLater(server);
    }
  }

  private void lookAgainLater(Endpoint server) {
    if (!end.isDone()) {
      Scheduler.Timer unused = scheduler.schedule(() -> lookAgain(server), LOOK_AGAIN.toNanos());
    }
  }

  private void lookAgain(Endpoint server) {
    if (end.isDone()) {
      return;
    }
    primaries
        .findAgain(shard)
        .whenComplete(
            (@Nullable Endpoint now, @Nullable Throwable failure) -> {
              if (now != null && !now.equals(server)) {
                end.completeExceptionally(
                    there.of(
                        new LinkDownException("it did not respond and is no longer the primary"),
                        ""));
              } else {
                lookAgainLater(server);
              }
            });
  }
}
