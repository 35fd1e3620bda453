package dev.holdfast.cli.report;

import dev.holdfast.LockView;
import dev.holdfast.LossReason;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Tells on standard error what happens to a lock. Standard output belongs to the command that is
 * run. Implementations are called by several threads and write each notice as one whole line.
 */
public interface Notices {

  /** No store was named, so the embedded server is used. */
  void embeddedServer(String address, boolean startedHere);

  /** The lock is still held by others. The view is empty when the store did not tell. */
  void waiting(String lock, Duration waited, Optional<LockView> view, OptionalInt position);

  /** The lock is ours. */
  void acquired(String lock, long fencingToken, String store, Duration waited);

  /**
   * The lock is lost or, without a reason, about to be; the command was sent TERM and will be
   * killed.
   */
  void losing(String lock, Optional<LossReason> reason, Duration killIn);

  /** The command has ended. */
  void commandEnded(String lock, int exitCode);

  /** The lock was given back. */
  void released(String lock);

  /** The store has not confirmed that the lock was given back. */
  void releaseUnknown(String lock, String message);

  /** We end with a code of our own. */
  void failed(String lock, int exitCode, String message);

  /** The lock was not granted in time, which is an outcome rather than an error. */
  default void busy(String lock, int exitCode, String message) {
    failed(lock, exitCode, message);
  }

  /** A warning that the lock excludes fewer processes than intended; shown even when quiet. */
  default void exclusionWarning(String message) {
    log(System.Logger.Level.WARNING, message);
  }

  /** A line of the library's log. */
  void log(System.Logger.Level level, String message);
}
