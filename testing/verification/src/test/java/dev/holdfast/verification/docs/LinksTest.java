package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that no link is broken and no page is orphaned. */
class LinksTest {

  @Test
  void everyLink_resolvesToAFileAndHeading() {
    List<String> problems =
        Repository.pages().stream().flatMap(page -> LinkChecker.problems(page).stream()).toList();

    assertThat(problems).isEmpty();
  }

  @Test
  void everyDocsPage_isReachableFromTheReadme() {
    assertThat(LinkChecker.unreachable("README.md", name -> name.startsWith("docs/"))).isEmpty();
  }
}
