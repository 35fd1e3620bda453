package dev.holdfast.cli.tree;

import dev.holdfast.cli.posix.Posix;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An idle process that shows whether a signal was also sent to other processes, which the kernel
 * does not reveal to a receiver. It blocks all signals, so they appear as pending in {@code /proc}
 * even if it is never scheduled.
 *
 * <p>Used by the main thread only.
 */
public final class SignalWitness implements AutoCloseable {

  private static final Pattern PENDING = Pattern.compile("ShdPnd:\\s*(\\p{XDigit}{16})");

  private final Posix posix;
  private final boolean ownProcessGroup;
  private Optional<ProcessInfo> process;

  /** Starts a witness, in our process group or in its own. */
  public SignalWitness(Posix posix, boolean ownProcessGroup) {
    this.posix = posix;
    this.ownProcessGroup = ownProcessGroup;
    process = start();
  }

  private Optional<ProcessInfo> start() {
    OptionalLong pid = posix.startIdleShell("signal-witness", ownProcessGroup);
    return pid.isPresent() ? ProcessInfo.of(pid.getAsLong()) : Optional.empty();
  }

  /**
   * The set of signals received since the last call; empty if no witness can run on this system.
   */
  public OptionalLong drainSignals() {
    OptionalLong signals = pending();
    if (process.isPresent() && (signals.orElse(0) != 0 || !process.get().isAlive())) {
      // Pending signals cannot be cleared, so replace the process. The new process starts before
      // the old one is killed, so that no signal is missed.
      Optional<ProcessInfo> next = start();
      signals = pending();
      close();
      process = next;
    }
    return signals;
  }

  private OptionalLong pending() {
    Matcher line = PENDING.matcher(process.map(witness -> witness.read("status")).orElse(""));
    return line.find()
        ? OptionalLong.of(Long.parseUnsignedLong(line.group(1), 16))
        : OptionalLong.empty();
  }

  @Override
  public void close() {
    process.flatMap(ProcessInfo::handle).ifPresent(ProcessHandle::destroyForcibly);
  }
}
