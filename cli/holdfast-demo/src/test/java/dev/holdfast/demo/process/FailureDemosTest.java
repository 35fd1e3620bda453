package dev.holdfast.demo.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each failure demo loses updates with the naive lock but not with Holdfast, and writes a picture.
 */
@Tag("full")
class FailureDemosTest {

  @TempDir Path folder;

  private DemoProcess demo;

  @AfterEach
  void tearDown() {
    if (demo != null) {
      demo.close();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"crash", "overrun"})
  void failure_losesUpdatesOnlyWithTheNaiveLock(String name) throws Exception {
    assertOnlyTheNaiveLockLosesUpdates(name);
  }

  @Test
  void failover_grantsTheNaiveLockTwice_whileHoldfastKeepsItsLockAndToken() throws Exception {
    assertOnlyTheNaiveLockLosesUpdates("failover");

    assertThat(demo.output())
        .containsPattern("The naive way .*: the lock was granted TWICE; 2 updates written, 1 of")
        .containsPattern("With Holdfast \\(.*: A kept the lock; 2 updates written, none lost\n")
        .containsPattern("minReplicas .*: .*none lost; an unreplicated lock was not granted");
    String events = demo.output().split("With Holdfast", -1)[1].split("\n\n", -1)[0];
    Matcher token = Pattern.compile("A +has the lock, token (\\d+)").matcher(events);
    assertThat(token.find()).as(events).isTrue();
    assertThat(events.replaceAll(" +", " "))
        .containsSubsequence(
            "primary is killed (SIGKILL)",
            "replica is promoted",
            "A reclaims its lease",
            "replica grants locks again; A holds this one, token " + token.group(1),
            "A writes 1",
            "B reads 1",
            "B writes 2")
        .containsOnlyOnce("A has the lock")
        .doesNotContain("lease is lost", "refused");
  }

  private void assertOnlyTheNaiveLockLosesUpdates(String name) throws Exception {
    demo = DemoProcess.start(folder, name, "--out", "pictures");
    assertThat(demo.awaitExit()).as(demo.output() + demo.errors()).isZero();

    assertThat(demo.output())
        .contains(
            "LOST", "none lost", "OVER A", "passed with Holdfast", "pictures/" + name + ".svg");
    assertThat(demo.errors()).isEmpty();
    assertThat(demo.leftoverFiles()).isEmpty();
    Pictures.assertValid(folder.resolve("pictures").resolve(name + ".svg"), name);
  }
}
