package dev.holdfast.jdbc.state;

import dev.holdfast.LockKind;
import dev.holdfast.LockView;
import dev.holdfast.LockView.Holder;
import dev.holdfast.LockView.Waiter;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Token;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/** Converts a row to the result of an inspection: its holders and waiters. */
public final class InspectionViews {

  private InspectionViews() {}

  public static LockView of(MutableRow row) {
    return of(row, Integer.MAX_VALUE);
  }

  /**
   * Lists only the first few waiters. This must be cheap, because it runs after every acquire that
   * times out.
   */
  public static QueueHead head(MutableRow row) {
    QueueHead head = QueueHead.of(of(row, QueueHead.LISTED_MAX));
    int omitted = row.entries().size() - head.holders() - head.waiters();
    return new QueueHead(
        head.view(),
        head.omittedHolders(),
        head.omittedUnits(),
        omitted,
        /* holdersCounted= */ true);
  }

  private static LockView of(MutableRow row, int waitersMax) {
    ResourceId resource = row.key().resource();
    if (row.key().isLatch()) {
      long count = LatchRules.state(row).count();
      return new LockView(resource.name(), LockKind.LATCH, count, List.of(), List.of());
    }
    return new LockView(
        resource.name(),
        resource.kind().shown(),
        LockRules.capacity(row),
        LockRules.holders(row).stream().map(holder -> holder(row, holder)).toList(),
        row.entries().stream()
            .filter(entry -> !entry.granted())
            .limit(waitersMax)
            .map(InspectionViews::waiter)
            .toList());
  }

  private static Holder holder(MutableRow row, Entry entry) {
    Holder holder =
        new Holder(
            entry.requester(),
            entry.since(),
            row.leaseRemaining(entry),
            Token.of(entry.sequence(), 0),
            entry.units());
    Duration minimumHold = row.timeUntil(entry.holdUntil());
    Instant now = Instant.EPOCH.plus(row.now(), ChronoUnit.MICROS);
    return minimumHold.isZero()
        ? holder
        : holder.withMinimumHold(now, minimumHold, entry.released());
  }

  private static Waiter waiter(Entry entry) {
    return new Waiter(
        entry.requester(), Optional.of(entry.since()), entry.id().value(), entry.units());
  }
}
