package dev.holdfast.engine.partition;

import dev.holdfast.ClientClosedException;
import dev.holdfast.PartitionGroup;
import dev.holdfast.PartitionWorker;
import dev.holdfast.Partitions;
import dev.holdfast.engine.lease.LeaseServices;
import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.DurationText;
import dev.holdfast.store.codec.MemberNote;
import dev.holdfast.store.support.Blocking;
import dev.holdfast.store.support.ClientThreads;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/** A group's name and options, from which members are started. Immutable. */
public record EngineGroup(
    LeaseServices client,
    ClientThreads threads,
    Members members,
    String name,
    int count,
    Duration stopTimeout)
    implements PartitionGroup {

  /** Half of the client's default shutdown timeout, so that an interrupted worker can finish. */
  public static final Duration DEFAULT_STOP_TIMEOUT = Duration.ofSeconds(10);

  public EngineGroup {
    if (count < 1 || count > COUNT_MAX) {
      throw new IllegalArgumentException(
          "A group has 1 to " + COUNT_MAX + " partitions, not " + count);
    }
  }

  @Override
  public PartitionGroup stopTimeout(Duration timeout) {
    if (Objects.requireNonNull(timeout, "timeout").isNegative() || timeout.isZero()) {
      throw new IllegalArgumentException(
          "The stop timeout must be positive, not " + DurationText.of(timeout));
    }
    Duration capped = Duration.ofNanos(Waits.checkedNanos(timeout));
    return new EngineGroup(client, threads, members, name, count, capped);
  }

  @Override
  public Partitions start(PartitionWorker worker) {
    Member member = newMember(new SecureRandom().nextLong(), worker);
    // Bounded by the timeouts of one acquisition, one query and one release.
    Optional<String> refusal = Blocking.join(member.start());
    if (refusal.isPresent()) {
      throw new IllegalStateException("Partitions '" + name + "': " + refusal.get());
    }
    client.context().callbacks().notifyListeners(listener -> listener.onPartitionsStarted(name));
    return member;
  }

  Member newMember(long id, PartitionWorker worker) {
    Objects.requireNonNull(worker, "worker");
    long sinceMillis = Math.max(0, client.context().time().wallMillis());
    MemberNote note = new MemberNote(MemberNote.Kind.MEMBER, id, sinceMillis, count);
    ClassLoader loader = Thread.currentThread().getContextClassLoader();
    Member member =
        new Member(new MemberContext(client, threads, name, note, stopTimeout, worker, loader));
    if (!members.add(member)) {
      throw new ClientClosedException(
          "Partitions '" + name + "' can't be started: the lock client is closed or shutting down",
          name,
          client.store(),
          null);
    }
    return member;
  }

  @Override
  public String toString() {
    return "PartitionGroup[" + name + " with " + count + " partitions in " + client.store() + "]";
  }
}
