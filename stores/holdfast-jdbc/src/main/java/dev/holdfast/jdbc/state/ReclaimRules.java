package dev.holdfast.jdbc.state;

import dev.holdfast.spi.Request;
import java.util.List;

/**
 * Writes a grant again that a promoted standby lacks.
 *
 * <p>That is safe if the standby's copy of the row is older than the grant: nothing can have ended
 * the grant or followed it. Writes during the pause raise the version without granting, so each
 * leaves a line with the version before them. A write of release 0.9.0, which may have granted,
 * outdates that line.
 */
public final class ReclaimRules {

  /** The field of that line with the earlier version. */
  static final String BEFORE_PAUSE = "before";

  /** The field of that line with the version that it belongs to. */
  static final String VERSION = "version";

  private ReclaimRules() {}

  static long versionBeforePause(Row row) {
    return row.history().stream()
        .filter(line -> line.has(BEFORE_PAUSE) && line.number(VERSION) == row.version())
        .mapToLong(line -> line.number(BEFORE_PAUSE))
        .findAny()
        .orElse(row.version());
  }

  /** Whether a grant that the row lacks can be written again, if grants are paused. */
  public static boolean isReclaimable(Row row, Entry grant, long now) {
    return versionBeforePause(row) < grant.sequence()
        && !grant.isPastDeadline(now)
        && row.entries().stream()
            .noneMatch(
                other -> conflict(row.key(), grant, other) && other.sequence() > grant.sequence());
  }

  private static boolean conflict(RowKey key, Entry grant, Entry other) {
    return key.isLock()
        && other.granted()
        && (grant.units() == Request.ALL || other.units() == Request.ALL);
  }

  /**
   * Restores a {@linkplain #isReclaimable reclaimable} grant. Earlier holders that conflict with it
   * had given way. Permits need no count, and may exceed it until the lost releases are repeated.
   */
  public static void reclaim(MutableRow row, Entry grant) {
    boolean exclusive = grant.units() == Request.ALL;
    for (Entry other : List.copyOf(row.entries())) {
      if (!conflict(row.key(), grant, other)) {
        continue;
      }
      if (exclusive) {
        row.remove(other);
      } else {
        // The writer has either downgraded, or will repeat its release.
        row.put(other.with("units", 1));
      }
    }
    row.observeSequence(grant.sequence());
    LockRules.setFence(row, grant, grant.sequence());
    row.put(grant);
  }
}
