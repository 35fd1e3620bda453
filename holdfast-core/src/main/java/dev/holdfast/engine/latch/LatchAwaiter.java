package dev.holdfast.engine.latch;

import dev.holdfast.HoldfastException;
import dev.holdfast.engine.request.Effects;
import java.util.concurrent.CompletableFuture;

/**
 * One caller that awaits a latch. Guarded by the mutex of its {@link LatchWatch}.
 *
 * <p>Unless it names a round, it awaits the one reported by the first request sent after it
 * arrived. An earlier response may describe a round that had already ended.
 */
public final class LatchAwaiter {

  private final boolean unlimited;
  // Completed by a thread of the store or the timer: true if the round has ended, false if the wait
  // has. Dependents only pass the word on.
  private final CompletableFuture<Boolean> done = new CompletableFuture<>();

  private long round;
  private int requestsBeforeArrival;
  private boolean responseReceived;
  private boolean timedOut;

  /**
   * Somebody comes.
   *
   * @param round the round to await; 0 for the one that is open
   * @param unlimited whether it waits without limit
   */
  public LatchAwaiter(long round, boolean unlimited) {
    this.round = round;
    this.unlimited = unlimited;
  }

  /** Completes when the wait has ended; never after {@link LatchWatch#withdraw}. */
  public CompletableFuture<Boolean> done() {
    return done;
  }

  /** It comes after so many askings were sent. */
  void onArrival(int requestsSent) {
    requestsBeforeArrival = requestsSent;
  }

  /** An answer has come to the last of so many askings. Returns whether it is one for it. */
  boolean acceptResponse(int requestsSent) {
    responseReceived |= requestsSent > requestsBeforeArrival;
    return responseReceived;
  }

  boolean hasResponse() {
    return responseReceived;
  }

  /** The round that it awaits; 0 as long as that is unknown. */
  long round() {
    return round;
  }

  void setRound(long openRound) {
    round = openRound;
  }

  /** Its wait is over, and only the first answer is awaited. */
  void markTimedOut() {
    timedOut = true;
  }

  boolean timedOut() {
    return timedOut;
  }

  boolean unlimited() {
    return unlimited;
  }

  void end(boolean ended, Effects effects) {
    effects.add(() -> done.complete(ended));
  }

  void fail(HoldfastException failure, Effects effects) {
    effects.add(() -> done.completeExceptionally(failure));
  }
}
