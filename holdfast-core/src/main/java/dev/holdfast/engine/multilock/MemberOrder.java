package dev.holdfast.engine.multilock;

import dev.holdfast.DistributedLock;
import dev.holdfast.engine.lease.LeaseServices;
import dev.holdfast.engine.lock.EngineLock;
import dev.holdfast.engine.queue.LockMode;
import dev.holdfast.spi.ResourceId;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The global order in which a multi-lock acquires its members (constituent locks): by kind, then by
 * the name's unsigned bytes. It must never change, or different versions of this library could
 * deadlock with each other.
 *
 * <p>Members of different clients are grouped by store address. That order is not global, because
 * programs may spell an address differently.
 */
final class MemberOrder {

  private static final int MEMBERS_MAX = 1024;

  private static final Comparator<EngineLock> ORDER =
      Comparator.comparing((EngineLock member) -> member.client().store())
          .thenComparing(member -> member.resource().kind())
          .thenComparing(
              member -> member.name().getBytes(StandardCharsets.UTF_8), Arrays::compareUnsigned);

  /**
   * Identifies duplicate members. The same lock through two clients is not a duplicate, because the
   * two clients compete for it.
   */
  private record Identity(LeaseServices client, ResourceId resource) {}

  private MemberOrder() {}

  /** Flattens nested multi-locks, removes duplicates and sorts. */
  static List<EngineLock> of(Collection<? extends DistributedLock> locks) {
    List<EngineLock> members = new ArrayList<>();
    Map<Identity, LockMode> modesByLock = new HashMap<>();
    for (DistributedLock lock : Objects.requireNonNull(locks, "members")) {
      for (EngineLock member : membersOf(lock)) {
        LockMode previousMode =
            modesByLock.putIfAbsent(
                new Identity(member.client(), member.resource()), member.mode());
        if (previousMode == null) {
          members.add(member);
        } else if (previousMode != member.mode()) {
          throw new IllegalArgumentException(
              "A multi-lock can't both read and write '" + member.name() + "'");
        }
      }
    }
    if (members.isEmpty() || members.size() > MEMBERS_MAX) {
      throw new IllegalArgumentException(
          "A multi-lock has 1 to " + MEMBERS_MAX + " members; these are " + members.size());
    }
    members.sort(ORDER);
    return List.copyOf(members);
  }

  private static List<EngineLock> membersOf(DistributedLock lock) {
    if (Objects.requireNonNull(lock, "member") instanceof EngineLock single) {
      return List.of(single);
    }
    if (lock instanceof MultiLock multiLock) {
      return multiLock.members();
    }
    throw new IllegalArgumentException(
        "A multi-lock accepts only locks created by a LockClient, not "
            + lock.getClass().getName());
  }
}
