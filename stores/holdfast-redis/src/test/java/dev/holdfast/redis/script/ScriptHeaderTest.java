package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.testing.ProjectFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks each Lua script's header comment against its code, so that the header cannot become
 * outdated.
 *
 * <p>After the keys and arguments, a header has these sections: "Returns" (the possible replies),
 * "Complexity", "Tested by" (its test class), "Keeps" (the invariants that it preserves) and
 * "Twice" (the effect of repeating the call). A script that {@code .luacheckrc} exempts may have
 * "Called by" instead of "Tested by", with the name of its test class less "ScriptTest".
 */
class ScriptHeaderTest {

  private static final Path SOURCES = Path.of("src/main/resources/dev/holdfast/redis/script");
  private static final Path PROTOCOL = ProjectFiles.path("docs/protocol/redis.md");
  private static final Path PLAIN_PROTOCOL = ProjectFiles.path("docs/protocol/redlock.md");
  private static final String TESTED_BY = "Tested by   ";
  private static final String CALLED_BY = "Called by   ";

  static Stream<Script> scripts() {
    return Script.ALL.stream();
  }

  private static String read(Script script) {
    try (InputStream in = Script.class.getResourceAsStream(script.file())) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String header(Script script) {
    String text = read(script);
    assertThat(text).as("first line").startsWith("--[[\n");
    return text.substring(0, text.indexOf("\n]]\n"));
  }

  private static boolean isExemptFromLuacheck(Script script) throws IOException {
    Matcher exemptions =
        Pattern.compile("(?s)\nexclude_files = \\{(.*?)\n}")
            .matcher(ProjectFiles.read(".luacheckrc"));
    assertThat(exemptions.find()).as("exclude_files in .luacheckrc").isTrue();
    return exemptions.group(1).contains("scripts .. '" + script.file() + "'");
  }

  /** Returns the label that the line with the script's test class must have. */
  private static String testLabel(Script script) throws IOException {
    return isExemptFromLuacheck(script) && header(script).contains("\n" + CALLED_BY)
        ? CALLED_BY
        : TESTED_BY;
  }

  private static List<String> declaredNames(Script script, String array) {
    Matcher line =
        Pattern.compile("(?m)^" + array + "\\[(\\d+)] (\\w+) +\\S").matcher(header(script));
    List<String> names = new ArrayList<>();
    while (line.find()) {
      assertThat(line.group(1)).isEqualTo(Integer.toString(names.size() + 1));
      names.add(line.group(2));
    }
    return names;
  }

  /**
   * Returns the local names that the script binds to the elements of {@code KEYS} or {@code ARGV},
   * in order.
   */
  private static List<String> boundNames(Script script, String array) {
    Matcher line =
        Pattern.compile("(?m)^local ([\\w, ]+) = (.*(?:KEYS|ARGV)\\[.*)$").matcher(script.text());
    List<String> names = new ArrayList<>();
    while (line.find()) {
      String[] left = line.group(1).split(", ", -1);
      String[] right = line.group(2).split(", ", -1);
      assertThat(left).hasSameSizeAs(right);
      for (int i = 0; i < left.length; i++) {
        Matcher element =
            Pattern.compile("(?:tonumber\\()?(KEYS|ARGV)\\[(\\d+)]\\)?").matcher(right[i]);
        assertThat(element.matches()).as(right[i]).isTrue();
        if (element.group(1).equals(array)) {
          names.add(left[i]);
          assertThat(element.group(2)).isEqualTo(Integer.toString(names.size()));
        }
      }
    }
    return names;
  }

  @ParameterizedTest
  @MethodSource("scripts")
  void header_hasItsSections_inOrder(Script script) throws IOException {
    String header = header(script);
    int last = Math.max(header.indexOf("KEYS[1]"), header.indexOf("ARGV[1]"));
    assertThat(last).isPositive();
    List<String> sections =
        List.of("Returns ", "Complexity  O(", testLabel(script), "Keeps       ", "Twice       ");
    for (String section : sections) {
      int position = header.indexOf("\n" + section);
      assertThat(position).as(section).isGreaterThan(last);
      last = position;
    }
  }

  @ParameterizedTest
  @MethodSource("scripts")
  void declaredKeysAndArguments_areBoundAndUsed(Script script) {
    for (String array : List.of("KEYS", "ARGV")) {
      List<String> names = declaredNames(script, array);
      assertThat(names).isEqualTo(boundNames(script, array));
      String body = script.text().replaceAll("(?m)^local [\\w, ]+ = .*(?:KEYS|ARGV)\\[.*$", "");
      assertThat(body).doesNotContain(array + "[");
      for (String name : names) {
        assertThat(Pattern.compile("\\b" + name + "\\b").matcher(body).find()).as(name).isTrue();
      }
    }
  }

  @ParameterizedTest
  @MethodSource("scripts")
  void fileName_endsWithTheNumberOfKeys(Script script) {
    assertThat(script.file()).endsWith("-" + declaredNames(script, "KEYS").size() + ".lua");
  }

  @Test
  void argumentWithTheSameName_hasTheSamePositionInAllScripts() {
    Map<String, Integer> positions = new HashMap<>();
    for (Script script : Script.ALL) {
      List<String> names = declaredNames(script, "ARGV");
      for (String name : names) {
        Integer before = positions.put(name, names.indexOf(name));
        assertThat(before).as(script + " " + name).isIn(null, names.indexOf(name));
      }
    }
  }

  /**
   * Returns the replies that the header lists, with alternatives expanded and each placeholder
   * replaced by the number 7.
   */
  private static Set<String> documentedReplies(Script script) {
    Set<String> replies = new LinkedHashSet<>();
    Matcher line = Pattern.compile("(?m)^(?:Returns|       ) '([^']+)'").matcher(header(script));
    while (line.find()) {
      Set<String> variants = new LinkedHashSet<>(Set.of(""));
      for (String word : line.group(1).split(" ", -1)) {
        Set<String> extendedVariants = new LinkedHashSet<>();
        for (String prefix : variants) {
          for (String choice : word.split("\\|", -1)) {
            String text = choice.matches("[A-Z]+") ? "7" : choice;
            extendedVariants.add(prefix.isEmpty() ? text : prefix + " " + text);
          }
        }
        variants = extendedVariants;
      }
      replies.addAll(variants);
    }
    return replies;
  }

  private static Stream<Script> scriptsWithAStringReply() {
    return scripts()
        .filter(script ->
            script != Script.INSPECT_LOCK
                && script != Script.INSPECT_HEAD
                && script != Script.READ_ACTIVITY
                && script != Script.SAMPLE_SWEEP_CANDIDATES
                && script != Script.BATCH_CHECKS
                && script != Script.BATCH_EXTENSIONS
                && script != Script.BATCH_LOCKS);
  }

  @ParameterizedTest
  @MethodSource("scriptsWithAStringReply")
  void documentedReplies_parseToDistinctResults(Script script) {
    Set<String> lines = documentedReplies(script);
    assertThat(lines).isNotEmpty();
    Set<Object> parsed = new LinkedHashSet<>();
    for (String line : lines) {
      parsed.add(StubbedCalls.parse(script, line));
    }
    assertThat(parsed).hasSameSizeAs(lines);
  }

  @ParameterizedTest
  @MethodSource("scriptsWithAStringReply")
  void unknownReply_throwsIllegalStateException(Script script) {
    for (String line : List.of("", "unheard-of", "unheard-of 7", "granted", "queued x y")) {
      assertThatThrownBy(() -> StubbedCalls.parse(script, line))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining(script.file());
    }
  }

  @ParameterizedTest
  @MethodSource("scriptsWithAStringReply")
  void repliesInTheCode_matchTheHeader(Script script) {
    Set<String> documentedWords = new TreeSet<>();
    documentedReplies(script).forEach(line -> documentedWords.addAll(List.of(line.split(" ", -1))));
    documentedWords.remove("7");
    Set<String> inCode = new TreeSet<>();
    Matcher line =
        Pattern.compile("(?m)^ *(?:return|(?:local )?answer =) (.*)$").matcher(script.text());
    while (line.find()) {
      Matcher text = Pattern.compile("'([^']*)'").matcher(line.group(1));
      while (text.find()) {
        for (String word : text.group(1).split(" ", -1)) {
          if (word.matches("[a-z-]{2,}")) {
            inCode.add(word);
          }
        }
      }
    }
    assertThat(inCode).isEqualTo(documentedWords);
  }

  @Test
  void everyFile_isAScriptOrALibrary() throws IOException {
    Set<String> used = new TreeSet<>(LinkedScript.LIBRARIES);
    for (Script script : Script.ALL) {
      used.add(script.file());
    }
    try (Stream<Path> files = Files.list(SOURCES)) {
      assertThat(files.map(file -> file.getFileName().toString())).hasSameElementsAs(used);
    }
  }

  @Test
  void everyLibraryDefinition_isUsed() {
    for (String file : LinkedScript.LIBRARIES) {
      for (LuaSource.Statement definition : LuaSource.parse(file)) {
        String first = definition.lines().get(0).text();
        assertThat(Script.ALL).as(first).anyMatch(script -> script.text().contains(first));
      }
    }
  }

  @Test
  void fastPath_returnsBeforeTheOtherFunctionsAreCreated() {
    for (Script script : List.of(Script.REQUEST_LOCK, Script.RELEASE_LOCK)) {
      assertThat(script.text().substring(0, script.text().indexOf("\n  return '")))
          .doesNotContain("loadLock", "Shared", "handOff");
    }
  }

  @ParameterizedTest
  @MethodSource("scripts")
  void everyScript_hasATestClass_andIsDocumented(Script script) throws Exception {
    String label = testLabel(script);
    assertThat(header(script)).doesNotContain(label.equals(TESTED_BY) ? CALLED_BY : TESTED_BY);
    Matcher line = Pattern.compile("\n" + label + "(\\w+)\n").matcher(header(script));
    assertThat(line.find()).as(label).isTrue();
    String testClass = label.equals(CALLED_BY) ? line.group(1) + "ScriptTest" : line.group(1);
    assertThat(testClass).endsWith("ScriptTest");
    Class.forName("dev.holdfast.redis.script." + testClass);
    Path page = Script.PLAIN.contains(script) ? PLAIN_PROTOCOL : PROTOCOL;
    if (Script.REDISSON.contains(script)) {
      page = PROTOCOL.resolveSibling("redisson.md");
    }
    assertThat(Files.readString(page)).contains(script.file());
  }

  @Test
  void errorLine_isMappedToItsSourceFile() {
    Script script = Script.REQUEST_LOCK;
    List<String> lines = script.text().lines().toList();
    int number = lines.indexOf("local function decodeRecord(text)") + 1;
    String error =
        "ERR something script: %s, on @user_script:%d.".formatted(script.digest(), number);
    assertThat(Script.errorLocation(error).orElseThrow()).startsWith("formats.lua:");
    assertThat(Script.errorLocation("ERR something else")).isEmpty();
  }
}
