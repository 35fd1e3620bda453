package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.ManualPage;
import dev.holdfast.testing.Release;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The manual promises compatibility with the same releases that the tests compare with. */
class ReleaseTableTest {

  @Test
  void table_hasTheNumberAndCommitOfEachRelease() {
    String table = ManualPage.read("docs/compatibility.md").find("(?s)## Releases\n\n(.*?)\n\n");

    // A commit cannot contain its own hash, so a release's row names a tag until it is in Release.
    assertThat(table.lines().skip(2).filter(row -> !row.contains("| tag `v")))
        .zipSatisfy(
            List.of(Release.values()),
            (row, release) -> {
              assertThat(row).startsWith("| " + release.number() + " | `");
              String commit = row.split("`", -1)[1];
              assertThat(commit).hasSizeGreaterThanOrEqualTo(7);
              assertThat(release.commit()).startsWith(commit);
            });
  }
}
