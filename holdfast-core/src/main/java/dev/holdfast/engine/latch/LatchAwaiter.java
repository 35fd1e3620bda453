package dev.holdfast.engine.latch;

import dev.holdfast.HoldfastException;
import dev.holdfast.engine.request.Effects;
import java.util.concurrent.CompletableFuture;

/**
 * One caller that awaits the end of a latch's round (one countdown from the initial count to zero).
 * Guarded by the mutex of its {@link LatchWatch}.
 *
 * <p>Unless a round is specified, the waiter learns its round from the store. It ignores responses
 * to requests that were sent before it arrived, because they may describe a round that had already
 * ended.
 */
public final class LatchAwaiter {

  private final boolean untimed;
  // Completed on a store or timer thread: true if the round ended, false on timeout. Dependent
  // actions must only forward the result.
  private final CompletableFuture<Boolean> done = new CompletableFuture<>();

  private long round;
  private int requestsBeforeArrival;
  private boolean responseReceived;
  private boolean timedOut;

  /**
   * Creates a waiter.
   *
   * @param round the round to await; 0 for the one that is open
   * @param untimed whether the wait has no timeout
   */
  public LatchAwaiter(long round, boolean untimed) {
    this.round = round;
    this.untimed = untimed;
  }

  /** Completes when the wait has ended; never after {@link LatchWatch#withdraw}. */
  public CompletableFuture<Boolean> done() {
    return done;
  }

  /** Records how many requests were sent before this waiter arrived. */
  void onArrival(int requestsSent) {
    requestsBeforeArrival = requestsSent;
  }

  /** Returns whether the response to the latest request applies to this waiter. */
  boolean acceptResponse(int requestsSent) {
    responseReceived |= requestsSent > requestsBeforeArrival;
    return responseReceived;
  }

  boolean hasResponse() {
    return responseReceived;
  }

  /** The awaited round; 0 while it is unknown. */
  long round() {
    return round;
  }

  void setRound(long openRound) {
    round = openRound;
  }

  /**
   * Marks the wait as expired before any response arrived. The first response then ends the wait,
   * whether or not the round has ended.
   */
  void markTimedOut() {
    timedOut = true;
  }

  boolean timedOut() {
    return timedOut;
  }

  boolean untimed() {
    return untimed;
  }

  void end(boolean roundEnded, Effects effects) {
    effects.add(() -> done.complete(roundEnded));
  }

  void fail(HoldfastException failure, Effects effects) {
    effects.add(() -> done.completeExceptionally(failure));
  }
}
