package dev.holdfast.cli.admin;

import dev.holdfast.CredentialsSupplier;
import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import dev.holdfast.LockClientBuilder;
import dev.holdfast.cli.report.ExitCode;
import dev.holdfast.cli.report.JsonLine;
import dev.holdfast.cli.report.NoticeLoggerFinder;
import dev.holdfast.cli.report.Printable;
import dev.holdfast.cli.report.TextNotices;
import dev.holdfast.cli.report.Verbosity;
import dev.holdfast.cli.run.Failure;
import dev.holdfast.embedded.EmbeddedRedisException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * Runs an administrative subcommand: connects to the store, runs a {@link Task}, and maps failures
 * to a message and an exit code. Results go to standard output, everything else to standard error.
 */
public final class AdminCommand {

  /** The work of one subcommand. It prints its results through the {@link AdminCommand}. */
  @FunctionalInterface
  public interface Task {

    /**
     * Runs the subcommand with a connected client.
     *
     * @return the exit code
     */
    ExitCode run(LockClient client, AdminCommand command) throws InterruptedException;

    /** Adjusts the client before it connects. */
    default void configure(LockClientBuilder builder) {}
  }

  private static final String NO_EMBEDDED_SERVER =
      "no --url, and no embedded Redis is running for this user";

  private static final int S_IFMT = 0xF000;
  private static final int S_IFIFO = 0x1000;
  private static final int S_IFSOCK = 0xC000;

  private final boolean json;
  private final PrintStream out;
  private final PrintStream err;
  private final Suggestions suggestions;
  private boolean embedded;

  /**
   * Creates the command.
   *
   * @param json whether to print results as JSON lines
   */
  public AdminCommand(boolean json, PrintStream out, PrintStream err) {
    this(json, out, err, Suggestions.NONE);
  }

  /** Creates a command whose suggested commands have connection options. */
  public AdminCommand(boolean json, PrintStream out, PrintStream err, Suggestions suggestions) {
    this.suggestions = suggestions;
    this.json = json;
    this.out = out;
    this.err = err;
  }

  /**
   * Connects, runs the task and disconnects.
   *
   * @param url the store; empty for the embedded one
   * @param previousUrl the previous store during a move
   * @param credentials overrides the password in the URL
   * @param sources where the connection settings came from, for errors
   * @return the exit code
   */
  public int run(
      Optional<String> url,
      Optional<String> previousUrl,
      Optional<CredentialsSupplier> credentials,
      String sources,
      Task task)
      throws InterruptedException {
    Optional<AdminConnection> opened = Optional.empty();
    try {
      embedded = url.isEmpty();
      opened =
          AdminConnection.open(
              url,
              builder -> {
                previousUrl.ifPresent(builder::previousStore);
                credentials.ifPresent(builder::credentials);
                task.configure(builder);
              });
      if (opened.isEmpty()) {
        return fail(ExitCode.NO_MATCH, NO_EMBEDDED_SERVER);
      }
      ExitCode code = task.run(opened.get().client(), this);
      if (code == ExitCode.UNAVAILABLE && !json && !embedded) {
        // doctor reports a failure to connect as a finding, not as an exception.
        printNotice(sources);
      }
      return isOutputClosed() && !isOutputAPipe()
          ? fail(ExitCode.INTERNAL, "cannot write to standard output")
          : code.code();
    } catch (IllegalArgumentException | EmbeddedRedisException | HoldfastException e) {
      Failure failure = opened.isEmpty() ? Failure.ofConnecting(e, sources) : Failure.of(e);
      return fail(failure.code(), failure.message());
    } finally {
      out.flush();
      opened.ifPresent(AdminConnection::close);
    }
  }

  boolean usesEmbeddedStore() {
    return embedded;
  }

  Suggestions suggestions() {
    return suggestions;
  }

  boolean isJson() {
    return json;
  }

  /** Prints one line of the result. */
  void print(String line) {
    out.print(line + "\n");
  }

  /** Prints a JSON object on one line. */
  void print(Map<String, ?> object) {
    print(JsonLine.of(object));
  }

  /** Prints and flushes, without a line terminator. */
  void write(String text) {
    out.print(text);
    out.flush();
  }

  /** Flushes, and returns whether a write has failed, as it does once a pipe's reader exits. */
  boolean isOutputClosed() {
    return out.checkError();
  }

  /**
   * Whether standard output is a pipe, or a socket as in some shells. A reader such as {@code head}
   * may close it early, which is not an error.
   */
  private static boolean isOutputAPipe() {
    try {
      int type = (int) Files.getAttribute(Path.of("/dev/stdout"), "unix:mode") & S_IFMT;
      return type == S_IFIFO || type == S_IFSOCK;
    } catch (IOException | UnsupportedOperationException unknown) {
      return true;
    }
  }

  /** Discards the library's log, for a command that displays connection problems itself. */
  static void muteLog() {
    PrintStream discard =
        new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
    NoticeLoggerFinder.sendTo(new TextNotices(discard, Verbosity.NORMAL), Verbosity.NORMAL);
  }

  /** Prints a message on standard error, after flushing standard output. */
  void printNotice(String message) {
    out.flush();
    err.print("holdfast: " + Printable.lines(message) + "\n");
    err.flush();
  }

  private int fail(ExitCode code, String message) {
    // The message may quote a lock name that contains a line break.
    printNotice(Printable.text(message));
    return code.code();
  }
}
