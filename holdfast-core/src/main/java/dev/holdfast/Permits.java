package dev.holdfast;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Permits acquired from a {@link DistributedSemaphore}. Each can be released once.
 *
 * <p><b>Guarantee.</b> While {@link #isHeld()} is true, the store counts the permits as held, with
 * the same assumptions and limits as for a {@link Lease}. There is no fencing token, because
 * holders run concurrently.
 *
 * <p><b>Lifetime.</b> The client renews permits until they are released, the session is lost, a
 * {@linkplain LockClient#close closing client} gives up waiting for them, or their lease time ends.
 * Lost permits are available to others; releasing them only reports the loss.
 *
 * <p><b>Releasing.</b> {@link #close()} is idempotent, for try-with-resources. {@link #release()}
 * and {@link #release(int)} throw if the permits were already released.
 *
 * <p><b>Threads.</b> Any thread may use and release permits. A release happens-before a later
 * acquisition of the same semaphore through the same client.
 */
public interface Permits extends AutoCloseable {

  /**
   * The name of the semaphore.
   *
   * @return the name as given to {@link LockClient#semaphore}
   */
  String name();

  /**
   * How many permits were acquired and not released. Never blocks.
   *
   * @return the number, including lost permits; zero once all were released
   */
  int count();

  /**
   * Whether the permits are known to be held at this moment. Never blocks or contacts the store.
   *
   * @return true while they are held; false once all were released or lost, and after a detected
   *     system suspend until the store has confirmed the session
   */
  boolean isHeld();

  /**
   * How long the permits are held without further renewal. Never blocks.
   *
   * @return the remaining validity; {@link Duration#ZERO} when they are not held
   */
  Duration remaining();

  /**
   * Checks that enough validity remains for a piece of work.
   *
   * @param atLeast the time needed; not negative
   * @throws LockLostException if the permits are not held, or {@link #remaining()} is shorter
   * @throws IllegalArgumentException if {@code atLeast} is negative
   */
  void requireRemaining(Duration atLeast);

  /**
   * Registers an action to run if the permits are lost. It runs once on the client's callback
   * executor: immediately if they are already lost, and never after all were released. Its
   * exceptions are logged.
   *
   * @param listener what to do
   */
  void onLost(Runnable listener);

  /**
   * Why the permits were lost.
   *
   * @return the reason; empty while they are held and after all were released
   */
  Optional<LossReason> lossReason();

  /**
   * Releases all permits, and returns once the store has confirmed it. With {@linkplain
   * LockClientBuilder#asyncRelease asynchronous release}, it returns once the release has started.
   *
   * <p>Waits uninterruptibly for at most 3 seconds. The interrupt status is preserved. A lease time
   * that ends during this wait is not a loss.
   *
   * @throws NotHeldException if all were already released, by this method or another; nothing was
   *     changed
   * @throws LockLostException if they were already lost; reported once
   * @throws ReleaseUnknownException if the store has not confirmed in time; the client retries in
   *     the background
   */
  void release();

  /**
   * Like {@link #release()}, but releases the given number of permits and keeps any others.
   *
   * @param permits the number of permits, at least 1
   * @throws NotHeldException if fewer are held; nothing was changed
   * @throws LockLostException if they were already lost; reported once
   * @throws ReleaseUnknownException if the store has not confirmed in time; the client retries in
   *     the background
   * @throws IllegalArgumentException if the number is zero or negative
   */
  void release(int permits);

  /**
   * Releases all permits. Does nothing after an earlier call or {@link #release()}.
   *
   * @throws LockLostException if the permits were already lost
   * @throws ReleaseUnknownException if the store has not confirmed in time; the client retries in
   *     the background
   */
  @Override
  void close();

  /**
   * Like {@link #close()}, but never blocks. The permits are no longer held when this returns.
   *
   * <p>The future completes on the callback executor, unless it is complete on return. Cancelling
   * it does not cancel the release.
   *
   * @return completes when a synchronous {@code close()} would return, or fails with what it would
   *     throw. It awaits the store even with {@linkplain LockClientBuilder#asyncRelease
   *     asynchronous release}
   */
  CompletableFuture<Void> closeAsync();
}
