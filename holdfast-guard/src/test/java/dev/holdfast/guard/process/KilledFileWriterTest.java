package dev.holdfast.guard.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.file.FileGuard;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills processes while they write a file through a {@link FileGuard}. Each write fills the file
 * with its own fencing token, so the content must be complete and at most one token behind the
 * guard's accepted token.
 */
@Tag("slow")
class KilledFileWriterTest {

  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(60);
  private static final int KILLS = 6;

  @TempDir Path folder;

  @Test
  void writerKilledAtAnyPoint_leavesACompleteFile_andLowerTokensAreRefused() throws Exception {
    Path file = folder.resolve("report");
    FileGuard guard = FileGuard.of(file);
    long token = 10;
    for (int i = 0; i < KILLS; i++) {
      try (LineProcess writer =
          ChildJvm.of(FileWriterMain.class, file.toString(), Long.toString(token), "0").start()) {
        writer.await("written", RESPONSE_TIMEOUT);
        // Kill it at a random point in one of the next writes.
        LockSupport.parkNanos(ThreadLocalRandom.current().nextInt(5_000_000));
        writer.kill();
      }
      token = guard.acceptedToken().orElseThrow();
      List<String> lines = Files.readAllLines(file);
      assertThat(lines).hasSize(FileWriterMain.LINES);
      long tokenInContent = Long.parseLong(lines.get(0));
      assertThat(lines).containsOnly(Long.toString(tokenInContent));
      assertThat(token).isBetween(tokenInContent, tokenInContent + 1);
      long staleToken = token - 1;
      assertThatThrownBy(() -> guard.write(staleToken, new byte[0]))
          .isInstanceOf(StaleTokenException.class);
    }
  }

  @Test
  void updatesFromTwoProcesses_areSerialized() throws Exception {
    Path file = folder.resolve("counter");
    FileGuard guard = FileGuard.of(file);
    try (LineProcess other =
        ChildJvm.of(FileWriterMain.class, file.toString(), "1", "100").start()) {
      other.await("ready", RESPONSE_TIMEOUT);
      for (int i = 0; i < 100; i++) {
        guard.update(1, FileWriterMain::increment);
      }
      assertThat(other.awaitExit(RESPONSE_TIMEOUT)).isZero();
    }
    assertThat(file).hasContent("200");
  }
}
