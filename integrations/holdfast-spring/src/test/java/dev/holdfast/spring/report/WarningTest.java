package dev.holdfast.spring.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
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
