package dev.holdfast.redis.script;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A script linked with the library functions and constants that it uses.
 *
 * <p>Redis has no modules, and recreates a script's closures on every call. Each definition is
 * therefore placed just before the first top-level statement that needs it, so that a call that
 * returns early creates only the functions it needs. The origin of each line is kept for error
 * messages.
 */
final class LinkedScript {
  static final List<String> LIBRARIES =
      List.of(
          "formats.lua",
          "grace.lua",
          "handoff.lua",
          "hash-owner.lua",
          "latch.lua",
          "lock.lua",
          "requests.lua",
          "roster.lua",
          "shard.lua",
          "sharers.lua",
          "uncontended.lua");

  private static final Map<String, LuaSource.Statement> DEFINITIONS =
      LIBRARIES.stream()
          .flatMap(file -> LuaSource.parse(file).stream())
          .collect(Collectors.toMap(LuaSource.Statement::name, definition -> definition));

  /** A Redis command, with its subcommand if it has one. */
  private static final Pattern COMMAND =
      Pattern.compile("redis\\.p?call\\('([A-Z]+)'(?:, '([A-Z]{3,})')?");

  private final List<LuaSource.Line> lines = new ArrayList<>();

  private LinkedScript() {}

  static LinkedScript load(String file) {
    LinkedScript script = new LinkedScript();
    Set<String> linked = new HashSet<>();
    LuaSource.parse(file).forEach(statement -> script.append(statement, linked));
    return script;
  }

  private void append(LuaSource.Statement statement, Set<String> linked) {
    for (String name : statement.references()) {
      LuaSource.Statement definition = DEFINITIONS.get(name);
      if (definition != null && linked.add(name)) {
        append(definition, linked);
      }
    }
    lines.addAll(statement.lines());
  }

  /** Returns the text to send to Redis. */
  String text() {
    return lines.stream().map(LuaSource.Line::text).collect(Collectors.joining("\n", "", "\n"));
  }

  /** Describes a line of the linked text, counted from 1, as {@code HSET in file:line}. */
  Optional<String> origin(int lineNumber) {
    if (lineNumber < 1 || lineNumber > lines.size()) {
      return Optional.empty();
    }
    LuaSource.Line line = lines.get(lineNumber - 1);
    String command =
        COMMAND
            .matcher(line.text())
            .results()
            .map(call -> call.group(1) + (call.group(2) == null ? "" : " " + call.group(2)))
            .distinct()
            .collect(Collectors.joining(" or "));
    String script = lines.get(lines.size() - 1).file();
    return Optional.of(
        (command.isEmpty() ? "" : command + " in ")
            + line.file()
            + ":"
            + line.lineNumber()
            + (line.file().equals(script) ? "" : ", called from " + script));
  }
}
