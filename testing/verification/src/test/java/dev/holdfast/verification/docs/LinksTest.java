package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that no link is broken and no page is orphaned. */
class LinksTest {

  @Test
  void everyLink_resolvesToAFileAndHeading() {
    assertThat(PageChecks.brokenLinks()).isEmpty();
  }

  @Test
  void everyDocsPage_isReachableFromTheReadme() {
    assertThat(PageChecks.unreachablePages()).isEmpty();
  }

  /** Messages and Javadoc of every release stay in use, so their pages must keep these parts. */
  @ParameterizedTest
  @CsvSource({
    "docs/guards.md, (operating/pruning.md)",
    "docs/operating/troubleshooting.md, # Acquisitions fail",
    "docs/operating/troubleshooting.md, # Connection errors",
    "docs/protocol/etcd.md, (../stores/etcd.md#tls-and-authentication)",
    "docs/protocol/redis.md, (../stores/redis.md#permissions)",
    "docs/stores/etcd.md, grant-permission",
    "docs/stores/managed-redis.md, # What a service must provide",
    "docs/stores/redis-crashes.md, longestTtl",
    "docs/stores/redis.md, # Permissions"
  })
  void pageThatAReleaseNames_hasTheAnswerOrLinksToIt(String page, String part) {
    assertThat(Repository.read(page)).contains(part);
  }
}
