package dev.holdfast.verification.compat;

import dev.holdfast.testing.Depth;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;

/**
 * Compiles the releases before a test class starts. On a busy machine, compiling them or waiting
 * for the JVM that does can take longer than a test's timeout.
 */
interface UsesReleases {

  /** The releases of this run. CI has only the last, whose API includes those of the others. */
  static List<Release> releases() {
    List<Release> all = List.of(Release.values());
    return Depth.current() == Depth.CI ? all.subList(all.size() - 1, all.size()) : all;
  }

  @BeforeAll
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  static void buildReleases() throws IOException, InterruptedException {
    for (Release release : releases()) {
      release.build();
    }
    for (Version compared :
        Stream.concat(Version.baselines(), Stream.of(Version.candidate())).toList()) {
      if (compared != Version.CURRENT) {
        compared.release().build();
      }
    }
  }
}
