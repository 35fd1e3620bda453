package dev.holdfast.spi;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockView;
import dev.holdfast.StoreFinding;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * A client's connection to the system that stores sessions, resources and queues.
 *
 * <p>The caller is the engine, the store-independent part of the client, which handles threads,
 * reentrancy and Java locks. A resource is a lock, semaphore or latch. All methods are thread-safe
 * and non-blocking; stages complete as described in {@link StoreSession}.
 */
public interface LockStore {

  /**
   * The kind of store, for metrics and messages.
   *
   * @return for example {@code redis}
   */
  String kind();

  /**
   * Returns the address for display.
   *
   * @return the address without secrets
   */
  String address();

  /**
   * The address for {@link dev.holdfast.LockClient#location}.
   *
   * @return an address without secrets; by default {@link #address}
   */
  default String location() {
    return address();
  }

  /**
   * Returns the store's name in messages.
   *
   * @return for example {@code Redis at cache:6379}: no secrets, and usable at the start of a
   *     sentence
   */
  default String description() {
    return "The store " + address();
  }

  /**
   * Returns the number of shards, each of which has its own sessions.
   *
   * @return a constant of at least 1
   */
  default int shards() {
    return 1;
  }

  /**
   * Returns a resource's shard, which must never change. Override this together with {@link
   * #shards}.
   *
   * @param resource the resource
   * @return from 0 to {@code shards() - 1}
   */
  default int shardOf(ResourceId resource) {
    return 0;
  }

  /**
   * Rejects a name that this store cannot lock safely. Called on the application's thread before
   * the name is used; never blocks.
   *
   * @param name a valid name
   * @throws IllegalArgumentException with the reason and the remedy
   */
  default void checkName(String name) {}

  /**
   * Rejects semaphores or latches on a store that {@linkplain #sharesUnits shares units} but cannot
   * offer them. Called like {@link #checkName}.
   *
   * @param kind the kind of resource that the application asks for
   * @throws UnsupportedOperationException with the reason and the remedy
   */
  default void checkKind(ResourceKind kind) {}

  /**
   * Returns how long a call waits for a response before it fails.
   *
   * @return the command timeout
   */
  Duration commandTimeout();

  /**
   * Whether the store supports shared access, in which several requests hold units (permits, or
   * shares of a lock) of one resource at once. If not, it supports only exclusive locks, and other
   * calls fail with {@link dev.holdfast.StoreRefusedException}.
   *
   * @return whether shared locks, semaphores and latches are supported; constant
   */
  boolean sharesUnits();

  /**
   * Whether waiters can be served in FIFO order. If not, a {@link Request#fair} request fails with
   * {@link dev.holdfast.StoreRefusedException}.
   *
   * @return whether fair locks are supported; constant
   */
  default boolean keepsOrder() {
    return true;
  }

  /**
   * Suggests another store to use. The engine appends this to the error message for an unsupported
   * feature.
   *
   * @return a clause such as {@code use a redis:// address}; empty if there is none
   */
  default String elsewhere() {
    return "";
  }

  /**
   * Whether the store can acquire several locks in one call, with {@link
   * StoreSession#requestTogether}. If not, the engine acquires them one at a time.
   *
   * @return whether batch acquisition is supported; constant
   */
  default boolean takesTogether() {
    return false;
  }

  /**
   * Whether a lock's holders get {@link SessionListener#onOthersWait} when another client starts to
   * wait. Lock caching requires this. While notifications are temporarily unavailable, the store
   * sets {@link Grant#othersWait} in its grants instead.
   *
   * @return whether holders are notified; true while that is not known yet
   */
  default boolean notifiesHolders() {
    return false;
  }

  /**
   * Whether a failure means that the store is reachable but a shard is migrating, or pauses its
   * grants after a crash. Callers without a timeout then keep waiting, whereas they eventually give
   * up on an unreachable store.
   *
   * @param failure the failure of a call to this store
   * @return whether to keep waiting indefinitely
   */
  default boolean isMoving(HoldfastException failure) {
    return false;
  }

  /**
   * Whether another server is just taking over, so that failed calls should soon succeed. An
   * acquisition without wait time left is then retried for as long as a slow response would be
   * awaited. Must not block or call the engine.
   *
   * @return true only for a few seconds after the switch has begun
   */
  default boolean isSwitchingServers() {
    return false;
  }

  /**
   * Settings of the store that can break mutual exclusion, such as a Redis eviction policy, as last
   * observed. Never blocks.
   *
   * @return one message per finding, without secrets; empty if none is known
   */
  default List<String> warnings() {
    return List.of();
  }

  /**
   * Checks the settings and health of each server. An unreachable server is a finding, not a
   * failure of the stage.
   *
   * @param ttl the session TTL to compare latency with
   * @return the findings; empty if the store has no such checks
   */
  default CompletionStage<List<StoreFinding>> diagnose(Duration ttl) {
    return CompletableFuture.completedFuture(List.of());
  }

