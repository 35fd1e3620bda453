package dev.holdfast.engine.activity;

import dev.holdfast.LockCycle;
import dev.holdfast.LockCycle.Link;
import dev.holdfast.engine.activity.Activity.Hold;
import dev.holdfast.engine.activity.Activity.Wait;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

/** A cycle in one reading of the reports. Each member waits for the next one's hold. */
record Cycle(List<Member> members) {
  /** A blocked thread and one of its holds, as a version of its client's report has them. */
  record Member(String session, long version, Hold hold, Wait waiting) {
    /** Identifies the thread and its current wait among all clients. */
    String waitId() {
      return session + " " + waiting.thread() + " " + waiting.since();
    }

    /** A reader waits for another reader only behind a writer, which may give up. */
    boolean certainlyBlocks(Wait other) {
      return hold.owned() && !(hold.shared() && other.shared());
    }
  }

  /** Identifies the cycle by its leases, which outlast a pause in a thread's attempts. */
  Set<String> leases() {
    return members.stream()
        .map(member -> member.hold.token() + " " + member.hold.name())
        .collect(Collectors.toSet());
  }

  /** Whether a later reading has the same leases and waits. */
  boolean persistsIn(Map<String, Activity> later) {
    return allMatch(
        later,
        (member, report) ->
            report.holds().contains(member.hold)
                && report.waits().stream().anyMatch(member.waiting::isSameWait));
  }

  /**
   * Whether all leases and waits existed at once. The next version of a report may have been
   * composed before the first reading, but the one after that was composed later.
   */
  boolean isConfirmedBy(Map<String, Activity> later) {
    return persistsIn(later)
        && allMatch(later, (member, report) -> report.version() >= member.version + 2);
  }

  private boolean allMatch(Map<String, Activity> reports, BiPredicate<Member, Activity> condition) {
    return members.stream()
        .allMatch(member -> {
          Activity report = reports.get(member.session);
          return report != null && condition.test(member, report);
        });
  }

  /**
   * Starts at the lowest name, so that every observer suggests the same revocation. Exclusive holds
   * come first, because a reader may share its grant with threads outside the cycle.
   */
  LockCycle describe(Map<String, Activity> later) {
    boolean certain =
        isConfirmedBy(later)
            && allMatch(
                later,
                (member, report) ->
                    report.waits().stream()
                        .noneMatch(wait -> wait.polls() && wait.isSameWait(member.waiting)));
    List<Link> links = new ArrayList<>();
    Member previous = members.get(members.size() - 1);
    for (Member member : members) {
      Hold hold = member.hold;
      links.add(
          new Link(hold.party(), hold.name(), hold.token(), hold.owned(), member.waiting.name()));
      certain &= member.certainlyBlocks(previous.waiting);
      previous = member;
    }
    Comparator<Member> order =
        Comparator.comparing((Member it) -> it.hold.shared()).thenComparing(it -> it.hold.name());
    Collections.rotate(links, -members.indexOf(Collections.min(members, order)));
    return new LockCycle(certain, links);
  }
}
