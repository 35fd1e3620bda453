package dev.holdfast.cli.report;

/**
 * The CLI's own exit codes. {@code holdfast run} otherwise exits with its command's code, so these
 * are codes that commands rarely use: 64 to 78 follow sysexits.h, 79 and 80 are the next free
 * values, and 126 and 127 follow the shell's convention.
 */
public enum ExitCode {
  /** Success. */
  OK(0),
  /** No lock matches the request. */
  NO_MATCH(1),
  /** The command line is invalid. */
  USAGE(64),
  /** The store is unreachable or refused the request. */
  UNAVAILABLE(69),
  /** An internal error. */
  INTERNAL(70),
  /** The lock was not acquired, or not released by its holder, before the timeout. */
  BUSY(75),
  /** {@code doctor} found that mutual exclusion is at risk. */
  UNSAFE(78),
  /** The lock was lost, or about to be, while the command ran. */
  LOST(79),
  /** The Holdfast variant of a demo lost an update. */
  DEMO_FAILED(80),
  /** The command exists but cannot be executed. */
  NOT_EXECUTABLE(126),
  /** The command was not found. */
  NOT_FOUND(127);

  private static final int SIGNAL_BASE = 128;

  private final int code;

  ExitCode(int code) {
    this.code = code;
  }

  /** The numeric exit status. */
  public int code() {
    return code;
  }

  /** The exit code that shells report for a process terminated by a signal. */
  public static int ofSignal(int number) {
    return SIGNAL_BASE + number;
  }
}
