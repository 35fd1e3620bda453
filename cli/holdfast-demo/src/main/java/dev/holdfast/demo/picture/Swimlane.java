package dev.holdfast.demo.picture;

import java.util.Comparator;
import java.util.List;

/**
 * The timeline row of one process or server.
 *
 * @param name the process or server
 * @param bars its states, in any order
 * @param marks its events, sorted by time
 */
record Swimlane(String name, List<Bar> bars, List<Mark> marks) {

  Swimlane {
    // Sorted into drawing order: later bars cover earlier ones.
    bars = bars.stream().sorted(Comparator.comparing(Bar::kind)).toList();
    marks = List.copyOf(marks);
  }

  boolean isIn(Bar.Kind kind, double time) {
    return bars.stream().anyMatch(bar -> bar.kind() == kind && bar.covers(time));
  }
}
