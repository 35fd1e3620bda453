package dev.holdfast.engine.activity;

import dev.holdfast.engine.activity.Activity.Hold;
import dev.holdfast.engine.activity.Activity.Wait;
import dev.holdfast.engine.activity.Cycle.Member;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** One bounded breadth-first search of the wait-for graph. Confined to one thread. */
final class CycleSearch {
  private static final int CYCLES_MAX = 20;
  private static final int STEPS_MAX = 200_000;

  private record Trail(Member last, @Nullable Trail before) {}

  private final Map<String, List<Member>> blockedHolders = new TreeMap<>();
  private int steps;

  private CycleSearch(Collection<Activity> reports) {
    for (Activity report : reports) {
      Map<Long, Wait> byThread = new HashMap<>();
      report.waits().forEach(wait -> byThread.put(wait.thread(), wait));
      for (Hold hold : report.holds()) {
        Wait wait = byThread.get(hold.thread());
        // A thread that waits for its own Lease has usually passed it to another thread.
        if (wait != null && (hold.owned() || !wait.name().equals(hold.name()))) {
          blockedHolders
              .computeIfAbsent(hold.name(), name -> new ArrayList<>())
              .add(new Member(report.session(), report.version(), hold, wait));
        }
      }
    }
  }

  /** Finds a shortest cycle through each selected thread, preferring one that can be certain. */
  static List<Cycle> find(Map<String, Activity> reports, Predicate<Member> selected) {
    CycleSearch search = new CycleSearch(reports.values());
    List<Member> starts =
        search.blockedHolders.values().stream().flatMap(List::stream).filter(selected).toList();
    List<Cycle> cycles = new ArrayList<>();
    Set<String> covered = new HashSet<>();
    for (boolean certainOnly : List.of(true, false)) {
      for (Member start : starts) {
        Cycle cycle =
            cycles.size() == CYCLES_MAX || covered.contains(start.waitId())
                ? null
                : search.through(start, certainOnly);
        if (cycle != null) {
          cycles.add(cycle);
          cycle.members().forEach(member -> covered.add(member.waitId()));
        }
      }
    }
    return cycles;
  }

  private @Nullable Cycle through(Member start, boolean certainOnly) {
    Set<String> visited = new HashSet<>(Set.of(start.waitId()));
    Queue<Trail> trails = new ArrayDeque<>(List.of(new Trail(start, null)));
    while (!trails.isEmpty() && steps < STEPS_MAX) {
      Trail trail = trails.remove();
      Wait wait = trail.last.waiting();
      for (Member holder : blockedHolders.getOrDefault(wait.name(), List.of())) {
        steps++;
        if (certainOnly && !holder.certainlyBlocks(wait)) {
          continue;
        }
        if (trail.before != null && holder.equals(start)) {
          return toCycle(trail);
        }
        if (visited.add(holder.waitId())) {
          trails.add(new Trail(holder, trail));
        }
      }
    }
    return null;
  }

  private static Cycle toCycle(Trail trail) {
    List<Member> members = new ArrayList<>();
    for (Trail rest = trail; rest != null; rest = rest.before) {
      members.add(rest.last);
    }
    Collections.reverse(members);
    return new Cycle(members);
  }
}
