package dev.holdfast;

import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The entry point: a connection to a lock store, such as Redis, PostgreSQL, etcd or ZooKeeper.
 *
 * <p>All threads and locks of a client share one session per shard of the store. Create one client
 * per store at startup, and close it at shutdown. It is thread-safe, and owns its connections and a
 * few daemon threads.
 *
 * <pre>{@code
 * try (LockClient client = LockClient.connect("redis://localhost:6379")) {
 *   client.lock("order:42").run(Duration.ofSeconds(5), lease ->
 *       orders.save(order, lease.fencingToken()));
 * }
 * }</pre>
 */
public interface LockClient extends AutoCloseable {

  /**
   * Connects with the defaults of {@link #builder}.
   *
   * @param uri the store's address, for example {@code redis://localhost:6379}, {@code
   *     etcd://localhost:2379}, {@code zookeeper://h1:2181,h2:2181/chroot} or {@code memory:}
   * @return the client, connected
   * @throws IllegalArgumentException if the address is malformed or no store on the class path has
   *     its scheme
   * @throws StoreUnavailableException if the store cannot be reached
   * @throws StoreRefusedException if the store refuses, for example a wrong password
   */
  static LockClient connect(String uri) {
    return builder(uri).connect();
  }

  /**
   * Returns a builder for a client with options.
   *
   * @param uri the store's address
   * @return a builder with the defaults set
   */
  static LockClientBuilder builder(String uri) {
    return new LockClientBuilder(uri);
  }

  /**
   * Returns the lock with this name, without contacting the store or retaining any state.
   *
   * @param name any string of 1 to 1,024 bytes in UTF-8, without lone surrogates. Names are
   *     compared without case folding, trimming or normalization
   * @return the lock
   * @throws IllegalArgumentException if the name is empty, too long, or not valid Unicode
   */
  DistributedLock lock(String name);

  /**
   * Shorthand for {@code lock(name).fair()}.
   *
   * @param name as for {@link #lock}
   * @return a fair view of the lock
   * @throws IllegalArgumentException as for {@link #lock}
   */
  default DistributedLock fairLock(String name) {
    return lock(name).fair();
  }

  /**
   * Combines locks, called members, into one multi-lock: see {@link #multiLock(Collection)}.
   *
   * @param members the locks, of this client or of others
   * @return the multi-lock
   * @throws IllegalArgumentException as for {@link #multiLock(Collection)}
   */
  default DistributedLock multiLock(DistributedLock... members) {
    return multiLock(Arrays.asList(Objects.requireNonNull(members, "members")));
  }

  /**
   * Combines locks into one that acquires all of them or none. Does not contact the store.
   *
   * <p><b>Ordering.</b> Locks of one client are acquired in ascending name order (unsigned UTF-8
   * bytes), regardless of argument order. The request queues for the first busy member while
   * holding the earlier ones. Multi-locks therefore cannot deadlock with each other, or with code
   * that nests locks in this order. If a member is lost while another is awaited, the request
   * releases everything and restarts.
   *
   * <p>Locks of different clients have no common order. The request waits only briefly for a member
   * while holding others, then releases them and restarts with the busy member. FIFO order is not
   * preserved.
   *
   * <p><b>Failure.</b> An attempt reports that the lock was not acquired only after the store has
   * confirmed the release of the members that it had obtained. Without confirmation in 3 seconds,
   * it throws {@link StoreUnavailableException}.
   *
   * <p><b>Differences from a single lock:</b>
   *
   * <ul>
   *   <li>Its {@link Lease} is held while all members are. {@link Lease#fencingToken(String)}
   *       returns each member's token. {@link Lease#remaining} follows the member that expires
   *       first, and {@link Lease#onLost} actions run once, at the first loss.
   *   <li>A member that the calling thread already owns is reentered. {@link
   *       DistributedLock#getHoldCount} is the smallest count of any member.
   *   <li>A release releases every member, even if some fail or were lost. It throws one failure,
   *       with up to 127 others suppressed. If the thread does not own every member, {@code
   *       unlock()} throws {@link NotHeldException} and changes nothing.
   *   <li>A lease time starts when all members are held or, with a zero wait, when they are
   *       requested.
   *   <li>Operators see each member with a note such as {@code together with account:7}.
   *   <li>Its name and that of its lease list the members. Beyond 128 members, they have the form
   *       {@code a, b, c and 997 others}.
   *   <li>Listener events and exceptions name the member concerned.
   *   <li>{@link DistributedLock#isLocked} reports whether any member is held, and {@link
   *       DistributedLock#remaining} returns the longest lease. {@link DistributedLock#inspect} is
   *       unsupported; inspect the members instead.
   * </ul>
   *
   * @param members 1 to 1,024 locks, each with its own options. They may belong to any client, and
   *     may include read locks and other multi-locks. Duplicates are acquired once
   * @return the multi-lock; options set on it are set for all members
   * @throws IllegalArgumentException if there are too few or too many members, a member is not a
   *     Holdfast lock, or both the read and the write lock of one name are given
   */
  DistributedLock multiLock(Collection<? extends DistributedLock> members);

