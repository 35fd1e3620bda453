package dev.holdfast;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A {@link java.util.concurrent.CountDownLatch} shared by all clients of a store.
 *
 * <p><b>Rounds.</b> Setting the count starts a round, which ends at zero; the latch can then be set
 * again. Waiters are released when their round ends, even if the notification is lost and the next
 * round has started.
 *
 * <p><b>Guarantees.</b> A {@link #countDown} call is applied at most once, despite retries, and
 * only to the round that was open during the call. No await succeeds before its round reaches zero.
 * The store notifies each waiting client once, however many of its threads wait.
 *
 * <p><b>Limits.</b> If a participant dies before counting down, an untimed await can block forever.
 * The count is only as durable as the store: if a round is lost or deleted, its waiters get {@link
 * LatchLostException}. There is no memory ordering between countdowns and awaits beyond what the
 * store and the resources provide.
 *
 * <p><b>A latch that was never set has a count of zero</b>: awaiting it returns immediately, and
 * counting down does nothing. Set the count before anything awaits it. A nonzero count stays in the
 * store until it reaches zero or is deleted; the record of a completed round expires.
 *
 * <p>Thread-safe. Instances with the same name are the same latch. If {@link #trySetCount} starts a
 * round, later awaits on the same instance wait for that round, until it has been awaited. A thread
 * that another round refuses waits for that round instead. If that has already ended when the
 * thread calls await, it may wait for the next one. To keep tasks independent, give each its own
 * instance.
 *
 * <p>Unless stated otherwise, methods throw {@link StoreUnavailableException} if the store is
 * unreachable, {@link StoreRefusedException} if it returns an error, {@link ClientClosedException}
 * if the client is closed, and {@link NullPointerException} for a null argument.
 */
public interface DistributedCountDownLatch {

  /**
   * The maximum count: 2^53 - 1, the largest value up to which all stores represent integers
   * exactly.
   */
  long COUNT_MAX = (1L << 53) - 1;

  /**
   * The latch's name.
   *
   * @return the name as it was given
   */
  String name();

  /**
   * Starts a round, unless one is open.
   *
   * <p>Blocks uninterruptibly for at most 30 seconds. If it throws, the round may or may not have
   * started.
   *
   * @param count the initial count, from 0 to {@link #COUNT_MAX}; with 0 the round ends at once
   * @return true if this call began the round; false if another one was open, or was started
   *     concurrently
   * @throws IllegalArgumentException if the count is negative or too high
   */
  boolean trySetCount(long count);

  /**
   * Decrements the count, and releases all waiters if it reaches zero. Does nothing if it is
   * already zero.
   *
   * <p>Blocks uninterruptibly until the store confirms, for at most 30 seconds. Applies to the
   * round that is open when the store first responds.
   *
   * @throws CountDownUnknownException if it was sent and not confirmed in time; don't call again,
   *     since the client retries in the background
   * @throws LatchLostException if its round has disappeared from the store
   */
  void countDown();

  /**
   * Like {@link #countDown}, without blocking and without a timeout.
   *
   * @return completes on the client's callback executor when the store has confirmed, or
   *     exceptionally with what {@link #countDown} throws. Cancelling it does not undo the
   *     countdown.
   */
  CompletableFuture<Void> countDownAsync();

  /**
   * Reads the count from the store.
   *
   * @return the count, which may already be stale; 0 if no round is open
   */
  long getCount();

  /**
   * Waits until the current round ends; returns immediately if none is open.
   *
   * <p>Has no timeout, but throws {@link StoreUnavailableException} after 30 seconds without
   * contact with the store. The wait survives the loss of its session, leaves nothing in the store
   * however it ends, and can safely be repeated. If the notification is lost, the client finds out
   * on reconnect or within a third of the session TTL.
   *
   * @throws InterruptedException if the thread is interrupted before or while it waits
   * @throws LatchLostException if the round has disappeared from the store
   */
  void await() throws InterruptedException;

  /**
   * Like {@link #await()}, with a timeout.
   *
   * @param wait how long to wait; zero means not to wait
   * @return true if the round has ended, false on timeout
   * @throws InterruptedException if the thread is interrupted before or while it waits
   * @throws IllegalArgumentException if the wait is negative
   * @throws LatchLostException if the round has disappeared from the store
   */
  boolean await(Duration wait) throws InterruptedException;

  /**
   * Like {@link #await(Duration)}; a negative wait means not to wait.
   *
   * @param wait how long to wait
   * @param unit the wait's unit
   * @return true if the round has ended, false on timeout
   * @throws InterruptedException if the thread is interrupted before or while it waits
   * @throws LatchLostException if the round has disappeared from the store
   */
  boolean await(long wait, TimeUnit unit) throws InterruptedException;

  /**
   * Like {@link #await()}, without blocking.
   *
   * @return completes on the client's callback executor when the round has ended, or exceptionally
   *     with what {@link #await()} throws. Cancelling it ends the wait.
   */
  CompletableFuture<Void> awaitAsync();

  /**
   * Like {@link #await(Duration)}, without blocking.
   *
   * @param wait how long to wait; zero means not to wait
   * @return completes on the client's callback executor: with true if the round has ended, with
   *     false on timeout, or exceptionally with what {@link #await()} throws. Cancelling it ends
   *     the wait.
   * @throws IllegalArgumentException if the wait is negative
   */
  CompletableFuture<Boolean> awaitAsync(Duration wait);

  /**
   * Deletes the latch, whatever its count. Waiters get {@link LatchLostException}, and the count
   * becomes zero.
   *
   * <p>Blocks uninterruptibly for at most 30 seconds. If it throws, the latch may or may not have
   * been deleted.
   *
   * @return whether a round was open
   */
  boolean delete();
}
