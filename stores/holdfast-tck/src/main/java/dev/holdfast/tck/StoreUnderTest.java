package dev.holdfast.tck;

import dev.holdfast.spi.ResourceId;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A running store for the contract suite, with direct access to its state.
 *
 * <p>An implementation needs a public no-argument constructor that starts the store. It is
 * instantiated once per suite, or once per running test with {@link ConcurrentContracts}, and must
 * be thread-safe.
 */
public interface StoreUnderTest extends AutoCloseable {

  /** The configuration parameter that names the implementing class. */
  String PARAMETER = "dev.holdfast.tck.store";

  /**
   * Returns the address for clients.
   *
   * @return a URI that {@code LockClient.connect} accepts
   */
  String uri();

  /**
   * Returns the optional features that the store supports.
   *
   * @return its capabilities
   */
  Set<Capability> capabilities();

  /**
   * Returns the features that the store must report. Declare all that it has: otherwise a store
   * that loses one still passes, with fewer tests.
   *
   * @return none by default
   */
  default Set<Feature> requiredFeatures() {
    return Set.of();
  }

  /**
   * Lists the lock data that remains in the store, for leak checks: holders, queues and any other
   * data that is not documented as permanent.
   *
   * @return a description of each stored item, such as a key or node; empty when nothing is left
   */
  List<String> leftovers();

  /**
   * Lists the live sessions.
   *
   * @return their ids
   */
  List<String> sessions();

  /**
   * Ends a session in the store as if its TTL had passed.
   *
   * @param sessionId the session's id
   */
  void endSession(String sessionId);

  /**
   * Simulates data loss by deleting a lock's stored state, including its holder and queue.
   *
   * @param resource the lock
   */
  void forget(ResourceId resource);

  /**
   * Counts the clients that wait for a lock. Stores without {@link Capability#QUEUE} must implement
   * this method.
   *
   * @param lock the lock
   * @return the number of waiting clients
   */
  default int waiting(ResourceId lock) {
    throw new UnsupportedOperationException("needed without " + Capability.QUEUE);
  }

  /**
   * Counts the sessions that the store will notify when a countdown latch reaches zero or is
   * deleted. Stores with {@link Capability#LATCHES} must implement this method.
   *
   * @param latch the latch
   * @return the number of live sessions that await the latch
   */
  default int awaiting(ResourceId latch) {
    throw new UnsupportedOperationException("needed by " + Capability.LATCHES);
  }

  /**
   * Opens a network path to the store that a test can slow down. Without one, the suite delays
   * whole SPI calls, which cannot separate the round trips within a call. A store that reads and
   * then writes conditionally should therefore implement this method.
   *
   * @return the link, which the caller closes; empty by default
   */
  default Optional<NetworkLink> openLink() {
    return Optional.empty();
  }

  /**
   * Locks the stored records of held locks, as the open transaction of a stalled holder does. No
   * other client can be granted these locks until the result is closed. A store that implements
   * this method must have {@link Capability#END_SESSION}.
   *
   * @param locks the locks
   * @return unlocks the records when it is closed; empty, the default, if a client cannot lock
   *     records in this store
   */
  default Optional<AutoCloseable> lockRecords(List<ResourceId> locks) {
    return Optional.empty();
  }

  /**
   * Returns whether the store implements {@code LockStore.raiseSequences}. If so, the suite starts
   * another instance for the tests that raise its tokens; if not, the store must refuse a raise.
   *
   * @return false by default
   */
  default boolean hasFloor() {
    return false;
  }

  /**
   * Returns whether one session's inspection can briefly miss another session's confirmed write. If
   * so, the comparison with the reference model awaits the state. Otherwise it must match at once.
   *
   * @return false by default
   */
  default boolean hasStaleReads() {
    return false;
  }

  /**
   * Starts another, empty store of this kind on servers that a test can restart.
   *
   * @return its servers, which the caller closes; empty, the default, if a restart loses the data
   */
  default Optional<RestartableServer> startRestartable() {
    return Optional.empty();
  }

  /** Stops the store. */
  @Override
  void close();
}
