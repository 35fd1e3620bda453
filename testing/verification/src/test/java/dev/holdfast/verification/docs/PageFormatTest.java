package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** The form that all pages keep. */
class PageFormatTest {

  @Test
  void everyPage_followsTheFormatRules() {
    List<String> problems =
        Repository.pages().stream().flatMap(page -> PageFormat.problems(page).stream()).toList();

    assertThat(problems).isEmpty();
  }
}
