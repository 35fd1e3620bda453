package dev.holdfast.redis.script;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads a Lua resource as top-level statements, without comment lines and blank lines. */
final class LuaSource {
  private static final Pattern CONTINUATION = Pattern.compile(" |(?:end|else|elseif|until)\\b");
  private static final Pattern DEFINITION = Pattern.compile("local (?:function )?(\\w+)");
  private static final Pattern REFERENCE =
      Pattern.compile("(?<![\\w.'])(?:\\w++(?=\\()|[A-Z_]++\\b)");

  private LuaSource() {}

  record Line(String file, int lineNumber, String text) {}

  /**
   * An unindented line and its continuation lines.
   *
   * @param references the functions that the statement calls and the upper-case constants that it
   *     reads
   */
  record Statement(List<Line> lines, Set<String> references) {
    /**
     * Returns the name of the local function or constant that this statement defines. Only for the
     * statements of library files, which are all definitions.
     */
    String name() {
      Matcher definition = DEFINITION.matcher(lines.get(0).text());
      if (!definition.lookingAt()) {
        throw new IllegalStateException("Expected a local definition: " + lines.get(0));
      }
      return definition.group(1);
    }
  }

  static List<Statement> parse(String file) {
    List<Statement> statements = new ArrayList<>();
    boolean inHeader = false;
    int lineNumber = 0;
    for (String line : read(file)) {
      lineNumber++;
      if (inHeader || line.equals("--[[")) {
        inHeader = !line.equals("]]");
      } else if (!line.isEmpty() && !line.stripLeading().startsWith("--")) {
        if (!CONTINUATION.matcher(line).lookingAt()) {
          statements.add(new Statement(new ArrayList<>(), new LinkedHashSet<>()));
        }
        Statement current = statements.get(statements.size() - 1);
        current.lines().add(new Line(file, lineNumber, line));
        for (Matcher reference = REFERENCE.matcher(line); reference.find(); ) {
          current.references().add(reference.group());
        }
      }
    }
    return statements;
  }

  private static List<String> read(String file) {
    try (InputStream in = LuaSource.class.getResourceAsStream(file)) {
      if (in == null) {
        throw new IllegalStateException("The resource " + file + " is missing from the class path");
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
    } catch (IOException e) {
      throw new UncheckedIOException("Reading the script " + file + " failed", e);
    }
  }
}
