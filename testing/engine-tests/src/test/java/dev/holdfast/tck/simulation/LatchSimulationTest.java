package dev.holdfast.tck.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs a {@link LatchSimulation} for many seeds. {@code -Dseed=7} replays one seed with a trace;
 * {@code -Dseeds=100000} runs more.
 *
 * <p>The test runs on a separate thread. The simulation creates many exceptions, and their stack
 * traces are cheaper on that thread's short stack.
 */
class LatchSimulationTest {

  private static final int SEEDS = Integer.getInteger("seeds", 300);

  private final Logger logger = Logger.getLogger("dev.holdfast");

  /** The simulation loses many sessions on purpose, and the client would log each loss. */
  @BeforeEach
  void silenceLog() {
    logger.setLevel(Level.SEVERE);
  }

  @AfterEach
  void restoreLog() {
    logger.setLevel(null);
  }

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void everySeed_preservesTheInvariants() {
    Long replaySeed = Long.getLong("seed");
    if (replaySeed != null) {
      runSeed(replaySeed, true);
      return;
    }
    int endedRounds = 0;
    for (long seed = 1; seed <= SEEDS; seed++) {
      endedRounds += runSeed(seed, false);
    }
    assertThat(endedRounds).as("rounds that have ended").isGreaterThan(SEEDS * 5);
  }

  private static int runSeed(long seed, boolean verbose) {
    LatchSimulation simulation = new LatchSimulation(seed, verbose);
    try {
      return simulation.run();
    } catch (AssertionError failed) {
      throw new AssertionError("seed " + seed + ": " + failed.getMessage(), failed);
    } finally {
      simulation.close();
    }
  }
}
