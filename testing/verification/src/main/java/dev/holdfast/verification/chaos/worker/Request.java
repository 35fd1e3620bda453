package dev.holdfast.verification.chaos.worker;

import dev.holdfast.testing.history.Claim;
import dev.holdfast.testing.history.HistoryEvent.Ending;
import dev.holdfast.testing.history.HistoryEvent.Outcome;
import dev.holdfast.testing.history.HistoryLog;
import dev.holdfast.testing.history.Primitive;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/** One acquisition, which the history lists once for each of its names. For one thread. */
final class Request {

  private record Member(String name, long number) {}

  private final HistoryLog log;
  private final Claim claim;
  private final List<String> names;
  private final List<Member> members = new ArrayList<>();

  /** Logs that the acquisition begins. */
  Request(HistoryLog log, Claim claim, List<String> names) {
    this.log = log;
    this.claim = claim;
    this.names = names;
    for (String name : names) {
      // A semaphore is independent of the lock of the same name.
      String logged = claim.primitive() == Primitive.SEMAPHORE ? "semaphore." + name : name;
      members.add(new Member(logged, log.request(logged, claim)));
    }
  }

  Claim claim() {
    return claim;
  }

  List<String> names() {
    return names;
  }

  void failed(Outcome outcome) {
    members.forEach(m -> log.outcome(m.name(), m.number(), outcome));
  }

  void granted(Held held) {
    members.forEach(m -> log.granted(m.name(), m.number(), held.token(m.name())));
  }

  boolean check(Held held, BooleanSupplier isHeld) {
    return members.stream()
        .allMatch(m -> log.isHeld(m.name(), m.number(), held.token(m.name()), isHeld));
  }

  void worked(Held held, long deadlineNanos) {
    members.forEach(m -> log.worked(m.name(), m.number(), held.token(m.name()), deadlineNanos));
  }

  void left(Held held, long releaseNanos, Ending ending) {
    members.forEach(
        m -> log.leave(m.name(), m.number(), held.token(m.name()), releaseNanos, ending));
  }
}
