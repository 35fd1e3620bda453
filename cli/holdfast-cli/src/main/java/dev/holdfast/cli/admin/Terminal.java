package dev.holdfast.cli.admin;

import java.io.Console;

/** Detects whether the command runs on a terminal. */
final class Terminal {

  private Terminal() {}

  /** Whether standard input and output are both terminals. */
  @SuppressWarnings(
      "SystemConsoleNull") // It is null without a terminal, unless jdk.console is set.
  static boolean isPresent() {
    Console console = System.console();
    return console != null && console.isTerminal();
  }
}
