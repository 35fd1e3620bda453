package dev.holdfast.cli.admin;

import dev.holdfast.LockClient;
import dev.holdfast.LockKind;
import dev.holdfast.LockView;
import dev.holdfast.LockView.Party;
import dev.holdfast.PartitionGroup;
import dev.holdfast.store.codec.MemberNote;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What the store shows of a partition group. The members and the partitions are read one after the
 * other, so they need not have been true at the same moment.
 *
 * @param count the number of partitions of the member that joined first, which the group runs with
 * @param members in the order in which they joined
 * @param otherHolders the processes that hold partitions' locks, but not as listed members
 */
record GroupSnapshot(
    int count,
    List<Member> members,
    Map<Party, List<Integer>> otherHolders,
    List<Integer> unowned) {

  /** A member, with the kinds of all its entries in the member lock. */
  record Member(MemberNote note, Party party, Set<MemberNote.Kind> kinds, List<Integer> owned) {

    boolean isLeaving() {
      return kinds.contains(MemberNote.Kind.LEAVING);
    }

    boolean isFailing() {
      return kinds.contains(MemberNote.Kind.FAILING);
    }
  }

  /** Returns empty if the group has no members. */
  static Optional<GroupSnapshot> read(LockClient client, String group) {
    Map<String, Member> byOwnerNote = readMembers(client, group);
    if (byOwnerNote.isEmpty()) {
      return Optional.empty();
    }
    List<Member> members = List.copyOf(byOwnerNote.values());
    int count = members.get(0).note().count();
    Map<String, Party> holders = readHolders(client, group);
    Map<Party, List<Integer>> others = new LinkedHashMap<>();
    List<Integer> unowned = new ArrayList<>();
    // Any client can write a note, so the count may be out of range.
    for (int index = 0; index < Math.min(count, PartitionGroup.COUNT_MAX); index++) {
      Party holder = holders.get(MemberNote.partitionLock(group, index));
      Member member = holder == null ? null : byOwnerNote.get(holder.note());
      if (member != null) {
        member.owned().add(index);
      } else if (holder != null) {
        Party process = new Party(holder.client(), holder.host(), holder.pid(), "", "");
        others.computeIfAbsent(process, first -> new ArrayList<>()).add(index);
      } else {
        unowned.add(index);
      }
    }
    return Optional.of(new GroupSnapshot(count, members, others, unowned));
  }

  private static Map<String, Member> readMembers(LockClient client, String group) {
    List<LockView.Holder> entries =
        client.inspect(MemberNote.memberLock(group)).stream()
            .filter(view -> view.kind() == LockKind.LOCK)
            .flatMap(view -> view.holders().stream())
            .sorted(Comparator.comparingLong(LockView.Holder::fencingToken))
            .toList();
    Map<String, Member> members = new LinkedHashMap<>();
    for (LockView.Holder entry : entries) {
      MemberNote note = MemberNote.parse(entry.party().note()).orElse(null);
      if (note != null) {
        Member first =
            new Member(
                note, entry.party(), EnumSet.noneOf(MemberNote.Kind.class), new ArrayList<>());
        members.computeIfAbsent(note.ownerNote(), unknown -> first).kinds().add(note.kind());
      }
    }
    return members;
  }

  /** By lock name. One listing, because inspecting each lock would take thousands of calls. */
  private static Map<String, Party> readHolders(LockClient client, String group) {
    String prefix = group + "/";
    Map<String, Party> holders = new HashMap<>();
    client
        .list(prefix.replaceAll("[*?\\\\]", "\\\\$0") + "*")
        .filter(lock -> lock.kind() == LockKind.LOCK)
        // Bounds the map, if the application has many other locks with this prefix.
        .filter(lock -> lock.name().substring(prefix.length()).matches("\\d{1,4}"))
        .forEach(lock -> lock.holder().ifPresent(it -> holders.put(lock.name(), it.party())));
    return holders;
  }
}
