package dev.holdfast.spring.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.ProjectFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The table of warnings, and its memory of what has been logged. */
class WarningTest {

  @BeforeEach
  @AfterEach
  void forget() {
    Reporter.forgetAll();
  }

  /** A single apostrophe in a template would leave the placeholders after it unfilled. */
  @Test
  void everyTemplate_hasAllItsPlaceholdersFilled() {
    for (Warning warning : Warning.values()) {
      assertThat(warning.format("a", "b", "c", "d", "e", "f")).doesNotContainPattern("\\{\\d");
    }
  }

  @Test
  void everyTemplate_hasWordsOfItsOwn() {
    assertThat(Warning.values()).allMatch(it -> it.template.matches(".*[a-z] [a-z].*"));
  }

  /** A reporter without a context would ignore the declared severity. */
  @Test
  void warningsWithoutAContext_onlyLog() throws IOException {
    Pattern call = Pattern.compile("LOG_ONLY\\s*\\.report\\(\\s*(?:Warning\\.)?(\\w+)");
    List<Warning> found = new ArrayList<>();
    try (Stream<Path> files =
        Files.walk(ProjectFiles.path("integrations/holdfast-spring/src/main/java"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        call.matcher(Files.readString(file))
            .results()
            .forEach(it -> found.add(Warning.valueOf(it.group(1))));
      }
    }
    // Kotlin's withLock has no context. Annotated methods report this one with theirs.
    assertThat(found)
        .filteredOn(it -> it.rule.severity() != Rule.Severity.LOGS)
        .as("warnings that need Reporter.of(beans) instead of LOG_ONLY")
        .containsExactly(Warning.EARLY_REACTIVE_RELEASE);
  }

  @Test
  void keys_areBounded_forEachWarningSeparately() {
    assertThat(
            IntStream.rangeClosed(0, Reporter.MAX_KEYS)
                .filter(i -> Reporter.isFirst(Warning.EARLY_RELEASE, "key" + i))
                .count())
        .isEqualTo(Reporter.MAX_KEYS);
    assertThat(Reporter.isFirst(Warning.STALE_SNAPSHOT, "key0")).isTrue();
    assertThat(Reporter.isFirst(Warning.STALE_SNAPSHOT, "key0")).isFalse();
  }
}
