package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.guard.fence.call.CallWarning;
import dev.holdfast.spring.report.Warning;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.MessageFormat;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Compares the manual's list of warnings with the code. A hidden comment names a row's constant.
 */
class WarningsPageTest {

  private static final Path PAGE = Repository.ROOT.resolve("docs/reference/spring-warnings.md");
  private static final Path INTEGRATIONS = Repository.ROOT.resolve("integrations");
  private static final Path CORE = Repository.ROOT.resolve("holdfast-core");

  private static final String EVENTS = "## Events at run time";

  /** The calls that log the page's events, and the reporter's own. */
  private static final int DIRECT_CALLS = 15;

  @Test
  void warningsAndRows_matchOneToOne() throws Exception {
    List<String> rows = new ArrayList<>(rows("\n## ", EVENTS));
    for (Warning warning : Warning.values()) {
      rows.remove(checkedRow(rows, warning, field(field(warning, "rule"), "severity").toString()));
    }
    for (CallWarning warning : CallWarning.values()) {
      rows.remove(checkedRow(rows, warning, "LOGS"));
    }
    assertThat(rows)
        .as("Remove these rows from %s: they have no warning of their own", PAGE)
        .isEmpty();
  }

  @Test
  void everyEvent_isInTheSources() throws IOException {
    List<String> sources = springSources();
    // Spring also logs the messages of the client's exceptions.
    sources.addAll(sources(CORE));
    for (String row : rows(EVENTS, "\\z")) {
      Pattern words = Pattern.compile("\"" + Pattern.quote(words(row)).replace("…", "\\E.*\\Q"));
      assertThat(sources.stream().anyMatch(words.asPredicate()))
          .as(
              "No message begins with these words. Correct or remove this row of %s:%n%s",
              PAGE, row)
          .isTrue();
    }
  }

  @Test
  void directLogCalls_areAllKnown() throws IOException {
    String sources = String.join("\n", springSources());
    assertThat(Pattern.compile("\\bWARNING\\b").matcher(sources).results().count())
        .as(
            "The uses of Level.WARNING have changed. For an application's mistake, report a Warning"
                + " instead. For an event, update '%s' in %s, and then DIRECT_CALLS",
            EVENTS, PAGE)
        .isEqualTo(DIRECT_CALLS);
  }

  /** A warning's template and rule are private to its package. */
  private static Object field(Object owner, String name) throws ReflectiveOperationException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }

  private static String checkedRow(List<String> rows, Enum<?> warning, String severity)
      throws ReflectiveOperationException {
    String name = warning.name();
    String template = (String) field(warning, "template");
    // A qualified name, such as {1}.{2}, is one variable part.
    String text =
        MessageFormat.format(template, Collections.nCopies(10, "…").toArray()).replace("….…", "…");
    List<String> cells = strictModeCells(severity);
    String end = " <!-- " + name + " --> |";
    String row = rows.stream().filter(it -> it.endsWith(end)).findFirst().orElse("");
    assertThat(row)
        .as(
            "Add this row to %s, and keep only the first words of the text:%n| *%s* | WHAT CAN GO WRONG | REMEDY | %s%s%n",
            PAGE, text, String.join(" OR ", cells), end)
        .matches("(\\| [^|]+ ){4}\\|");
    assertThat(text)
        .as("In %s, begin the row of %s with the first words of its text", PAGE, name)
        .startsWith(words(row));
    assertThat(row.replace(end, "").replaceFirst(".*\\| ", ""))
        .as("In %s, write one of %s in the last cell of %s", PAGE, cells, name)
        .isIn(cells);
    return row;
  }

  private static List<String> strictModeCells(String severity) {
    return switch (severity) {
      case "LOGS" -> List.of("logs");
      case "LOGS_UNLESS_EXEMPT" -> List.of("logs unless exempt");
      case "FAILS" -> List.of("fails startup", "fails before the work", "fails after the work");
      case "FAILS_COMMIT" -> List.of("fails the commit");
      case "REFUSES_COMMIT" -> List.of("refuses the commit");
      default -> throw new IllegalArgumentException("Unknown severity: " + severity);
    };
  }

  /** The table rows between two patterns, without the headers. */
  private static List<String> rows(String from, String to) throws IOException {
    String part = Files.readString(PAGE).split(from, 2)[1].split(to, 2)[0];
    return part.lines().filter(it -> it.matches("\\|(?! first words | --- ).*")).toList();
  }

  private static String words(String row) {
    String cell = row.split("\\|", -1)[1].strip();
    assertThat(cell)
        .as("In %s, begin this row with *three or more words*:%n%s", PAGE, row)
        .matches("\\*.+ .+ .+\\*");
    return cell.substring(1, cell.length() - 1).replace("\\*", "*");
  }

  private static List<String> springSources() throws IOException {
    List<String> sources = new ArrayList<>();
    try (var modules = Files.newDirectoryStream(INTEGRATIONS, "holdfast-spring*")) {
      for (Path module : modules) {
        sources.addAll(sources(module));
      }
    }
    return sources;
  }

  /** A module's main sources, with each concatenation on one line and adjacent literals joined. */
  private static List<String> sources(Path module) throws IOException {
    List<String> sources = new ArrayList<>();
    Path main = module.resolve("src/main/java");
    try (Stream<Path> files = Files.exists(main) ? Files.walk(main) : Stream.empty()) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        sources.add(
            Files.readString(file)
                .replaceAll("\n *\\+", " +")
                .replace("\" + \"", "")
                .replace("''", "'"));
      }
    }
    return sources;
  }
}
