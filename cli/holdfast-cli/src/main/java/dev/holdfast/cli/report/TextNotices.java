package dev.holdfast.cli.report;

import dev.holdfast.LockView;
import dev.holdfast.LossReason;
import dev.holdfast.embedded.ServerProgram;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.BooleanSupplier;

/** Prints the progress of {@code holdfast run} as human-readable lines. */
public final class TextNotices implements Notices {

  private static final Duration LONG_WAIT = Duration.ofSeconds(2);

  private final PrintStream out;
  private final Verbosity verbosity;

  public TextNotices(PrintStream out, Verbosity verbosity) {
    this.out = out;
    this.verbosity = verbosity;
  }

  private void print(Verbosity required, String message) {
    if (verbosity.compareTo(required) >= 0) {
      // A single write, so that lines of two processes on one terminal do not interleave.
      out.print("holdfast: " + Printable.text(message) + "\n");
      out.flush();
    }
  }

  @Override
  public void embeddedServer(String address, boolean startedHere, BooleanSupplier bundled) {
    if (verbosity.compareTo(Verbosity.NORMAL) < 0) {
      return;
    }
    print(
        Verbosity.NORMAL,
        "no --url, so this uses %s embedded Redis at %s, shared by your commands on this machine"
                .formatted(startedHere ? "a new" : "the running", address)
            + (bundled.getAsBoolean() ? "; it is " + ServerProgram.BUNDLED_NOTICE : ""));
  }

  @Override
  public void waiting(String lock, Duration waited, Optional<LockView> view, OptionalInt position) {
    StringBuilder text =
        new StringBuilder("waiting for '" + Printable.text(lock) + "' for " + seconds(waited));
    view.ifPresentOrElse(
        lockView -> describe(text, lockView, position),
        () -> text.append("; the store does not answer"));
    print(Verbosity.NORMAL, text.toString());
  }

  private static void describe(StringBuilder text, LockView view, OptionalInt position) {
    if (!view.holders().isEmpty()) {
      LockView.Holder holder = view.holders().get(0);
      Instant since = holder.since();
      text.append("; held by ").append(Printable.text(holder.describe()));
      // The epoch means that the store does not record the time.
      if (!since.equals(Instant.EPOCH)) {
        text.append(" since ")
            .append(DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT).format(local(since)))
            .append(" (for ")
            .append(seconds(Duration.between(since, Instant.now())))
            .append(')');
      }
    }
    position.ifPresent(number ->
        text.append("; place ")
            .append(number)
            .append(" of ")
            .append(view.queue().size())
            .append(" in the queue"));
  }

  private static ZonedDateTime local(Instant time) {
    return time.atZone(ZoneId.systemDefault());
  }

  @Override
  public void acquired(String lock, long fencingToken, String store, Duration waited) {
    boolean waitWasReported = waited.compareTo(LONG_WAIT) >= 0;
    print(
        waitWasReported ? Verbosity.NORMAL : Verbosity.VERBOSE,
        "holding '%s' after %s, token %d, store %s"
            .formatted(lock, seconds(waited), fencingToken, store));
  }

  @Override
  public void lockLostOrExpiring(String lock, Optional<LossReason> reason, Duration killIn) {
    print(
        Verbosity.QUIET,
        "the lock '%s' is lost (%s): the command was sent TERM, and KILL follows in %d ms"
            .formatted(
                lock,
                reason.map(TextNotices::reasonText).orElse("its lease is about to expire"),
                killIn.toMillis()));
  }

  private static String reasonText(LossReason reason) {
    return switch (reason) {
      case EXPIRED -> "its lease expired";
      case STORE_SAID -> "the store has no record of its lease";
      case TAKEN -> "another client holds it";
      case REVOKED -> "an operator revoked it";
      case REVOKED_BY_FORCE -> "an operator revoked it by force";
    };
  }

  @Override
  public void commandEnded(String lock, int exitCode) {
    print(Verbosity.VERBOSE, "the command ended with exit code " + exitCode);
  }

  @Override
  public void released(String lock) {
    print(Verbosity.VERBOSE, "released '" + lock + "'");
  }

  @Override
  public void releaseUnknown(String lock, String message) {
    print(Verbosity.NORMAL, message);
  }

  @Override
  public void failed(String lock, int exitCode, String message) {
    print(Verbosity.QUIET, message);
  }

  @Override
  public void busy(String lock, int exitCode, String message) {
    print(Verbosity.NORMAL, message);
  }

  @Override
  public void exclusionWarning(String message) {
    print(Verbosity.QUIET, "warning: " + message);
  }

  @Override
  public void log(System.Logger.Level level, String message) {
    Verbosity required =
        switch (level) {
          case ERROR -> Verbosity.QUIET;
          case WARNING -> Verbosity.NORMAL;
          default -> Verbosity.VERBOSE;
        };
    print(required, level.getName().toLowerCase(Locale.ROOT) + ": " + message);
  }

  private static String seconds(Duration duration) {
    return Math.max(0, duration.toSeconds()) + " s";
  }
}
