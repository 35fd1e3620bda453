package dev.holdfast.jdbc.state;

import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.LatchState;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Applies latch operations to a row. A <i>round</i> is one use of the latch, from setting its count
 * until it reaches zero. The row's header has the latest round and its count, the entries are
 * subscriptions (waiters), and the history has the ids of the round's countdowns.
 *
 * <p>When a round ends, its subscriptions are marked with the outcome, and stay until their clients
 * have read it. A client that reads late therefore still sees that the count reached zero, even if
 * the latch has since been deleted.
 */
public final class LatchRules {

  /** How long an ended round is retained for waiters that missed its end. */
  private static final Duration RETENTION = Duration.ofDays(1);

  /** Once a row has this many countdown ids, a client removes the ones that it will not resend. */
  private static final int COUNTDOWN_IDS_RETAINED = 256;

  private LatchRules() {}

  /**
   * Executes a request.
   *
   * @param confirmed the countdowns that the client will not resend
   */
  public static LatchAnswer execute(
      MutableRow row, String session, LatchRequest request, Predicate<RequestId> confirmed) {
    removeExpiredRound(row);
    LatchState state = state(row);
    if (request instanceof LatchRequest.SetCount set) {
      if (!row.header().get("by").equals(set.id().value())) {
        if (state.round() != set.round() || state.count() > 0) {
          return roundMismatch(state);
        }
        startRound(row, state, set);
      }
    } else if (request instanceof LatchRequest.CountDown countDown) {
      if (state.round() != countDown.round()) {
        return roundMismatch(state);
      }
      if (state.count() > 0 && !row.wasApplied(countDown.id())) {
        recordCountdown(row, countDown.id(), confirmed);
        setCount(row, state.count() - 1);
      }
    } else if (request instanceof LatchRequest.Delete delete) {
      if (state.round() != delete.round()) {
        return roundMismatch(state);
      }
      endRound(row, LatchEnd.DELETED);
      removeRound(row);
    } else if (request instanceof LatchRequest.Await && state.count() > 0) {
      subscribe(row, Entry.of(request.id(), session).with("round", state.round()));
    }
    return new LatchAnswer.Applied(state(row));
  }

  private static LatchAnswer roundMismatch(LatchState state) {
    return new LatchAnswer.Other(state);
  }

  /** Cancels a subscription. */
  public static ReleaseAnswer unsubscribe(MutableRow row, String session, RequestId id) {
    if (!row.isAlive(session)) {
      return new ReleaseAnswer(Outcome.GONE, /* heldByOther= */ false);
    }
    Entry entry = row.find(id);
    if (entry == null || endOf(entry).isPresent()) {
      return new ReleaseAnswer(Outcome.NOT_HOLDING, /* heldByOther= */ false);
    }
    row.remove(entry);
    row.releasedRequests().add(id);
    return new ReleaseAnswer(Outcome.RELEASED, /* heldByOther= */ false);
  }

  /** How a subscription's round ended; empty while it is open. */
  public static Optional<LatchEnd> endOf(Entry subscription) {
    return switch (subscription.fields().get("end")) {
      case "" -> Optional.empty();
      case "zero" -> Optional.of(LatchEnd.COUNTED_DOWN);
      default -> Optional.of(LatchEnd.DELETED);
    };
  }

  public static long roundOf(Entry subscription) {
    return subscription.fields().number("round");
  }

  public static long countOf(Row latch) {
    return latch.header().number("count");
  }

  static LatchState state(MutableRow row) {
    Fields header = row.header();
    return new LatchState(header.number("round"), header.number("from"), header.number("count"));
  }

  static void removeExpiredRound(MutableRow row) {
    long expires = row.header().number("expires");
    if (expires != 0 && expires <= row.now()) {
      removeRound(row);
    }
  }

  private static void subscribe(MutableRow row, Entry subscription) {
    if (row.find(subscription.id()) == null) {
      row.append(subscription);
    } else {
      row.put(subscription);
    }
    row.reportedSequences().put(subscription.id(), 0L);
  }

  private static void startRound(MutableRow row, LatchState previous, LatchRequest.SetCount set) {
    // "from" is the first round since the latch was last deleted; "by" is the request that set the
    // count, which identifies its retry.
    long round = row.nextSequence();
    row.setHeader(
        row.header()
            .with("round", round)
            .with("from", previous.round() == 0 ? round : previous.unbrokenFrom())
            .with("by", set.id().value())
            .with("expires", 0));
    setCount(row, set.count());
  }

  private static void recordCountdown(
      MutableRow row, RequestId id, Predicate<RequestId> confirmed) {
    if (row.appliedCommands().size() >= COUNTDOWN_IDS_RETAINED) {
      row.forgetApplied(line -> confirmed.test(new RequestId(line.get("done"))));
    }
    row.recordApplied(id);
  }

  private static void setCount(MutableRow row, long count) {
    row.setHeader(row.header().with("count", count));
    if (count == 0) {
      row.setHeader(row.header().with("expires", row.timeAfter(RETENTION)));
      endRound(row, LatchEnd.COUNTED_DOWN);
    }
  }

  private static void endRound(MutableRow row, LatchEnd end) {
    row.forgetApplied(line -> true);
    for (Entry subscription : row.entries()) {
      if (endOf(subscription).isEmpty()) {
        row.put(subscription.with("end", end == LatchEnd.COUNTED_DOWN ? "zero" : "deleted"));
        row.notifyOwner(subscription);
      }
    }
  }

  private static void removeRound(MutableRow row) {
    Fields header = row.header();
    for (String name : List.of("round", "from", "by", "count", "expires")) {
      header = header.with(name, "");
    }
    row.setHeader(header);
  }
}
