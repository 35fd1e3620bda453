package dev.holdfast.cli.admin;

import java.io.Console;

/** Detects whether the command runs on a terminal. */
final class Terminal {

  private Terminal() {}

  /** Whether standard input and output are both terminals. */
  @SuppressWarnings("SystemConsoleNull") // Java 17 has no other test.
  static boolean isPresent() {
    Console console = System.console();
    try {
      // Java 22 can have a console without a terminal.
      return console != null && (boolean) Console.class.getMethod("isTerminal").invoke(console);
    } catch (ReflectiveOperationException beforeJava22) {
      return true;
    }
  }
}
