package dev.holdfast.engine.partition;

import dev.holdfast.LockView;
import dev.holdfast.store.codec.MemberNote;
import dev.holdfast.store.codec.MemberNote.Kind;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** One reading of a group's member lock. Immutable. */
final class Roster {

  /** A reader of the member lock. */
  record Entry(MemberNote note, LockView.Holder holder) {}

  private final List<Entry> members;
  private final Set<MemberNote> notes;

  Roster(LockView view) {
    List<Entry> entries =
        view.holders().stream()
            .flatMap(it -> MemberNote.parse(it.party().note()).map(n -> new Entry(n, it)).stream())
            .sorted(Comparator.comparingLong(entry -> entry.holder().fencingToken()))
            .toList();
    this.members = entries.stream().filter(entry -> entry.note().kind() == Kind.MEMBER).toList();
    this.notes = entries.stream().map(Entry::note).collect(Collectors.toSet());
  }

  boolean contains(MemberNote member) {
    return notes.contains(member);
  }

  /** The token of the member that was granted the lock last, or 0 if there is none. */
  long newestToken() {
    return members.isEmpty() ? 0 : members.get(members.size() - 1).holder().fencingToken();
  }

  /** The member that was granted the lock first, if it has another count. */
  Optional<Entry> conflictWith(int count) {
    return members.stream().findFirst().filter(first -> first.note().count() != count);
  }

  boolean hasOnly(int count) {
    return members.stream().allMatch(member -> member.note().count() == count);
  }

  /** The members with this count that are not leaving, oldest first. */
  List<MemberNote> staying(int count) {
    return members.stream()
        .map(Entry::note)
        .filter(member -> member.count() == count && !contains(member.as(Kind.LEAVING)))
        .distinct()
        .sorted(MemberNote.SENIORITY)
        .toList();
  }

  /**
   * The ids of those candidates that are not failing. At most half are omitted, because a fault
   * that all have would otherwise overload the last one.
   */
  List<Long> withoutFailing(List<MemberNote> candidates) {
    Set<MemberNote> omitted =
        candidates.stream()
            .filter(member -> contains(member.as(Kind.FAILING)))
            .limit(candidates.size() / 2)
            .collect(Collectors.toSet());
    return candidates.stream().filter(it -> !omitted.contains(it)).map(MemberNote::id).toList();
  }
}
