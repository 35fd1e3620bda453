package dev.holdfast.engine.activity;

import dev.holdfast.LockCycle;
import dev.holdfast.engine.activity.Activity.Wait;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Logs each cycle of this client's threads once, when a later reading confirms it. Confined to the
 * monitor's current step.
 */
final class CycleLog {
  private static final Logger LOGGER = System.getLogger(CycleLog.class.getName());

  // Keyed by the wait of the cycle's first member, which is a thread of this client.
  private Map<String, Cycle> firstSeen = Map.of();
  private final List<Wait> logged = new ArrayList<>();

  boolean inCycle() {
    return !firstSeen.isEmpty();
  }

  void clear() {
    firstSeen = Map.of();
    logged.clear();
  }

  void onReading(Map<String, Activity> reports, String ownSession) {
    Activity own = reports.get(ownSession);
    if (own != null) {
      logged.removeIf(wait -> own.waits().stream().noneMatch(wait::isSameWait));
    }
    Map<String, Cycle> current = new HashMap<>();
    for (Cycle found : CycleSearch.find(reports, member -> member.session().equals(ownSession))) {
      Cycle.Member local = found.members().get(0);
      Cycle earlier = firstSeen.get(local.waitId());
      Cycle cycle = earlier != null && earlier.persistsIn(reports) ? earlier : found;
      current.put(local.waitId(), cycle);
      if (cycle.isConfirmedBy(reports) && logged.stream().noneMatch(local.waiting()::isSameWait)) {
        logged.add(local.waiting());
        LockCycle described = cycle.describe(reports);
        LOGGER.log(
            Level.WARNING,
            "Found a {0}. To break it, end one of these processes, or run: {1}",
            described.toString(),
            described.releaseCommand());
      }
    }
    firstSeen = current;
  }
}
