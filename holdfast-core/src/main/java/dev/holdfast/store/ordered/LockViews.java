package dev.holdfast.store.ordered;

import dev.holdfast.LockKind;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Token;
import dev.holdfast.store.codec.EntryValue;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;

/**
 * Converts queues read from the store into the results of {@code inspect}, {@code list} and {@code
 * permits}. A minimum hold, which keeps a lock held for a set time even after release, is reported
 * as part of its holder.
 */
public final class LockViews {
  private LockViews() {}

  /**
   * Builds the snapshot that {@code inspect} returns for a lock or semaphore.
   *
   * @param remainingSessionTtl maps a session ID to its remaining TTL; returns empty if the session
   *     has ended, or for 0 (the owner of a minimum hold whose holder is gone)
   */
  public static LockView of(
      ResourceId resource,
      QueueSnapshot queue,
      LongFunction<Optional<Duration>> remainingSessionTtl,
      long nowMillis) {
    List<LockView.Holder> holders = new ArrayList<>();
    for (QueueEntry entry : queue.holders()) {
      boolean holderGone = remainingSessionTtl.apply(entry.owner()).isEmpty();
      // Only an exclusive holder can have its minimum hold in a separate entry.
      QueueEntry minimumHoldEntry =
          entry.units() == Request.ALL
              ? queue.minimumHoldEntry(entry.grantSequence()).orElse(entry)
              : entry;
      remainingSessionTtl
          .apply(entry.session())
          .ifPresent(
              ttl -> holders.add(toHolder(entry, minimumHoldEntry, ttl, holderGone, nowMillis)));
    }
    List<LockView.Waiter> waiters =
        queue.waiters().stream()
            .filter(entry -> entry.value().minimumHold().isEmpty())
            .map(LockViews::toWaiter)
            .toList();
    LockKind kind = resource.kind().shown();
    return new LockView(resource.name(), kind, queue.capacity(), holders, waiters);
  }

  /** The total and available permits, if they are set. */
  public static Optional<Permits> permits(QueueSnapshot queue) {
    return queue.isInitialized()
        ? Optional.of(new Permits(queue.capacity(), Math.toIntExact(queue.free())))
        : Optional.empty();
  }

  /** Builds a page that lists only the resources in use. */
  public static ListPage page(List<LockView> views, Optional<String> next) {
    return new ListPage(views.stream().filter(LockView::inUse).map(LockSummary::of).toList(), next);
  }

  private static LockView.Waiter toWaiter(QueueEntry entry) {
    Optional<Instant> since =
        Optional.of(entry.value().sinceMillis()).filter(ms -> ms > 0).map(Instant::ofEpochMilli);
    return new LockView.Waiter(entry.value().party(), since, entry.id().value(), entry.units());
  }

  private static LockView.Holder toHolder(
      QueueEntry entry,
      QueueEntry minimumHoldEntry,
      Duration ttl,
      boolean holderGone,
      long nowMillis) {
    EntryValue value = entry.value();
    Duration lease = Duration.ofMillis(Math.max(0, value.endsMillis() - nowMillis));
    Duration timeLeft = value.leaseTime().isPresent() && lease.compareTo(ttl) < 0 ? lease : ttl;
    Instant since = Instant.ofEpochMilli(value.sinceMillis());
    LockView.Holder holder =
        new LockView.Holder(
            value.party(), since, timeLeft, Token.of(entry.grantSequence(), 0), entry.units());
    long minimumHoldMillis =
        minimumHoldEntry
            .value()
            .minimumHold()
            .map(minimumHold -> minimumHold.endsMillis() - nowMillis)
            .orElse(0L);
    return holderGone || minimumHoldMillis > 0
        ? holder.withMinimumHold(
            Instant.ofEpochMilli(nowMillis),
            holderGone ? ttl : Duration.ofMillis(minimumHoldMillis),
            holderGone)
        : holder;
  }
}
