package dev.holdfast.micrometer;

import io.micrometer.observation.Observation;
import java.util.Objects;

/** The observation context of one lock wait. */
public final class LockWaitContext extends Observation.Context {

  private final String lockName;
  private final String store;
  private Outcome outcome = Outcome.UNKNOWN;
  private long fencingToken;

  /** How a wait ended. */
  public enum Outcome {
    /** Still waiting. */
    UNKNOWN,
    /** The lock was acquired. */
    ACQUIRED,
    /** The lock stayed busy. */
    BUSY,
    /** The acquisition threw an exception. */
    ERROR
  }

  /**
   * Creates a context with an unknown outcome.
   *
   * @param lockName the name of the lock
   * @param store the store's label
   */
  public LockWaitContext(String lockName, String store) {
    this.lockName = Objects.requireNonNull(lockName, "lockName");
    this.store = Objects.requireNonNull(store, "store");
  }

  /**
   * The requested lock.
   *
   * @return the lock's name
   */
  public String lockName() {
    return lockName;
  }

  /**
   * The lock's store.
   *
   * @return the store's label
   */
  public String store() {
    return store;
  }

  /**
   * The outcome of the wait.
   *
   * @return the outcome; an error once the observation has recorded one
   */
  public Outcome outcome() {
    return getError() == null ? outcome : Outcome.ERROR;
  }

  /**
   * The token of the lease.
   *
   * @return the token; 0 while there is none
   */
  public long fencingToken() {
    return fencingToken;
  }

  /**
   * Records that the lock was acquired.
   *
   * @param token the lease's token; 0 for a multi-lock lease, which has no single token
   */
  public void acquired(long token) {
    outcome = Outcome.ACQUIRED;
    fencingToken = token;
  }

  /** Records that the lock stayed busy. */
  public void busy() {
    outcome = Outcome.BUSY;
  }
}
