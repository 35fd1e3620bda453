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

  /** The member that was granted the lock first, if it has another count. */
  Optional<Entry> conflictWith(int count) {
    return members.stream().findFirst().filter(first -> first.note().count() != count);
  }

  boolean hasOnly(int count) {
    return members.stream().allMatch(member -> member.note().count() == count);
  }

  /**
   * The ids of the members that share the partitions, oldest first. At most half of the members are
   * omitted as failing, because a fault that all have would otherwise overload the last one.
   */
  List<Long> sharing(int count) {
    List<MemberNote> staying =
        members.stream()
            .map(Entry::note)
            .filter(member -> member.count() == count && !contains(member.as(Kind.LEAVING)))
            .distinct()
            .sorted(MemberNote.SENIORITY)
            .toList();
    Set<MemberNote> omitted =
        staying.stream()
            .filter(member -> contains(member.as(Kind.FAILING)))
            .limit(staying.size() / 2)
            .collect(Collectors.toSet());
    return staying.stream().filter(it -> !omitted.contains(it)).map(MemberNote::id).toList();
  }
}
