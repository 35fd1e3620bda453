package dev.holdfast.verification.compat;

import dev.holdfast.testing.Release;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;

/**
 * Compiles the last release before a test class starts. On a busy machine, compiling it or waiting
 * for the JVM that does can take longer than a test's timeout.
 */
interface UsesReleases {

  @BeforeAll
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  static void buildRelease() throws IOException {
    Releases.build(Release.last());
  }
}
