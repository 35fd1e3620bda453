package dev.holdfast.cli.run;

import dev.holdfast.CredentialsSupplier;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The validated options of {@code holdfast run}.
 *
 * @param name the lock's name
 * @param command the program and its arguments; not empty
 * @param acquireTimeout the acquire timeout; empty for no limit
 * @param leaseTime the maximum duration of the lease; empty to renew it until the command ends
 * @param atLeast the minimum hold time; zero for none
 * @param ttl the session TTL; empty for the store's default
 * @param fair whether to request strict FIFO order
 * @param note a note shown to waiters and operators
 * @param url the store; empty for the embedded one
 * @param previousUrl the previous store during a move
 * @param credentials overrides the password in the URL
 * @param sources where the connection settings came from, for errors
 * @param busyExitCode the exit code when the lock was not acquired
 * @param killAfter the time between TERM and KILL
 * @param killOnParentDeath whether the command is killed if the CLI dies
 */
public record RunOptions(
    String name,
    List<String> command,
    Optional<Duration> acquireTimeout,
    Optional<Duration> leaseTime,
    Duration atLeast,
    Optional<Duration> ttl,
    boolean fair,
    Optional<String> note,
    Optional<String> url,
    Optional<String> previousUrl,
    Optional<CredentialsSupplier> credentials,
    String sources,
    OptionalInt busyExitCode,
    Duration killAfter,
    boolean killOnParentDeath) {

  /** Copies the command. */
  public RunOptions {
    command = List.copyOf(command);
  }

  /** Omits the URL, which may contain a password. */
  @Override
  public String toString() {
    return "run " + name + " -- " + String.join(" ", command);
  }
}
