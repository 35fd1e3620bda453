package dev.holdfast.spring;

import dev.holdfast.PartitionGroup;
import dev.holdfast.PartitionWorker;
import dev.holdfast.Partitions;
import java.time.Duration;

/**
 * A {@link PartitionGroup} whose members start and stop with the application. Get one from {@link
 * HoldfastTemplate#partitions}. Instances are immutable and thread-safe.
 *
 * <pre>{@code
 * holdfast.partitions("outbox", 64).start(partition -> {
 *   while (partition.isActive()) {
 *     outbox.sendNext(partition.index()); // a @Transactional method
 *   }
 * });
 * }</pre>
 *
 * <p>A worker holds its partition's lock as a {@link Locked} method would: {@link
 * Locks#currentLease()} returns the lease, and calls for the same lock reenter it. Its JDBC writes
 * commit before its successor reads, or not at all.
 */
public interface HoldfastPartitionGroup extends PartitionGroup {

  /**
   * Returns a copy whose workers are fenced as by {@link HoldfastLock#fenced()}: each transaction
   * on a worker's thread, and each JDBC statement outside one, must prove the partition's lease.
   *
   * <p>Once the fence has rejected a worker, its partition is no longer active. When the worker has
   * ended, it is started again with a new lease.
   *
   * @return the copy
   */
  HoldfastPartitionGroup fenced();

  @Override
  HoldfastPartitionGroup stopTimeout(Duration timeout);

  /**
   * Joins the group when the application is ready, or at once if it already is. A bean can
   * therefore call this while it is created. A Spring Boot application is ready after its runners
   * have returned, and any other when its context is refreshed.
   *
   * <p>A failure to join, such as another number of partitions or a store without read locks, fails
   * the startup. Once the application is ready, this method throws it. A member that has joined
   * keeps the JVM alive until it is closed.
   *
   * <p>The member leaves while the context is stopped, and closes with it. Its workers have the
   * {@linkplain LockedSettings#shutdownTimeout shutdown timeout} to return, before any bean is
   * destroyed.
   *
   * @param worker called concurrently, on one thread per partition
   * @return the member, which need not be closed. If it is closed before the application is ready,
   *     it never joins
   * @throws LockedDeclarationException if the group is fenced, and the application cannot fence it
   */
  @Override
  Partitions start(PartitionWorker worker);
}
