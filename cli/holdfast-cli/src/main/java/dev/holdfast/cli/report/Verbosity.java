package dev.holdfast.cli.report;

/** How much is printed in addition to errors. */
public enum Verbosity {
  /** Errors only. */
  QUIET,
  /** Warnings, and progress while waiting for the lock. */
  NORMAL,
  /** Every step, and the library's log. */
  VERBOSE
}
