package dev.holdfast.embedded;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Runs a newly unpacked executable once, to distinguish an incompatible machine (another C library,
 * no OpenSSL 3, a noexec mount) from other startup failures.
 */
final class ExecutableCheck {

  /** ETXTBSY (the executable is open for writing), in the message format of each JDK. */
  private static final Pattern TEXT_FILE_BUSY = Pattern.compile("error(=|: )26\\b");

  private static final int BUSY_ATTEMPTS = 40;
  private static final int BUSY_PAUSE_MILLIS = 50;
  private static final int RUN_SECONDS_MAX = 10;

  private ExecutableCheck() {}

  static void run(Path executable) throws IOException {
    try {
      Process process = start(executable);
      boolean ended = process.waitFor(RUN_SECONDS_MAX, TimeUnit.SECONDS);
      if (!ended) {
        process.destroyForcibly();
        throw failure(executable, "timed out after " + RUN_SECONDS_MAX + "s", null);
      }
      if (process.exitValue() != 0) {
        String output =
            new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        throw failure(executable, "exit code %d, %s".formatted(process.exitValue(), output), null);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw failure(executable, "interrupted", e);
    }
  }

  /**
   * Retries on ETXTBSY. If another thread of this JVM starts a process while the file is being
   * written, that child holds the file open between its fork and its exec.
   */
  private static Process start(Path executable) throws IOException, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      try {
        return new ProcessBuilder(executable.toString(), "--version")
            .redirectErrorStream(true)
            .start();
      } catch (IOException e) {
        if (!TEXT_FILE_BUSY.matcher(String.valueOf(e.getMessage())).find()) {
          throw failure(executable, String.valueOf(e.getMessage()), e);
        }
        if (attempt == BUSY_ATTEMPTS) {
          throw e;
        }
        Thread.sleep(BUSY_PAUSE_MILLIS);
      }
    }
  }

  private static EmbeddedRedisException failure(
      Path executable, String detail, @Nullable Throwable cause) {
    return new EmbeddedRedisException(
        "The embedded Redis does not run on this machine (%s: %s). %s"
            .formatted(executable, detail, BinaryResource.EXTERNAL_REDIS_HINT),
        cause);
  }
}
