package dev.holdfast.cli.run;

import dev.holdfast.Lease;
import dev.holdfast.LockView;
import dev.holdfast.cli.posix.Signal;
import java.util.Optional;

/**
 * An input to the event loop of {@code holdfast run}. All events pass through one queue to the main
 * thread, so the loop's state is never changed concurrently.
 */
sealed interface RunEvent {

  /** The request for the lock was granted. */
  record Granted(Lease lease) implements RunEvent {}

  /** The request for the lock has ended without a grant. */
  record NotGranted(Throwable cause) implements RunEvent {}

  /** The result of inspecting the lock's holders and waiters; empty if the query failed. */
  record Inspected(Optional<LockView> view) implements RunEvent {}

  /** The lease's loss callback has run. */
  record LeaseLost() implements RunEvent {}

  /** The command has ended. */
  record CommandEnded(int exitCode) implements RunEvent {}

  /** The CLI received a signal. */
  record Signalled(Signal signal) implements RunEvent {}
}