  /**
   * Creates an election candidate identified by this client's name. Does not contact the store.
   *
   * @param name the election: a name as for {@link #lock}
   * @return the candidate
   * @throws IllegalArgumentException as for {@link #lock}
   */
  LeaderElection election(String name);

  /**
   * Creates an election candidate. Does not contact the store.
   *
   * @param name the election: a name as for {@link #lock}
   * @param candidate the identity that others see, such as its address: 1 to 256 characters
   * @return the candidate
   * @throws IllegalArgumentException as for {@link #lock}, and if the identity is empty or too long
   */
  LeaderElection election(String name, String candidate);

  /**
   * Describes work that is split into partitions, each with one worker among all clients. Does not
   * contact the store.
   *
   * @param name the group: a name as for {@link #lock}, of at most 1,016 bytes
   * @param count the number of partitions, from 1 to 1,024. All members must have the same
   * @return the group, not yet joined
   * @throws IllegalArgumentException as for {@link #lock}, and if the count is out of range
   * @throws UnsupportedOperationException if the store has no read locks
   */
  PartitionGroup partitions(String name, int count);

  /**
   * Returns the read-write lock with this name, whose write lock is the same as {@link #lock}. Does
   * not contact the store.
   *
   * @param name as for {@link #lock}
   * @return the pair of locks
   * @throws IllegalArgumentException as for {@link #lock}
   * @throws UnsupportedOperationException if the store has only exclusive locks
   */
  DistributedReadWriteLock readWriteLock(String name);

  /**
   * Returns the semaphore with this name, which is independent of the lock with the same name. Does
   * not contact the store.
   *
   * @param name as for {@link #lock}
   * @return the semaphore
   * @throws IllegalArgumentException as for {@link #lock}
   * @throws UnsupportedOperationException if the store has no semaphores
   */
  DistributedSemaphore semaphore(String name);

  /**
   * Returns the latch with this name, which is independent of the lock with the same name. Does not
   * contact the store or retain any state.
   *
   * @param name as for {@link #lock}
   * @return the latch
   * @throws IllegalArgumentException as for {@link #lock}
   * @throws UnsupportedOperationException if the store has no latches
   */
  DistributedCountDownLatch countDownLatch(String name);

  /**
   * Queries the holders and waiters for a name.
   *
   * <p>Threads of one client share requests in the store. A hold or wait that has lasted a few
   * seconds appears with its own thread, note and token, as its client last reported them. A
   * shorter one appears as the shared request. {@link #list} counts waiters in the same way.
   *
   * @param name as for {@link #lock}
   * @return a view of each lock, semaphore or latch with that name that is in use; empty if there
   *     is none
   * @throws IllegalArgumentException as for {@link #lock}
   * @throws StoreUnavailableException if one of its queries got no response within two command
   *     timeouts
   */
  List<LockView> inspect(String name);

