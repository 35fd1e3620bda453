package dev.holdfast.jdbc.state;

import dev.holdfast.LockKind;
import dev.holdfast.LockView;
import dev.holdfast.LockView.Holder;
import dev.holdfast.LockView.Waiter;
import dev.holdfast.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Token;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/** Converts a row to the result of an inspection: its holders and waiters. */
public final class Views {

  private Views() {}

  public static LockView of(Draft draft) {
    return of(draft, Integer.MAX_VALUE);
  }

  /** Includes only the first waiters, because this is called after every acquire that times out. */
  public static QueueHead head(Draft draft) {
    QueueHead head = QueueHead.of(of(draft, QueueHead.LISTED_MAX));
    int omitted = draft.entries().size() - head.holders() - head.waiters();
    return new QueueHead(head.view(), head.omittedHolders(), head.omittedUnits(), omitted, true);
  }

  private static LockView of(Draft draft, int waitersMax) {
    ResourceId resource = draft.key().resource();
    if (draft.key().isLatch()) {
      long count = LatchRules.state(draft).count();
      return new LockView(resource.name(), LockKind.LATCH, count, List.of(), List.of());
    }
    return new LockView(
        resource.name(),
        resource.kind().shown(),
        LockRules.capacity(draft),
        LockRules.holders(draft).stream().map(holder -> holder(draft, holder)).toList(),
        draft.entries().stream()
            .filter(entry -> !entry.granted())
            .limit(waitersMax)
            .map(Views::waiter)
            .toList());
  }

  private static Holder holder(Draft draft, Entry entry) {
    Holder holder =
        new Holder(
            entry.party(),
            entry.since(),
            draft.leaseRemaining(entry),
            Token.of(entry.sequence(), 0),
            entry.units());
    Duration minimumHold = draft.timeUntil(entry.holdUntil());
    Instant now = Instant.EPOCH.plus(draft.now(), ChronoUnit.MICROS);
    return minimumHold.isZero()
        ? holder
        : holder.withMinimumHold(now, minimumHold, entry.released());
  }

  private static Waiter waiter(Entry entry) {
    return new Waiter(entry.party(), Optional.of(entry.since()), entry.id().value(), entry.units());
  }
}
