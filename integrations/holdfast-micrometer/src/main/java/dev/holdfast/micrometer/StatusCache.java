package dev.holdfast.micrometer;

import dev.holdfast.ClientStatus;
import dev.holdfast.LockClient;
import dev.holdfast.LockKind;
import dev.holdfast.PartitionStatus;
import dev.holdfast.store.codec.MemberNote;
import io.micrometer.core.instrument.Clock;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Caches the client's status briefly, so that all gauges of one scrape share one snapshot. */
final class StatusCache {

  private static final long MAX_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private record Sample(
      Map<String, List<PartitionStatus>> membersByGroup, ClientStatus status, long atNanos) {}

  private final LockClient client;
  private final Clock clock;
  // Replaced by any thread that finds it expired. A race only computes the status twice.
  private volatile @Nullable Sample last;

  StatusCache(LockClient client, Clock clock) {
    this.client = client;
    this.clock = clock;
  }

  ClientStatus get() {
    return sample().status();
  }

  /** This client's running members of a partition group. */
  List<PartitionStatus> members(String group) {
    return sample().membersByGroup().getOrDefault(group, List.of());
  }

  /** The leases, except those that members of partition groups hold for as long as they run. */
  Stream<ClientStatus.Held> heldOutsidePartitions() {
    Sample sample = sample();
    Set<String> groups = sample.membersByGroup().keySet();
    return sample.status().held().stream().filter(lease -> !isOfMember(lease, groups));
  }

  /** The note tells a member's lease from the application's own lease on a similar name. */
  private static boolean isOfMember(ClientStatus.Held lease, Set<String> groups) {
    if (groups.isEmpty() || lease.kind() != LockKind.LOCK) {
      return false;
    }
    String group = lease.name().substring(0, Math.max(0, lease.name().lastIndexOf('/')));
    return groups.contains(group)
        && (lease.name().equals(MemberNote.memberLock(group))
            ? MemberNote.parse(lease.note()).isPresent()
            : MemberNote.isOwnerNote(lease.note()));
  }

  /** The running members by group, without the cache. */
  Map<String, List<PartitionStatus>> readMembers() {
    // An application's test may have a mocked client, which returns null.
    List<PartitionStatus> members = Objects.requireNonNullElse(client.partitionStatus(), List.of());
    return members.stream().collect(Collectors.groupingBy(PartitionStatus::name));
  }

  private Sample sample() {
    long nowNanos = clock.monotonicTime();
    Sample sample = last;
    if (sample == null || nowNanos - sample.atNanos() > MAX_AGE_NANOS) {
      // The members first, or the old leases of one that is just leaving would not be recognized.
      sample = new Sample(readMembers(), client.status(), nowNanos);
      last = sample;
    }
    return sample;
  }
}
