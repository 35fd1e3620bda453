package dev.holdfast.engine.partition;

import java.util.Arrays;
import java.util.List;

/**
 * Assigns partitions to members, by rendezvous hashing with a quota for each member. This is a
 * stored format: releases that computed different results would leave partitions without an owner.
 */
final class Assignment {

  private static final int MEMBER_BITS = 22;
  private static final int PARTITION_BITS = 10;

  private Assignment() {}

  /**
   * Returns the id of each partition's owner.
   *
   * @param members at least one id, oldest first
   */
  static long[] owners(List<Long> members, int count) {
    // The oldest members take the remainder, so a newcomer takes nothing that it need not.
    int sharing = Math.min(members.size(), count);
    int[] quotas = new int[sharing];
    Arrays.setAll(quotas, member -> count / sharing + (member < count % sharing ? 1 : 0));

    // Each pair is one number that sorts by score, then by partition, and then by member.
    long[] pairs = new long[sharing * count];
    for (int member = 0; member < sharing; member++) {
      for (int partition = 0; partition < count; partition++) {
        long score = score(members.get(member), partition);
        pairs[member * count + partition] =
            (((score << PARTITION_BITS) | partition) << MEMBER_BITS) | member;
      }
    }
    Arrays.sort(pairs);

    long[] owners = new long[count];
    boolean[] assigned = new boolean[count];
    for (long pair : pairs) {
      int member = (int) (pair & ((1 << MEMBER_BITS) - 1));
      int partition = (int) ((pair >>> MEMBER_BITS) & ((1 << PARTITION_BITS) - 1));
      if (!assigned[partition] && quotas[member] > 0) {
        assigned[partition] = true;
        quotas[member]--;
        owners[partition] = members.get(member);
      }
    }
    return owners;
  }

  /** The highest 31 bits of an output of SplitMix64, seeded with the member's id. */
  private static long score(long member, int partition) {
    long mixed = member + (partition + 1) * 0x9E3779B97F4A7C15L;
    mixed = (mixed ^ (mixed >>> 30)) * 0xBF58476D1CE4E5B9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94D049BB133111EBL;
    return (mixed ^ (mixed >>> 31)) >>> 33;
  }
}
