package dev.holdfast.testing.server;

import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Assumptions;

/** Locates the Valkey server that {@code dev/lib/servers.sh} installs. */
public final class Valkey {

  private Valkey() {}

  /**
   * Skips the running test if Valkey is not installed.
   *
   * @return the server program, for {@link RedisServerOptions.Builder#executable(Path)}
   */
  public static Path assumeAvailable() {
    Optional<Path> program = RedisVersion.fromVariable("HOLDFAST_TEST_VALKEY");
    Assumptions.assumeTrue(
        program.isPresent(),
        "no Valkey: run dev/test --full with micromamba installed, or set HOLDFAST_TEST_VALKEY");
    return program.orElseThrow();
  }
}
