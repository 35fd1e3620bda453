package dev.holdfast.cli.admin;

import java.io.Console;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Asks the operator for a confirmation. */
final class Question {

  /** A terminal may be unattended, as under {@code ssh -t}. */
  private static final int ANSWER_SECONDS = 60;

  private Question() {}

  /** Whether standard input and output are both terminals. */
  @SuppressWarnings("SystemConsoleNull") // Java 17 has no other test.
  static boolean hasTerminal() {
    Console console = System.console();
    try {
      // Java 22 can have a console without a terminal.
      return console != null && (boolean) Console.class.getMethod("isTerminal").invoke(console);
    } catch (ReflectiveOperationException beforeJava22) {
      return true;
    }
  }

  /** Whether a terminal is there, and has no pending input that is meant for a later command. */
  static boolean canAsk() {
    try {
      return hasTerminal() && System.in.available() <= "yes\n".length();
    } catch (IOException unreadable) {
      return false;
    }
  }

  /**
   * Returns whether the answer is yes, or missing: scripts may run on a terminal too. A daemon
   * thread reads it. Needs a terminal.
   */
  static boolean confirm(String question, AdminCommand command) throws InterruptedException {
    command.write(
        question + " Without any input, it continues in " + ANSWER_SECONDS + " s. [y/N] ");
    Console console = Objects.requireNonNull(System.console());
    FutureTask<String> answer =
        new FutureTask<>(() -> Objects.requireNonNullElse(console.readLine(), "y"));
    Thread reader = new Thread(answer, "holdfast-question");
    reader.setDaemon(true);
    reader.start();
    try {
      return answer.get(ANSWER_SECONDS, TimeUnit.SECONDS).strip().matches("(?i)y(es)?");
    } catch (ExecutionException | TimeoutException unanswered) {
      command.print("");
      return true;
    }
  }
}
