package dev.holdfast.verification.compat;

import dev.holdfast.testing.Release;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;

/**
 * Compiles the releases before a test class starts. On a busy machine, compiling them or waiting
 * for the JVM that does can take longer than a test's timeout.
 */
interface UsesReleases {

  @BeforeAll
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  static void buildReleases() throws IOException {
    for (Release release : Release.tested()) {
      Releases.build(release);
    }
    for (Version compared :
        Stream.concat(Version.baselines(), Stream.of(Version.candidate())).toList()) {
      if (!compared.equals(Version.CURRENT)) {
        Releases.build(compared.release());
      }
    }
  }
}
