package dev.holdfast.verification.gates;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.process.LineProcess;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how {@code dev/lib/ensure.sh} finds out whether apt offers a package. */
class PackageLookupTest {

  /** The answer goes on beyond a pipe's buffer, so a reader that stops early breaks the pipe. */
  private static final String SCRIPT =
      """
      set -o pipefail
      . ../../dev/lib/ensure.sh
      apt-cache() { echo "  Candidate: $CANDIDATE"; seq 100000; }
      _is_served shellcheck
      """;

  @ParameterizedTest
  @CsvSource({"0.9.0-1, 0", "(none), 1"})
  void lookup_worksInAScriptWithPipefail(String candidate, int exitCode) {
    ProcessBuilder builder = new ProcessBuilder("bash", "-c", SCRIPT);
    builder.environment().put("CANDIDATE", candidate);

    try (LineProcess lookup = LineProcess.start("lookup", builder)) {
      assertThat(lookup.awaitExit(Duration.ofMinutes(1))).isEqualTo(exitCode);
    }
  }
}
