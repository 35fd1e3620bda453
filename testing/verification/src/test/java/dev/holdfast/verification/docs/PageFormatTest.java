package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks the format of all pages. */
class PageFormatTest {

  @Test
  void everyPage_followsTheFormatRules() {
    List<String> problems =
        Repository.pages().stream().flatMap(page -> PageFormat.problems(page).stream()).toList();

    assertThat(problems).isEmpty();
  }
}
