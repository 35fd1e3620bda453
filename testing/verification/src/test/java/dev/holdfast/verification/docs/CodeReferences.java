package dev.holdfast.verification.docs;

import dev.holdfast.verification.docs.CodeBlock.Line;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Checks that the classes, methods and artifacts mentioned in the Markdown documentation exist. */
final class CodeReferences {

  /**
   * Matches the name of a test class or contract test suite, optionally followed by {@code
   * #method}.
   */
  private static final Pattern TEST_CLASS =
      Pattern.compile("([A-Z]\\w*(?:Test|Contract|Contracts))(?:#(\\w+))?");

  private static final Pattern MEMBER = Pattern.compile("([A-Z]\\w+)\\.([a-z]\\w+)(?:\\(.*\\))?");

  private static final Pattern MAVEN_COORDINATES =
      Pattern.compile(
          "<artifactId>([\\w-]+)</artifactId>\\s*<version>([^<]+)</version>", Pattern.DOTALL);

  private static final Pattern GRADLE_COORDINATES =
      Pattern.compile("dev\\.holdfast:([\\w-]+):([\\w.-]+)");

  private final Set<String> sourceFiles =
      new TreeSet<>(Repository.files(name -> name.endsWith(".java") || name.endsWith(".kt")));

  /** Reports the test classes and project methods that a page mentions but that do not exist. */
  List<String> problems(MarkdownPage page) {
    List<String> problems = new ArrayList<>();
    for (Line span : page.codeSpans()) {
      Matcher test = TEST_CLASS.matcher(span.text());
      Matcher member = MEMBER.matcher(span.text());
      String location = page.name() + ":" + span.number() + ": ";
      if (test.matches()) {
        List<String> files = filesOf(test.group(1));
        if (files.isEmpty()) {
          problems.add(location + "there is no class " + test.group(1));
        } else if (test.group(2) != null && !anyMentions(files, test.group(2))) {
          problems.add(location + test.group(1) + " has no " + test.group(2));
        }
      } else if (member.matches()) {
        List<String> files = filesOf(member.group(1));
        if (!files.isEmpty() && !anyMentions(files, member.group(2))) {
          problems.add(location + member.group(1) + " has no " + member.group(2));
        }
      }
    }
    return problems;
  }

  private List<String> filesOf(String className) {
    return sourceFiles.stream().filter(name -> name.contains("/" + className + ".")).toList();
  }

  private static boolean anyMentions(List<String> files, String name) {
    Pattern pattern = Pattern.compile("\\b" + Pattern.quote(name) + "\\b");
    return files.stream().anyMatch(file -> pattern.matcher(Repository.read(file)).find());
  }

  /** Reports Maven and Gradle coordinates that the build does not produce. */
  static List<String> invalidCoordinates(MarkdownPage page) {
    String text = String.join("\n", page.lines());
    return Stream.of(MAVEN_COORDINATES, GRADLE_COORDINATES)
        .flatMap(pattern -> pattern.matcher(text).results())
        .filter(coordinates -> !isProducedByBuild(coordinates.group(1), coordinates.group(2)))
        .map(coordinates -> page.name() + ": the build does not produce " + coordinates.group())
        .toList();
  }

  private static boolean isProducedByBuild(String artifact, String version) {
    String pom = "/" + artifact + "/pom.xml";
    return version.equals(projectVersion())
        && !Repository.files(name -> ("/" + name).endsWith(pom)).isEmpty();
  }

  static String projectVersion() {
    Matcher version =
        Pattern.compile("<version>([^<]+)</version>").matcher(Repository.read("pom.xml"));
    if (!version.find()) {
      throw new IllegalStateException("No version in pom.xml");
    }
    return version.group(1);
  }
}
