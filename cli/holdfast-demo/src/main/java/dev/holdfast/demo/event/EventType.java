package dev.holdfast.demo.event;

/** What can happen. The detail that belongs to it stands in brackets. */
public enum EventType {
  /** A worker begins to ask for the lock. */
  REQUESTED,
  /** The store refuses to grant it (why). */
  NOT_GRANTED,
  /** A worker has it, as it believes from now on (token). */
  ACQUIRED,
  /** It has read the counter (value). */
  READ,
  /** It has looked whether it still holds the lock, and is about to write. */
  CHECKED,
  /** It has written (number of the write, old value, new value). */
  WROTE,
  /** The database has refused its write (accepted token). */
  WRITE_REJECTED,
  /** It was told that its lease is lost. */
  LOST,
  /** It gives the lock back. */
  RELEASING,
  /** It has removed what it believes to be its own old lock. */
  CLEARED,
  /** It has done what it was asked for. */
  DONE,
  /** It is ready to be told what to do. */
  READY,
  /** A process was started. */
  STARTED,
  /** It was stopped by SIGSTOP. */
  PAUSED,
  /** It goes on. */
  RESUMED,
  /** It was killed. */
  KILLED,
  /** A replica takes the place of its primary. */
  PROMOTED,
  /** The store names its holder (name; empty for none). */
  HOLDER,
  /** Something else, told in words. */
  NOTE
}
