package dev.holdfast.engine.partition;

import dev.holdfast.PartitionStatus;
import dev.holdfast.Partitions;
import dev.holdfast.engine.lease.LeaseHandle;
import dev.holdfast.engine.session.CallbackFutures;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.codec.MemberNote;
import dev.holdfast.store.support.Blocking;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One member of a group: follows the roster, and takes or gives up partitions. Its public methods
 * are thread-safe. Its state is confined to the loop, except for the volatile fields.
 */
final class Member implements Partitions, Membership.Listener {

  /** For an interrupted worker to return, and for the releases. */
  private static final Duration CLOSE_MARGIN = Duration.ofSeconds(5);

  private final MemberContext context;
  private final Membership membership;
  private final Suspension suspension;
  private final List<Slot> slots;
  private final CompletableFuture<Void> left = new CompletableFuture<>();

  private Settling settling = new Settling();
  private volatile List<Long> sharing = List.of();
  // Announces that this member is leaving; null until then.
  private @Nullable MemberEntry leavingEntry;
  private boolean drained;

  Member(MemberContext context) {
    this.context = context;
    this.membership = new Membership(context, this);
    this.suspension = new Suspension(context);
    this.slots =
        IntStream.range(0, context.count())
            .mapToObj(index -> new Slot(context, index, this::onRunEnded))
            .toList();
  }

  /** Completes when the first attempt to join has ended, with the reason if it was refused. */
  CompletableFuture<Optional<String>> start() {
    context.loop().execute(membership::join);
    var _ = left.thenRun(() -> membership.firstAttempt().complete(Optional.empty()));
    return membership
        .firstAttempt()
        .thenApply(refusal -> {
          refusal.ifPresent(reason -> left.complete(null));
          return refusal;
        });
  }

  /** Completes on any thread. */
  CompletableFuture<Void> left() {
    return left;
  }

  @Override
  public void onRoster(Roster roster, LeaseHandle entry) {
    if (leavingEntry != null) {
      return;
    }
    List<Long> settled =
        roster.withoutFailing(settling.settled(roster.staying(context.count()), context.nanos()));
    if (settled.equals(sharing)) {
      return;
    }
    sharing = settled;
    long self = context.note().id();
    long[] owners = settled.contains(self) ? Assignment.owners(settled, context.count()) : null;
    for (Slot slot : slots) {
      if (owners != null && owners[slot.index()] == self) {
        slot.take(entry);
      } else {
        slot.giveUp();
      }
    }
  }

  /**
   * Members with another count could now join, and would not be excluded by these locks. The leases
   * have usually ended with the same session, but a Redis Cluster has a session for each shard.
   */
  @Override
  public void onLost() {
    settling = new Settling();
    suspension.end();
    giveUpAll();
    runs().forEach(WorkerRun::revoke);
  }

  @Override
  public CompletableFuture<?> workersReturned() {
    return CompletableFuture.allOf(
        runs().map(WorkerRun::returned).toArray(CompletableFuture<?>[]::new));
  }

  private void giveUpAll() {
    sharing = List.of();
    slots.forEach(Slot::giveUp);
  }

  private void onRunEnded(boolean failed) {
    if (leavingEntry != null) {
      leaveIfDrained(leavingEntry);
    } else if (failed && sharing.size() > 1 && allWorkersKeepFailing()) {
      suspension.begin();
    }
  }

  /** One failing partition among working ones would probably fail on any other member too. */
  private boolean allWorkersKeepFailing() {
    long nowNanos = context.nanos();
    return slots.stream().anyMatch(Slot::isWanted)
        && slots.stream().filter(Slot::isWanted).allMatch(slot -> slot.keepsFailing(nowNanos));
  }

  private Stream<WorkerRun> runs() {
    return slots.stream().map(Slot::run).filter(Objects::nonNull);
  }

  boolean hasWorkerOn(Predicate<Thread> threads) {
    return runs().map(WorkerRun::thread).anyMatch(threads);
  }

  String memberLock() {
    return MemberNote.memberLock(context.group());
  }

  /** Begins to leave. Any thread may call this, and it never blocks. */
  void drain() {
    context.loop().execute(this::beginLeaving);
    runs().forEach(WorkerRun::stop);
  }

  /**
   * The member's own entry stays until the last worker has returned. A second entry lets the others
   * queue meanwhile, so that a slow worker delays only its own partition.
   */
  private void beginLeaving() {
    if (leavingEntry != null) {
      return;
    }
    MemberEntry announcement = new MemberEntry(context, MemberNote.Kind.LEAVING);
    leavingEntry = announcement;
    membership.stopRejoining();
    giveUpAll();
    announcement.add(lease -> {}, failure -> {});
    leaveIfDrained(announcement);
  }

  private void leaveIfDrained(MemberEntry announcement) {
    if (drained || runs().findAny().isPresent()) {
      return;
    }
    drained = true;
    var _ =
        membership
            .leave()
            .thenComposeAsync(
                done -> {
                  // Only now, or the others could count this member again.
                  suspension.close();
                  return announcement.remove();
                },
                context.loop())
            .thenRun(() -> left.complete(null));
  }

  /** The client has closed, and with it the loop. Runs on the closing thread. */
  void abort() {
    runs()
        .forEach(run -> {
          run.stop();
          run.interrupt();
        });
    left.complete(null);
  }

  @Override
  public PartitionStatus status() {
    long nowNanos = context.nanos();
    return new PartitionStatus(
        context.group(),
        context.count(),
        left.isDone() ? 0 : sharing.size(),
        indexesOf(Slot::isOwned),
        indexesOf(slot -> slot.isFailing(nowNanos)));
  }

  private List<Integer> indexesOf(Predicate<Slot> condition) {
    return slots.stream().filter(condition).map(Slot::index).toList();
  }

  @Override
  public void close() {
    drain();
    if (hasWorkerOn(thread -> thread == Thread.currentThread())) {
      return;
    }
    Duration limit = context.stopTimeout().plus(CLOSE_MARGIN);
    TimeSource time = context.client().context().time();
    if (!Blocking.await(left, limit.toNanos(), time)) {
      context.warn(
          "close() returns after %s, but the member has not left yet. It still runs partitions %s"
              .formatted(DurationText.of(limit), indexesOf(slot -> slot.run() != null)),
          null);
    }
  }

  @Override
  public CompletableFuture<Void> closeAsync() {
    drain();
    return CallbackFutures.ofRelease(left, context.client().context().callbacks());
  }

  @Override
  public String toString() {
    return "Partitions[" + context.group() + " in " + context.client().store() + "]";
  }
}
