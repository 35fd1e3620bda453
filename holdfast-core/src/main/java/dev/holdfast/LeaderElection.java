package dev.holdfast;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A candidate in an election. Among all processes that use the same store and name, at most one
 * candidate leads at a time.
 *
 * <p>The leader is the holder of the {@linkplain LockClient#fairLock fair lock} with the same name,
 * so in a store with queues the longest-waiting candidate leads next. A term is a {@link Lease},
 * renewed until it is closed or lost, whose fencing token increases from term to term.
 *
 * <p>To keep one worker running somewhere, {@link LockClient#partitions} with one partition needs
 * no loop like this:
 *
 * <pre>{@code
 * try (LeaderElection election = locks.election("scheduler", "http://10.0.0.7:8080")) {
 *   while (true) {
 *     try (Lease term = election.campaign()) { // waits until elected
 *       while (term.isHeld()) {
 *         System.out.println("leading with token " + term.fencingToken()); // one step of work
 *         Thread.sleep(1000);
 *       }
 *     } catch (LockLostException
 *         | ReleaseUnknownException
 *         | StoreUnavailableException
 *         | StoreRefusedException failure) {
 *       System.err.println("campaigning again after " + failure);
 *       Thread.sleep(1000);
 *     }
 *   }
 * }
 * }</pre>
 *
 * <p>Here, {@code locks} is a {@link LockClient}. The loop outlasts an outage of the store, in
 * which {@link #campaign} gives up. It ends when the thread is interrupted or the client is closed.
 *
 * <p><b>Guarantees</b> are those of {@link Lease}: while {@link #isLeader()} is true, no other
 * candidate leads. A partitioned leader is notified through {@link Lease#onLost} before the store
 * elects another. The safety margin is 6% of the session TTL, or 1% plus half a second if that is
 * less. A paused process cannot know that its term has ended; only the resource can reject it, by
 * checking the token.
 *
 * <p>Thread-safe; a term belongs to no thread. A candidate runs one campaign at a time, and none
 * while it leads. Create one instance per candidate.
 */
public interface LeaderElection extends AutoCloseable {

  /**
   * The name of the election.
   *
   * @return the name as given
   */
  String name();

  /**
   * Waits until this candidate is elected, without a limit while the store is reachable.
   *
   * @return the term, to be closed; {@link #resign} closes it too
   * @throws InterruptedException if the thread was interrupted; nothing remains in the store
   * @throws IllegalStateException if this candidate is already leading, campaigning or closed
   * @throws java.util.concurrent.CancellationException if it was closed during the wait
   * @throws ReentrantWaitException if the calling thread owns the lock of the same name
   * @throws StoreUnavailableException after about 30 to 60 seconds without contact with the store
   * @throws StoreRefusedException if the store returns an error
   * @throws ClientClosedException if the client is closed, or was during the wait
   */
  Lease campaign() throws InterruptedException;

  /**
   * Waits up to the given time for this candidate to be elected.
   *
   * @param wait the longest wait, not negative; zero means to lead only if nobody else does and
   *     nobody waits
   * @return the term, to be closed; empty if it was not elected
   * @throws InterruptedException if the thread was interrupted; nothing remains in the store
   * @throws IllegalArgumentException if the wait is negative
   * @throws IllegalStateException if this candidate is already leading, campaigning or closed
   * @throws java.util.concurrent.CancellationException if it was closed during the wait
   * @throws ReentrantWaitException if the calling thread owns the lock of the same name and the
   *     wait is not zero
   * @throws StoreUnavailableException if the store could not be reached during the wait
   * @throws StoreRefusedException if the store returns an error
   * @throws ClientClosedException if the client is closed, or was during the wait
   */
  Optional<Lease> tryCampaign(Duration wait) throws InterruptedException;

  /**
   * Campaigns asynchronously.
   *
   * @return completes with the term, or exceptionally with what {@link #campaign} would throw, on
   *     the client's callback executor. Cancelling it withdraws the candidate; a term that races
   *     with the cancellation is released
   * @throws IllegalStateException if this candidate is already leading, campaigning or closed
   * @throws ClientClosedException if the client is closed
   */
  CompletableFuture<Lease> campaignAsync();

  /**
   * Whether this candidate is known to lead at this moment. Never blocks or contacts the store.
   *
   * @return true while its term is held
   */
  boolean isLeader();

  /**
   * The current term of this candidate. Never blocks.
   *
   * @return the term; empty while this candidate does not lead
   */
  Optional<Lease> term();

  /**
   * Ends this candidate's term like {@link Lease#close}, so that the next candidate can lead
   * immediately. Does nothing without a term, and does not cancel a campaign.
   *
   * @throws LockLostException if the term was already lost
   * @throws ReleaseUnknownException if the store has not confirmed in time; the client retries in
   *     the background
   */
  void resign();

  /**
   * Queries the current leader.
   *
   * @return the leader at the time of the query; empty if nobody leads
   * @throws StoreUnavailableException if the store did not respond within two command timeouts
   * @throws ClientClosedException if the client is closed
   */
  Optional<Leader> leader();

  /**
   * Like {@link #observe(Duration, LeaderListener)}, with an interval of a third of the session
   * TTL, at most five seconds.
   *
   * @param listener notified of the leader
   * @return the observation
   * @throws IllegalStateException if this candidate is closed
   */
  Observation observe(LeaderListener listener);

  /**
   * Polls the store for the leader. The listener is notified of the current leader immediately and
   * then of each change, one call at a time, on the client's callback executor. Terms that start
   * and end between two polls are missed.
   *
   * @param interval the pause between polls, at least 10 milliseconds
   * @param listener notified of the leader
   * @return the observation, which also ends with this candidate and with the client
   * @throws IllegalArgumentException if the interval is shorter
   * @throws IllegalStateException if this candidate is closed
   */
  Observation observe(Duration interval, LeaderListener listener);

  /**
   * Withdraws permanently: {@linkplain #resign resigns}, fails a campaign with {@link
   * java.util.concurrent.CancellationException}, and stops all observations. Idempotent.
   *
   * @throws LockLostException as for {@link #resign}
   * @throws ReleaseUnknownException as for {@link #resign}
   */
  @Override
  void close();

  /** A running observation of the leader. */
  interface Observation extends AutoCloseable {

    /** Stops the observation. A listener call that is in progress may still complete. */
    @Override
    void close();
  }
}
