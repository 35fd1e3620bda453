package dev.holdfast.verification.compat;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;

/**
 * Compiles the releases before a test class starts. On a busy machine, compiling them or waiting
 * for the JVM that does can take longer than a test's timeout.
 */
interface UsesReleases {

  @BeforeAll
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  static void buildReleases() throws IOException, InterruptedException {
    for (Release release : Release.values()) {
      release.build();
    }
  }
}
