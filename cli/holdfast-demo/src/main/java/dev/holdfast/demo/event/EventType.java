package dev.holdfast.demo.event;

/** The types of events. The content of an event's detail is given in parentheses. */
public enum EventType {
  /** A worker requests the lock. */
  REQUESTED,
  /** The store refuses the request (reason). */
  NOT_GRANTED,
  /** A worker has acquired the lock, and considers itself the holder from now on (token). */
  ACQUIRED,
  /** A worker has read the counter (value). */
  READ,
  /** A worker has checked that it still holds the lock, and is about to write. */
  ABOUT_TO_WRITE,
  /** A worker has written the counter (sequence number of the write, old value, new value). */
  WROTE,
  /** The database has rejected a worker's write (highest accepted token). */
  WRITE_REJECTED,
  /** A worker was notified that its lease is lost. */
  LOST,
  /** A worker was notified that it has reclaimed a lease that the store had lost. */
  RECLAIMED,
  /** A worker has opened its session. */
  SESSION_OPENED,
  /** A worker is about to release the lock. */
  RELEASING,
  /** A restarted worker has deleted a lock that it assumes to be its own. */
  DELETED_AFTER_RESTART,
  /** A worker has completed its command. */
  DONE,
  /** A worker is ready for commands. */
  READY,
  /** A process was started. */
  STARTED,
  /** A process was paused by SIGSTOP. */
  PAUSED,
  /** A process was resumed by SIGCONT. */
  RESUMED,
  /** A process was killed. */
  KILLED,
  /** A replica was promoted to primary. */
  PROMOTED,
  /** The holder recorded in the store has changed (name; empty for none). */
  HOLDER_CHANGED,
  /** Any other event (description). */
  NOTE
}
