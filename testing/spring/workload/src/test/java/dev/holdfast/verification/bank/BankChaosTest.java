package dev.holdfast.verification.bank;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.Depth;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code dev/chaos spring} with each selected fault once. */
@Tag("full")
@Timeout(value = 6, unit = TimeUnit.MINUTES)
class BankChaosTest {

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path logs;

  @Test
  void fencedTransfers_underEveryFault_passAllChecks() throws Exception {
    assertThat(run()).isEmpty();
  }

  @Test
  void unfencedTransfers_pausedBeforeTheirFlush_passAllChecks() throws Exception {
    assertThat(run("--unfenced", "--faults=pause-before-flush", "--database=mariadb")).isEmpty();
  }

  @Test
  void unprotectedTransfers_pausedBeforeTheirFlush_loseUpdates() throws Exception {
    assertThat(run("--unprotected", "--faults=pause-before-flush", "--database=mariadb"))
        .satisfiesExactly(
            total -> assertThat(total).startsWith("TOTAL"),
            balances -> assertThat(balances).startsWith("LOST UPDATE"));
  }

  private List<String> run(String... arguments) throws Exception {
    BankOptions options = BankChaos.parse(arguments);
    options.duration = Duration.ZERO;
    options.processes = 2;
    options.seed = Depth.seed();
    System.out.println(options + ", logs in " + logs);
    return new BankRun(options, logs).run();
  }
}
