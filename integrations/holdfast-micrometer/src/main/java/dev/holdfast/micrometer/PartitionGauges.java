package dev.holdfast.micrometer;

import dev.holdfast.PartitionStatus;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;

/**
 * The gauges of one client's partition groups, which read zero while it runs no member. The
 * watching thread and the listeners' thread register them; this object guards the mutable fields.
 */
final class PartitionGauges {

  static final int GROUPS_MAX = 100;

  private static final Logger LOGGER = System.getLogger(LockMetrics.class.getName());

  private final MeterRegistry registry;
  private final Tags storeTags;
  private final StatusCache statusCache;

  private final Map<String, List<Gauge>> gaugesByGroup = new HashMap<>();
  private boolean warned;

  PartitionGauges(MeterRegistry registry, Tags storeTags, StatusCache statusCache) {
    this.registry = registry;
    this.storeTags = storeTags;
    this.statusCache = statusCache;
  }

  /** Registers the gauges of the running groups that have none yet. */
  synchronized void register() {
    Set<String> running = statusCache.readMembers().keySet();
    for (String group : running) {
      if (!gaugesByGroup.containsKey(group) && makeRoom(running)) {
        gaugesByGroup.put(group, gaugesOf(group));
      }
    }
  }

  /** At the limit, removes the gauges of the groups that this client has left. */
  private boolean makeRoom(Set<String> running) {
    if (gaugesByGroup.size() == GROUPS_MAX) {
      gaugesByGroup.forEach((group, gauges) -> {
        if (!running.contains(group)) {
          gauges.forEach(registry::remove);
        }
      });
      gaugesByGroup.keySet().retainAll(running);
    }
    boolean hasRoom = gaugesByGroup.size() < GROUPS_MAX;
    if (!hasRoom && !warned) {
      warned = true;
      LOGGER.log(
          Level.WARNING,
          "A client runs more than {0} partition groups. The others have no meters",
          GROUPS_MAX);
    }
    return hasRoom;
  }

  /** The names avoid the suffixes that Prometheus reserves, such as "count" and "total". */
  private List<Gauge> gaugesOf(String group) {
    return List.of(
        gauge(
            "holdfast.partitions.configured",
            "The number of partitions in the group",
            group,
            members -> members.stream().mapToInt(PartitionStatus::count).max().orElse(0)),
        gauge(
            "holdfast.partitions.owned",
            "Partitions whose leases this process holds",
            group,
            members -> members.stream().mapToInt(member -> member.owned().size()).sum()),
        gauge(
            "holdfast.partitions.failing",
            "Workers in this process that have thrown within a minute, or do not stop",
            group,
            members -> members.stream().mapToInt(member -> member.failing().size()).sum()),
        gauge(
            "holdfast.partitions.members",
            "The members that share the partitions, as this process last saw",
            group,
            members -> members.stream().mapToInt(PartitionStatus::members).max().orElse(0)));
  }

  private Gauge gauge(
      String name, String description, String group, ToIntFunction<List<PartitionStatus>> value) {
    return Gauge.builder(name, () -> value.applyAsInt(statusCache.members(group)))
        .description(description)
        .tags(storeTags)
        // Not "group" or "name", which Prometheus renames if the scraped target has such a label.
        .tag("partition.group", group)
        .register(registry);
  }
}
