package dev.holdfast.demo.picture;

import dev.holdfast.demo.event.Event;
import dev.holdfast.demo.event.EventType;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/** Builds a {@link Timeline} from events. */
public final class TimelineBuilder {

  /** Blank space after the last event, as a fraction of the duration. */
  private static final double MARGIN = 0.03;

  private final List<Event> events;
  private final long startMicros;
  private final LongPredicate isStaleWrite;
  private final double seconds;
  private final List<Long> tokens;

  /**
   * Creates a builder.
   *
   * @param events sorted by time
   * @param startMicros the origin of the time axis
   * @param isStaleWrite whether the write with a given number overwrote an update that its writer
   *     had not read
   */
  public TimelineBuilder(List<Event> events, long startMicros, LongPredicate isStaleWrite) {
    this.events = List.copyOf(events);
    this.startMicros = startMicros;
    this.isStaleWrite = isStaleWrite;
    this.seconds =
        events.stream().mapToDouble(this::seconds).max().orElse(0) * (1 + MARGIN) + MARGIN;
    this.tokens =
        events.stream()
            .filter(event -> event.type() == EventType.ACQUIRED && event.number(0) != 0)
            .map(event -> event.number(0))
            .distinct()
            .sorted()
            .toList();
  }

  private double seconds(Event event) {
    return Math.max(0, (event.micros() - startMicros) / 1e6);
  }

  /** Builds the timeline with the named lanes. */
  public Timeline build(String title, String verdict, boolean passed, List<String> names) {
    List<Swimlane> lanes = names.stream().map(this::lane).toList();
    return new Timeline(title, verdict, passed, seconds, lanes, tokens);
  }

  private Swimlane lane(String name) {
    List<Bar> bars = new ArrayList<>();
    List<Mark> marks = new ArrayList<>();
    @Nullable Bar waiting = null;
    @Nullable Bar assumedHeld = null;
    @Nullable Bar paused = null;
    @Nullable Bar storeHolder = null;
    for (Event event : events) {
      if (!event.lane().equals(name)) {
        continue;
      }
      double now = seconds(event);
      switch (event.type()) {
        case REQUESTED -> waiting = openBar(Bar.Kind.WAITING, now, "");
        case ACQUIRED -> {
          waiting = closeBar(bars, waiting, now);
          assumedHeld = openBar(Bar.Kind.ASSUMED_HELD, now, tokenLabel(event.number(0)));
        }
        case RELEASING -> assumedHeld = closeBar(bars, assumedHeld, now);
        case PAUSED -> paused = openBar(Bar.Kind.PAUSED, now, "stopped");
        case RESUMED -> paused = closeBar(bars, paused, now);
        case HOLDER_CHANGED -> {
          storeHolder = closeBar(bars, storeHolder, now);
          if (!event.detail().isEmpty()) {
            storeHolder = openBar(Bar.Kind.HOLDER, now, event.detail());
          }
        }
        case LOST, WRITE_REJECTED -> {
          assumedHeld = closeBar(bars, assumedHeld, now);
          marks.add(mark(event, now));
        }
        case KILLED -> {
          waiting = closeBar(bars, waiting, now);
          assumedHeld = closeBar(bars, assumedHeld, now);
          storeHolder = closeBar(bars, storeHolder, now);
          marks.add(mark(event, now));
        }
        case WROTE, RECLAIMED, NOT_GRANTED, DELETED_AFTER_RESTART, PROMOTED ->
            marks.add(mark(event, now));
        default -> {
          // Printed in the event log, but not drawn.
        }
      }
    }
    closeBar(bars, waiting, seconds);
    closeBar(bars, assumedHeld, seconds);
    closeBar(bars, paused, seconds);
    closeBar(bars, storeHolder, seconds);
    return new Swimlane(name, bars, marks);
  }

  private static Bar openBar(Bar.Kind kind, double now, String label) {
    return new Bar(kind, now, now, label);
  }

  /**
   * Ends the bar, if one is open, and adds it to the list. Returns null to clear the caller's
   * variable.
   */
  private static @Nullable Bar closeBar(List<Bar> bars, @Nullable Bar bar, double now) {
    if (bar != null) {
      bars.add(new Bar(bar.kind(), bar.from(), now, bar.label()));
    }
    return null;
  }

  private String tokenLabel(long token) {
    return token == 0 ? "" : "token " + (tokens.indexOf(token) + 1);
  }

  private Mark mark(Event event, double now) {
    return switch (event.type()) {
      case WROTE -> {
        long writeNumber = event.number(0);
        long writtenValue = event.number(2);
        Mark.Kind kind = isStaleWrite.test(writeNumber) ? Mark.Kind.STALE_WRITE : Mark.Kind.WRITE;
        yield new Mark(kind, now, "writes " + writtenValue);
      }
      case WRITE_REJECTED -> new Mark(Mark.Kind.WRITE_REJECTED, now, "refused");
      case LOST -> new Mark(Mark.Kind.LOST, now, "lease lost");
      case RECLAIMED -> new Mark(Mark.Kind.RECLAIMED, now, "reclaims");
      case NOT_GRANTED -> new Mark(Mark.Kind.NOT_GRANTED, now, "not granted");
      case DELETED_AFTER_RESTART -> new Mark(Mark.Kind.DELETED_AFTER_RESTART, now, "DEL");
      case PROMOTED -> new Mark(Mark.Kind.PROMOTED, now, "takes over");
      default -> new Mark(Mark.Kind.KILLED, now, "killed");
    };
  }
}