  /**
   * Lists all clients' locks and semaphores that have holders or waiters, and open latches, in no
   * particular order. Pages are fetched lazily, so memory use is bounded; use {@link Stream#limit}
   * to stop early.
   *
   * <p>Entries that appear or disappear during the listing may be missing. Entries that exist
   * throughout are included, and the first 100,000 names are never repeated. Temporarily unreadable
   * entries, as in a migrating Cluster slot, are skipped and logged.
   *
   * @param pattern the names to list: {@code *} matches any string, {@code ?} one character, and
   *     {@code \} escapes the next character
   * @return a stream, to be used by one thread. Its operations block while the store is queried,
   *     and throw {@link StoreUnavailableException} if the store does not respond
   */
  Stream<LockSummary> list(String pattern);

  /**
   * Finds threads, of any client, that have waited for each other's locks for a few seconds. If
   * there are any, blocks for up to about ten seconds while their clients confirm it. Never breaks
   * a cycle. A thread's consecutive attempts on one lock, as in a {@code tryLock} loop, count as
   * one wait.
   *
   * <p>The search is bounded, and sees neither semaphores nor asynchronous waits.
   *
   * @return up to 20 cycles; always empty for a store without queues
   * @throws StoreUnavailableException if the store did not respond
   */
  List<LockCycle> cycles();

  /**
   * Like {@link #cycles()}, for the cycles that include one lock.
   *
   * @param name as for {@link #lock}
   * @return up to 20 cycles
   * @throws IllegalArgumentException as for {@link #lock}
   * @throws StoreUnavailableException if the store did not respond
   */
  List<LockCycle> cycles(String name);

  /**
   * Revokes a lease held by any client. The holder's lease is lost with reason {@link
   * LossReason#REVOKED} or {@link LossReason#REVOKED_BY_FORCE}, and both clients log a warning.
   * Intended for operators.
   *
   * <p>Without force, the holder's client is notified before anyone else can acquire the lock. That
   * client releases the lease when the {@link Lease#onLost} actions have returned, or after half of
   * its session TTL. If that client does not respond, the notification is repeated until its
   * session ends, even after this method returns.
   *
   * @param name the lock's name
   * @param fencingToken the lease's token, as shown by {@link #inspect}; leases of other grants are
   *     never affected
   * @param mode whether to use force, and what to do if the holder has since handed the lock off to
   *     another thread of its client
   * @param wait how long to wait for the release, not negative; zero means only to notify the
   *     holder's client. Ignored with force
   * @return the outcome
   * @throws InterruptedException if the thread was interrupted; the holder's client may be notified
   *     nevertheless
   * @throws IllegalArgumentException if the name is invalid, the token is not positive, or the wait
   *     is negative
   * @throws StoreUnavailableException if one of its calls got no response within the wait plus two
   *     command timeouts and half a second
   * @throws StoreRefusedException if the store returns an error
   */
  RevokeOutcome revoke(String name, long fencingToken, RevokeMode mode, Duration wait)
      throws InterruptedException;

  /**
   * Returns a fencing token that is at least as high as every token that the store has issued, for
   * any name. Pass it to another client's {@link #raiseTokens}.
   *
   * @return the token; the store may issue higher ones immediately afterwards
   * @throws StoreUnavailableException if the store did not respond
   * @throws StoreRefusedException if the store cannot report it
   */
  long highestToken();

  /**
   * Makes the store issue only fencing tokens above the given one, for all names and clients. Use
   * it after a restore, when guards have accepted higher tokens than the store now issues.
   *
   * <p>Idempotent, and safe while clients run. It never lowers a token, and cannot be undone.
   * Leases that are already held keep their tokens. A token far beyond the clock logs a warning.
   *
   * <p>It then lists the locks, and briefly waits for the cached ones so that their clients give
   * them up. If another client holds a lock during the raise, it can still pass low tokens between
   * its own threads, for up to a third of the session TTL.
   *
   * @param above a token that is at least every one issued so far, including those that no guard
   *     has seen; a guard's exception suggests one
   * @throws IllegalArgumentException if it is not positive, or would leave too few tokens
   * @throws StoreUnavailableException if the store did not respond; repeat the call
   * @throws StoreRefusedException if the store's layout would ignore the raise
   */
  void raiseTokens(long above);

