package dev.holdfast.jdbc.state;

import static java.util.concurrent.TimeUnit.MICROSECONDS;

import dev.holdfast.spi.Permits;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsAnswer.Outcome;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.RequestId;
import java.util.List;
import java.util.Optional;

/** Changes a semaphore's total permits, which are a field of its row's header. */
public final class PermitRules {

  static final String PERMITS = "permits";

  private PermitRules() {}

  static boolean isSet(MutableRow row) {
    return row.header().has(PERMITS);
  }

  static int total(MutableRow row) {
    return Math.toIntExact(row.header().number(PERMITS));
  }

  public static Optional<Permits> permits(MutableRow row) {
    return isSet(row)
        ? Optional.of(new Permits(total(row), Math.toIntExact(LockRules.freeUnits(row))))
        : Optional.empty();
  }

  /** Applies a change, removes the waiters that exceed the new total, and grants those that fit. */
  public static PermitsAnswer change(MutableRow row, PermitsChange change) {
    Outcome outcome = apply(row, change);
    int total = total(row);
    if (outcome == Outcome.CHANGED) {
      for (Entry entry : List.copyOf(row.entries())) {
        if (!entry.granted() && entry.units() > total) {
          row.remove(entry);
          row.notifyOwner(entry);
        }
      }
      LockRules.grantWaiters(row);
    }
    return new PermitsAnswer(outcome, total);
  }

  private static Outcome apply(MutableRow row, PermitsChange change) {
    if (!isSet(row)) {
      return change.action() == Action.SET
          ? setTotal(row, change.id(), change.permits())
          : Outcome.NOT_SET;
    }
    if (change.action() == Action.DELETE) {
      row.setHeader(row.header().with(PERMITS, ""));
      row.forgetApplied(line -> true);
      return Outcome.CHANGED;
    }
    if (row.wasApplied(change.id())) {
      return Outcome.CHANGED;
    }
    if (change.action() == Action.SET) {
      return Outcome.ALREADY_SET;
    }
    if (mayHaveLeftHistory(row, change)) {
      return Outcome.UNKNOWN;
    }
    long sum = (long) total(row) + change.permits();
    return sum < 0 || sum > Integer.MAX_VALUE
        ? Outcome.OUT_OF_RANGE
        : setTotal(row, change.id(), sum);
  }

  /**
   * Whether this is a retry whose first attempt may be older than the history. The history keeps
   * only the latest change ids, so it is then unknown whether the change was applied.
   */
  private static boolean mayHaveLeftHistory(MutableRow row, PermitsChange change) {
    List<Fields> applied = row.appliedCommands();
    return applied.size() >= PermitsChange.REMEMBERED
        && !change.age().isZero()
        && row.now() - applied.get(0).number("at") <= MICROSECONDS.convert(change.age());
  }

  private static Outcome setTotal(MutableRow row, RequestId id, long total) {
    row.recordApplied(id);
    List<Fields> applied = row.appliedCommands();
    if (applied.size() > PermitsChange.REMEMBERED) {
      row.forgetApplied(applied.get(0)::equals);
    }
    row.setHeader(row.header().with(PERMITS, Long.toString(total)));
    return Outcome.CHANGED;
  }
}
