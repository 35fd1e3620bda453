package dev.holdfast.demo.picture;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/**
 * The timeline of one demo variant. A variant is a run with one lock implementation.
 *
 * @param title the variant's title
 * @param verdict a summary of the outcome
 * @param passed whether the outcome is correct
 * @param seconds the duration
 * @param lanes the rows, from top to bottom
 * @param tokens all fencing tokens in ascending order; the picture numbers them from 1
 */
public record Timeline(
    String title,
    String verdict,
    boolean passed,
    double seconds,
    List<Swimlane> lanes,
    List<Long> tokens) {

  /** Copies the lists. */
  public Timeline {
    lanes = List.copyOf(lanes);
    tokens = List.copyOf(tokens);
  }

  /** Maps the token numbers in the picture to the full tokens; empty if there are none. */
  String tokenLegend() {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < tokens.size(); i++) {
      text.append(i == 0 ? "token " : ", ").append(i + 1).append(" = ").append(tokens.get(i));
    }
    return text.toString();
  }

  /** The intervals in which at least two workers assumed that they held the lock. */
  List<Bar> overlaps() {
    TreeSet<Double> times = new TreeSet<>();
    for (Swimlane lane : lanes) {
      for (Bar bar : lane.bars()) {
        times.add(bar.from());
        times.add(bar.to());
      }
    }
    List<Bar> overlaps = new ArrayList<>();
    for (double from : times) {
      Double to = times.higher(from);
      if (to != null && countAssumedHolders((from + to) / 2) > 1) {
        Bar last = overlaps.isEmpty() ? null : overlaps.get(overlaps.size() - 1);
        boolean extendsLast = last != null && last.to() == from;
        if (extendsLast) {
          overlaps.remove(overlaps.size() - 1);
        }
        overlaps.add(
            new Bar(
                Bar.Kind.ASSUMED_HELD, extendsLast && last != null ? last.from() : from, to, ""));
      }
    }
    return overlaps;
  }

  private long countAssumedHolders(double time) {
    return lanes.stream().filter(lane -> lane.isIn(Bar.Kind.ASSUMED_HELD, time)).count();
  }

  /** The same events on an axis of another length, so that timelines can share a scale. */
  public Timeline withSeconds(double axisSeconds) {
    return new Timeline(title, verdict, passed, axisSeconds, lanes, tokens);
  }
}
