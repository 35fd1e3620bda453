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

  private static final String PERMITS = "permits";

  private PermitRules() {}

  static boolean isSet(Draft draft) {
    return draft.header().has(PERMITS);
  }

  static int total(Draft draft) {
    return Math.toIntExact(draft.header().number(PERMITS));
  }

  public static Optional<Permits> permits(Draft draft) {
    return isSet(draft)
        ? Optional.of(new Permits(total(draft), Math.toIntExact(LockRules.freeUnits(draft))))
        : Optional.empty();
  }

  /** Applies a change, removes the waiters that exceed the new total, and grants those that fit. */
  public static PermitsAnswer change(Draft draft, PermitsChange change) {
    Outcome outcome = apply(draft, change);
    int total = total(draft);
    if (outcome == Outcome.CHANGED) {
      for (Entry entry : List.copyOf(draft.entries())) {
        if (!entry.granted() && entry.units() > total) {
          draft.remove(entry);
          draft.notifyOwner(entry);
        }
      }
      LockRules.grantWaiters(draft);
    }
    return new PermitsAnswer(outcome, total);
  }

  private static Outcome apply(Draft draft, PermitsChange change) {
    if (!isSet(draft)) {
      return change.action() == Action.SET
          ? setTotal(draft, change.id(), change.permits())
          : Outcome.NOT_SET;
    }
    if (change.action() == Action.DELETE) {
      draft.setHeader(draft.header().with(PERMITS, ""));
      draft.forgetApplied(line -> true);
      return Outcome.CHANGED;
    }
    if (draft.wasApplied(change.id())) {
      return Outcome.CHANGED;
    }
    if (change.action() == Action.SET) {
      return Outcome.ALREADY_SET;
    }
    if (mayBeForgotten(draft, change)) {
      return Outcome.UNKNOWN;
    }
    long sum = (long) total(draft) + change.permits();
    return sum < 0 || sum > Integer.MAX_VALUE
        ? Outcome.OUT_OF_RANGE
        : setTotal(draft, change.id(), sum);
  }

  /** Whether an earlier attempt of the change may have dropped out of the history. */
  private static boolean mayBeForgotten(Draft draft, PermitsChange change) {
    List<Fields> applied = draft.appliedCommands();
    return applied.size() >= PermitsChange.REMEMBERED
        && !change.age().isZero()
        && draft.now() - applied.get(0).number("at") <= MICROSECONDS.convert(change.age());
  }

  private static Outcome setTotal(Draft draft, RequestId id, long total) {
    draft.recordApplied(id);
    List<Fields> applied = draft.appliedCommands();
    if (applied.size() > PermitsChange.REMEMBERED) {
      draft.forgetApplied(applied.get(0)::equals);
    }
    draft.setHeader(draft.header().with(PERMITS, Long.toString(total)));
    return Outcome.CHANGED;
  }
}
