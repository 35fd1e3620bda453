package dev.holdfast.cli.admin;

import dev.holdfast.LockClient;
import dev.holdfast.LockView.Party;
import dev.holdfast.cli.admin.GroupSnapshot.Member;
import dev.holdfast.cli.report.ExitCode;
import dev.holdfast.cli.report.Printable;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/** {@code holdfast partitions}: prints the members of a group, each with its partitions. */
public final class PartitionsTask implements AdminCommand.Task {

  private static final String NONE = "-";

  private final String name;

  /** Creates the task for the given group. */
  public PartitionsTask(String name) {
    this.name = name;
  }

  @Override
  public ExitCode run(LockClient client, AdminCommand command) {
    // Rejects an empty name, which the suffixes of the group's locks would hide.
    var _ = client.lock(name);
    GroupSnapshot group = GroupSnapshot.read(client, name).orElse(null);
    if (group == null) {
      command.printNotice("the group '" + Printable.text(name) + "' has no members");
      return ExitCode.NO_MATCH;
    }
    if (command.isJson()) {
      command.print(json(group));
    } else {
      print(group, command);
    }
    return ExitCode.OK;
  }

  private void print(GroupSnapshot group, AdminCommand command) {
    command.print(
        "group '%s': %s, %s, %s without an owner"
            .formatted(
                Printable.text(name),
                counted(group.count(), "partition"),
                counted(group.members().size(), "member"),
                group.unowned().isEmpty() ? "none" : group.unowned().size()));
    List<List<String>> rows = new ArrayList<>();
    rows.add(List.of("CLIENT", "HOST", "PID", "STATE", "OWNS", "PARTITIONS"));
    group.members().forEach(it -> rows.add(row(it.party(), state(it, group.count()), it.owned())));
    group.otherHolders().forEach((party, held) -> rows.add(row(party, "not a member", held)));
    Columns.align(rows).forEach(command::print);
    if (!group.unowned().isEmpty()) {
      command.print("without an owner: " + ranges(group.unowned()));
    }
    if (group.members().stream().anyMatch(member -> member.note().count() != group.count())) {
      command.print(
          "The members have different counts. To change the count, stop all members, and then"
              + " start them with the new one.");
    }
  }

  private static String counted(int number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  private static String state(Member member, int groupCount) {
    StringJoiner state = new StringJoiner(", ").setEmptyValue("active");
    if (member.isLeaving()) {
      state.add("leaving");
    }
    if (member.isFailing()) {
      state.add("failing");
    }
    if (member.note().count() != groupCount) {
      state.add("count is " + member.note().count());
    }
    return state.toString();
  }

  private static List<String> row(Party process, String state, List<Integer> partitions) {
    return List.of(
        process.client().isEmpty() ? "unknown" : Printable.text(process.client()),
        process.host().isEmpty() ? NONE : Printable.text(process.host()),
        process.pid() == 0 ? NONE : Long.toString(process.pid()),
        state,
        Integer.toString(partitions.size()),
        ranges(partitions));
  }

  /** Formats ascending numbers as in {@code 0-3,7}. */
  private static String ranges(List<Integer> numbers) {
    StringJoiner text = new StringJoiner(",").setEmptyValue(NONE);
    for (int i = 0; i < numbers.size(); ) {
      int first = numbers.get(i++);
      int last = first;
      while (i < numbers.size() && numbers.get(i) == last + 1) {
        last = numbers.get(i++);
      }
      text.add(first == last ? Integer.toString(first) : first + "-" + last);
    }
    return text.toString();
  }

  private Map<String, Object> json(GroupSnapshot group) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("name", name);
    fields.put("count", group.count());
    fields.put("members", group.members().stream().map(PartitionsTask::json).toList());
    fields.put(
        "otherHolders",
        group.otherHolders().entrySet().stream()
            .map(holder -> json(holder.getKey(), holder.getValue()))
            .toList());
    fields.put("unowned", group.unowned());
    return fields;
  }

  private static Map<String, Object> json(Member member) {
    Map<String, Object> fields = json(member.party(), member.owned());
    fields.put("id", HexFormat.of().toHexDigits(member.note().id()));
    fields.put("count", member.note().count());
    fields.put("leaving", member.isLeaving());
    fields.put("failing", member.isFailing());
    return fields;
  }

  private static Map<String, Object> json(Party process, List<Integer> partitions) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("client", process.client());
    fields.put("host", process.host());
    fields.put("pid", process.pid());
    fields.put("partitions", partitions);
    return fields;
  }
}
