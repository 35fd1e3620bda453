/**
 * Distributed locks with fencing tokens. Holdfast coordinates processes through Redis, a SQL
 * database, etcd or ZooKeeper, and stays correct when a holder crashes, pauses or loses its
 * connection.
 *
 * <h2>Connecting</h2>
 *
 * <p>{@link dev.holdfast.LockClient#connect LockClient.connect} takes the store's address, and
 * {@link dev.holdfast.LockClient#builder LockClient.builder} also takes options. The scheme selects
 * the store: for example, {@code redis://} needs {@code holdfast-redis} on the class path, {@code
 * postgresql://} needs {@code holdfast-jdbc}, {@code etcd://} needs {@code holdfast-etcd}, and
 * {@code zookeeper://} needs {@code holdfast-zookeeper}. The built-in {@code memory:} store works
 * within one JVM, for tests. A client is thread-safe: create one per store at startup, and close it
 * at shutdown.
 *
 * <h2>Locking</h2>
 *
 * <p>Acquiring a lock returns a {@link dev.holdfast.Lease}, which the client renews until it is
 * closed.
 *
 * <pre>{@code
 * void updateOrder(LockClient client, LongConsumer fencedWrite) throws InterruptedException {
 *   DistributedLock lock = client.lock("order:42");
 *   try (Lease lease = lock.acquire(Duration.ofSeconds(5))) {
 *     // The resource rejects a token that is lower than one it has accepted.
 *     fencedWrite.accept(lease.fencingToken());
 *   }
 * }
 * }</pre>
 *
 * <p>A lease can expire while its holder is paused, for example by garbage collection, and the
 * holder may then write without the lock. Each lease therefore has a {@linkplain
 * dev.holdfast.Lease#fencingToken() fencing token} that is greater than those of earlier holders,
 * so that the protected resource can reject a late write. The {@code holdfast-guard} module
 * provides this check for SQL databases, Redis and files.
 *
 * <h2>Primitives</h2>
 *
 * <ul>
 *   <li>{@link dev.holdfast.DistributedLock}: an exclusive lock, usable through leases or as a
 *       reentrant {@link java.util.concurrent.locks.Lock}. It can be {@linkplain
 *       dev.holdfast.DistributedLock#fair() fair}, and several can be {@linkplain
 *       dev.holdfast.LockClient#multiLock(java.util.Collection) acquired as one}.
 *   <li>{@link dev.holdfast.DistributedReadWriteLock}: many readers or one writer.
 *   <li>{@link dev.holdfast.DistributedSemaphore}: a limited number of leased permits.
 *   <li>{@link dev.holdfast.DistributedCountDownLatch}: waits until a count reaches zero.
 *   <li>{@link dev.holdfast.LeaderElection}: at most one leader among several candidates.
 * </ul>
 *
 * <h2>Losing a lease</h2>
 *
 * <p>A lease is lost if the client cannot renew its session within the {@linkplain
 * dev.holdfast.LockClientBuilder#sessionTtl session TTL}, if its lease time ends, if the store no
 * longer has it, or if an operator revokes it. A loss is final: {@link dev.holdfast.Lease#isHeld()
 * isHeld()} returns false, the {@link dev.holdfast.Lease#onLost onLost} actions run once, and
 * {@code close()} or {@code unlock()} throws {@link dev.holdfast.LockLostException}. The holder's
 * work is not stopped unless the application stops it or enables {@link
 * dev.holdfast.LockClientBuilder#interruptOnLoss interruptOnLoss}. The client remains usable, and
 * the lock can be acquired again.
 *
 * <h2>Null</h2>
 *
 * <p>No method accepts or returns null unless its comment says so; a null argument causes a {@link
 * java.lang.NullPointerException}.
 */
@NullMarked
package dev.holdfast;

import org.jspecify.annotations.NullMarked;