  /**
   * Returns this client's leases, waiters and sessions. Never blocks or contacts the store; takes
   * time proportional to the locks in use.
   *
   * @return an unordered snapshot; empty if the client is closed
   */
  ClientStatus status();

  /**
   * Returns the status of this client's {@link Partitions}. Never blocks or contacts the store.
   *
   * @return one entry for each member that has started and not left, in no particular order
   */
  List<PartitionStatus> partitionStatus();

  /**
   * Settings of the store that can break mutual exclusion, such as a Redis eviction policy, as last
   * observed. Never blocks.
   *
   * @return one message per finding, without secrets; empty if none is known
   */
  List<String> storeWarnings();

  /**
   * Why the store currently grants this client no locks, for a health check: it has paused its
   * grants, or an acquisition has failed in it. A failure is reported until the store grants a free
   * lock in the same shard, or for 30 seconds. A busy lock is not a problem. Never blocks or
   * contacts the store, so an idle client may not know of an outage.
   *
   * @return a message without secrets; empty if no problem is known, or the client is closed
   */
  Optional<String> storeProblem();

  /**
   * Checks whether the store is safe for locks, as {@code holdfast doctor} does: inspects each
   * server, and hands off a temporary lock from one session to another. Blocks for as long as the
   * store's timeouts allow. Too expensive for a periodic health check.
   *
   * @return one finding per check and server, including the checks that passed
   */
  List<StoreFinding> diagnose();

  /**
   * Adds a listener for the rest of the client's lifetime. See also {@link
   * LockClientBuilder#listener}.
   *
   * @param listener receives the client's lock events
   */
  void addListener(LockListener listener);

  /**
   * The name under which holders and waiters of this client are shown.
   *
   * @return the name, not necessarily unique
   */
  String name();

  /**
   * The store's address.
   *
   * @return the address without secrets
   */
  String store();

  /**
   * The address to give another program, such as the CLI. It is {@link #store} with the options
   * that select the locks, such as {@code prefix}. A SQL store knows them once connected.
   *
   * @return the address without login and TLS options
   */
  String location();

  /**
   * The requested session TTL: how long locks outlive a crash of this process. A store may adjust
   * it; etcd, for example, raises it to at least 2 seconds.
   *
   * @return the TTL, as configured
   */
  Duration sessionTtl();

  /**
   * Closes the client once its holders have finished. The JVM shutdown hook does this with {@link
   * LockClientBuilder#shutdownGrace}.
   *
   * <p>The workers of {@link #partitions} are asked to stop. Leases stay held and renewed until
   * their holders release them. Acquisitions fail with {@link ClientClosedException}, unless they
   * may be nested in a current holder's work. A lease that is still in use after {@code grace} is
   * not released: it is reported lost with {@link LossReason#EXPIRED}, and expires in the store
   * within the session TTL.
   *
   * <p>Returns at once if nothing is held, unless Redis is failing over: it then uses up to 15 s of
   * {@code grace} to reach the new primary. Blocks for a few seconds beyond {@code grace} if the
   * store does not respond; not interruptible.
   *
   * @param grace how long to wait for holders, not negative
   * @throws IllegalArgumentException if it is negative
   */
  void shutdown(Duration grace);

  /**
   * Closes the client, and never frees a lock under which another thread may be working.
   *
   * <p>The locks that the calling thread owns through {@code lock()} are released at once. The rest
   * is as in {@link #shutdown}, with {@link LockClientBuilder#shutdownGrace}: other threads' locks
   * and the workers of partitions are awaited, and what remains is left to expire. Calls that wait
   * for a lock fail with {@link ClientClosedException}. An idle client closes at once, or within
   * about 4 seconds if the store does not respond. Not interruptible. On a closed client, it does
   * nothing.
   *
   * <p><b>Close leases, permits and elections first.</b> One that the calling thread has acquired
   * may have been passed to another thread, so it is neither released nor awaited. It stays held
   * until it is closed, or the timeout ends. The client then finishes closing in the background.
   *
   * <p>In all other cases, the client's threads end before it returns. It waits at most a second
   * for one that is blocked in a callback or a driver, and never for the calling thread.
   */
  @Override
  void close();
}
