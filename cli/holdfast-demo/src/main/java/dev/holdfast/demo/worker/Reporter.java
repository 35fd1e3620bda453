package dev.holdfast.demo.worker;

import dev.holdfast.demo.event.Event;
import dev.holdfast.demo.event.EventType;
import java.io.PrintStream;

/** Reports events on standard output, one per line. Thread-safe. */
final class Reporter {

  private final String lane;
  private final PrintStream out;

  Reporter(String lane, PrintStream out) {
    this.lane = lane;
    this.out = out;
  }

  void report(EventType type) {
    report(type, "");
  }

  void report(EventType type, Object detail) {
    // A single write, so that lines of two threads do not interleave.
    out.print(Event.now(lane, type, detail.toString()).line() + "\n");
    out.flush();
  }
}
