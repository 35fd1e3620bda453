package dev.holdfast.demo.scenario;

import dev.holdfast.demo.event.DemoFailedException;
import dev.holdfast.demo.event.Event;
import java.io.PrintStream;
import java.util.Locale;

/** Prints one line for each event as it happens. Thread-safe. */
final class EventPrinter {

  private final PrintStream out;
  private final boolean naive;
  private long counterValue;
  private long startMicros;
  private boolean started;

  EventPrinter(PrintStream out, boolean naive) {
    this.out = out;
    this.naive = naive;
  }

  /** Starts printing, with times relative to {@code now}. Earlier events are not printed. */
  synchronized void start(long now) {
    startMicros = now;
    started = true;
  }

  synchronized void print(Event event) {
    String description = describe(event);
    if (started && !description.isEmpty()) {
      double seconds = (event.micros() - startMicros) / 1e6;
      // A single write, so that lines of two threads do not interleave.
      out.print(
          String.format(Locale.ROOT, "%7.2f s  %-8s %s%n", seconds, event.lane(), description));
      flushOrAbort(out);
    }
  }

  /** Flushes, and aborts the demo if the output has been closed. */
  static void flushOrAbort(PrintStream out) {
    if (out.checkError()) {
      throw new DemoFailedException("the output is closed", true);
    }
  }

  private String describe(Event event) {
    return switch (event.type()) {
      case REQUESTED -> "requests the lock";
      case NOT_GRANTED -> "is not granted the lock: " + event.detail();
      case ACQUIRED -> naive ? "has the lock" : "has the lock, token " + event.detail();
      case READ -> "reads " + event.detail();
      case ABOUT_TO_WRITE -> naive ? "is about to write" : "is about to write, isHeld() is true";
      case WROTE -> describeWrite(event);
      case WRITE_REJECTED ->
          "is refused by the database, which has accepted token " + event.detail();
      case LOST -> "is notified that its lease is lost";
      case RECLAIMED -> "reclaims its lease, which the new primary did not have";
      case RELEASING -> naive ? "releases the lock: DEL" : "releases the lock";
      case DELETED_AFTER_RESTART -> "cleans up after the crash: DEL";
      case STARTED -> "is restarted";
      case PAUSED -> "is stopped (SIGSTOP)";
      case RESUMED -> "resumes (SIGCONT)";
      case KILLED -> "is killed (SIGKILL)";
      case PROMOTED -> "is promoted to primary";
      case HOLDER_CHANGED ->
          event.detail().isEmpty() ? "nobody holds it" : event.detail() + " holds it";
      case NOTE -> event.detail();
      case READY, SESSION_OPENED, DONE -> "";
    };
  }

  private String describeWrite(Event event) {
    long readValue = event.number(1);
    long writtenValue = event.number(2);
    String description = "writes " + writtenValue;
    if (readValue != counterValue) {
      description += ", OVER A " + counterValue + " THAT IT HAS NEVER SEEN";
    }
    counterValue = writtenValue;
    return description;
  }
}
