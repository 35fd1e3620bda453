package dev.holdfast.spring.template;

import dev.holdfast.PartitionGroup;
import dev.holdfast.PartitionWorker;
import dev.holdfast.Partitions;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spring.HoldfastPartitionGroup;
import dev.holdfast.spring.partition.IdleMember;
import dev.holdfast.spring.partition.ManagedMember;
import dev.holdfast.spring.partition.PartitionMembers;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A group of {@code HoldfastTemplate.partitions}. It checks its arguments without a client, which
 * may itself depend on the calling bean. Immutable.
 *
 * @param members null without an application, which is then never ready
 * @param name without the prefix
 * @param timeout null for the client's default
 */
public record TemplatePartitions(
    Locking locking,
    @Nullable PartitionMembers members,
    String name,
    int count,
    @Nullable Duration timeout,
    boolean isFenced)
    implements HoldfastPartitionGroup {

  /**
   * How a {@link Locking} runs a group.
   *
   * @param group called before each join
   */
  public record Plan(String fullName, Supplier<PartitionGroup> group, PartitionWorker worker) {}

  public TemplatePartitions {
    if (count < 1 || count > COUNT_MAX) {
      throw new IllegalArgumentException(
          "A group has 1 to " + COUNT_MAX + " partitions, not " + count);
    }
  }

  @Override
  public HoldfastPartitionGroup fenced() {
    return new TemplatePartitions(locking, members, name, count, timeout, /* isFenced= */ true);
  }

  @Override
  public HoldfastPartitionGroup stopTimeout(Duration time) {
    if (Objects.requireNonNull(time, "timeout").isNegative() || time.isZero()) {
      throw new IllegalArgumentException(
          "The stop timeout must be positive, not " + DurationText.of(time));
    }
    return new TemplatePartitions(locking, members, name, count, time, isFenced);
  }

  @Override
  public Partitions start(PartitionWorker worker) {
    Plan plan = locking.plan(this, Objects.requireNonNull(worker, "worker"));
    Partitions idle = new IdleMember(plan.fullName, count);
    if (members == null) {
      return idle;
    }
    Supplier<PartitionGroup> group =
        timeout == null ? plan.group : () -> plan.group.get().stopTimeout(timeout);
    return members.add(new ManagedMember(members, group, plan.worker, idle));
  }

  @Override
  public String toString() {
    return "HoldfastPartitionGroup[" + name + " with " + count + " partitions]";
  }
}