  /**
   * Prepares the cleanup of a temporary lock with a unique name. Called before a test uses that
   * lock.
   *
   * @param scratch the lock
   * @return an action, run after the test's sessions are closed, that deletes what the store would
   *     otherwise retain, such as a token counter
   */
  default CompletionStage<Supplier<CompletionStage<Void>>> prepareCleanup(ResourceId scratch) {
    return CompletableFuture.completedFuture(() -> CompletableFuture.completedFuture(null));
  }

  /**
   * Makes the first connection and checks that the store can hold locks.
   *
   * @return completes when it is usable
   */
  CompletionStage<Void> connect();

  /**
   * Returns the reason that the store is not usable yet. Called when the wait for {@link #connect}
   * times out.
   *
   * @param waited how long the caller waited
   * @return the exception to report; empty if the store is usable even though connecting has not
   *     completed
   */
  default Optional<HoldfastException> missing(Duration waited) {
    return Optional.of(
        new StoreUnavailableException(
            "%s can't be reached: no answer in %s; check the address, and the network"
                .formatted(description(), DurationText.of(waited)),
            "",
            address(),
            null));
  }

  /**
   * Opens a new session. An attempt with an unknown outcome is abandoned, never resent.
   *
   * @param shard the shard
   * @param ttl the requested time to live
   * @param listener receives the session's events
   * @return the session
   */
  CompletionStage<StoreSession> openSession(int shard, Duration ttl, SessionListener listener);

  /**
   * Reads a resource's holders and waiters, or a latch's count.
   *
   * @param resource the resource
   * @return a snapshot; without holders and waiters if the resource does not exist
   */
  CompletionStage<LockView> inspect(ResourceId resource);

  /**
   * Reads the first holders and waiters, and counts the others. The engine calls this after each
   * timed-out acquisition, so its cost should not grow with the queue. The default truncates the
   * result of {@link #inspect}.
   *
   * @param resource a lock or semaphore
   * @return the head of the queue; it lists the exclusive holder, if there is one
   */
  default CompletionStage<QueueHead> inspectHead(ResourceId resource) {
    return inspect(resource).thenApply(QueueHead::of);
  }

  /**
   * Reads a semaphore's permits.
   *
   * @param semaphore the semaphore
   * @return the total and available permits; empty if none are set
   */
  CompletionStage<Optional<Permits>> permits(ResourceId semaphore);

  /**
   * Lists resources with holders or waiters, and open latches, in pages of bounded cost. A resource
   * that is held throughout the listing appears at least once. Read-only.
   *
   * @param pattern the names to include
   * @param cursor the previous page's cursor; empty for the first page
   * @return a page; it may take several calls to the store
   */
  CompletionStage<ListPage> list(NamePattern pattern, String cursor);

  /**
   * Reads what the live sessions of all shards have {@linkplain StoreSession#publishActivity
   * published}. Read-only.
   *
   * @param limit how many reports to read at most
   * @return the reports, in any order; none by default
   */
  default CompletionStage<List<String>> readActivity(int limit) {
    return CompletableFuture.completedFuture(List.of());
  }

  /**
   * Revokes a lease. The revocation is stored with the holder's session until acknowledged, and the
   * resource is handed off when the holder releases it or its session ends. Repeating the call only
   * notifies the holder again. Any minimum hold ({@link StoreSession#holdAtLeast}) of the grant is
   * removed immediately.
   *
   * @param resource the held resource
   * @param sequence the grant's {@link Grant#sequence sequence number}; no other grant is affected
   * @param token the fencing token of the lease to revoke; empty for the grant's current lease
   * @param force whether the caller will release the resource without waiting for the holder; the
   *     store only passes this flag on
   * @return whether the revocation was recorded
   */
  CompletionStage<RevokeAnswer> revoke(
      ResourceId resource, long sequence, OptionalLong token, boolean force);

  /**
   * Returns a sequence that is at least that of every grant so far, in any shard, and at least the
   * floor. Read-only.
   *
   * @return the sequence; fails with {@link StoreRefusedException} by default
   */
  default CompletionStage<Long> highestSequence() {
    return hasNoFloor();
  }

  /**
   * Raises the floor of all shards, as durably as a grant. Never lowers it, and is idempotent.
   *
   * <p>Once the stage has completed, the {@linkplain Grant#sequence sequence} of a grant exceeds
   * the floor, on every client, if its request was sent afterwards or its predecessor still held
   * the resource. A store may exempt requests that were queued before its first raise ever, so a
   * floor of 0 is meaningful. Existing grants keep their sequence. Repeated raises above another
   * store's latest grant must not drive both sequences up faster than the faster one rises alone.
   *
   * @param floor from 0 to {@link Token#FLOOR_MAX}
   * @return completes when the floor is in force; fails with {@link StoreRefusedException} if the
   *     store's layout or one of its clients would ignore the floor, and by default
   */
  default CompletionStage<Void> raiseSequences(long floor) {
    return hasNoFloor();
  }

  private <T> CompletionStage<T> hasNoFloor() {
    return CompletableFuture.failedFuture(
        new StoreRefusedException(
            description() + " cannot report or raise its fencing tokens", "", address(), null));
  }

  /**
   * Disconnects and frees local resources. Sessions that are still open expire by their TTL.
   * Idempotent.
   *
   * @return completes when the resources are freed
   */
  CompletionStage<Void> close();
}
