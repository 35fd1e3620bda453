package dev.holdfast.testing.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/**
 * The wall clock of one server, which can be stepped while the server runs. Its monotonic clock
 * stays as it is.
 *
 * <p>By libfaketime, which looks into a file whenever the server asks for the time. Servers whose
 * allocator asks before the library is ready don't start with it, such as the redis-server of
 * Debian; the embedded one does.
 */
public final class SteppableClock {

  private static final String LIBRARY = "faketime/libfaketime.so.1";

  private final Path file;
  private Duration offset = Duration.ZERO;

  SteppableClock(Path folder) throws IOException {
    this.file = folder.resolve("clock");
    write();
  }

  /**
   * Skips the running test, with a message that says what to install, if there is no such clock.
   */
  public static void assumeAvailable() {
    Assumptions.assumeTrue(
        isAvailable(), "skipped: no libfaketime (on Debian: apt-get install libfaketime)");
  }

  /**
   * Whether there is such a clock.
   *
   * @return true if a server can have one here
   */
  public static boolean isAvailable() {
    return library().isPresent();
  }

  private static Optional<Path> library() {
    List<Path> folders = new ArrayList<>(List.of(Path.of("/usr/lib"), Path.of("/usr/lib64")));
    try (Stream<Path> platforms = Files.list(Path.of("/usr/lib"))) {
      platforms.filter(path -> path.toString().endsWith("-linux-gnu")).forEach(folders::add);
    } catch (IOException none) {
      return Optional.empty();
    }
    return folders.stream().map(path -> path.resolve(LIBRARY)).filter(Files::exists).findFirst();
  }

  /** The command of a server that is to have this clock. */
  List<String> wrap(List<String> command) {
    Path library =
        library().orElseThrow(() -> new IllegalStateException("No libfaketime: see above"));
    List<String> wrapped =
        new ArrayList<>(
            List.of(
                "env",
                "LD_PRELOAD=" + library,
                "FAKETIME_TIMESTAMP_FILE=" + file,
                "FAKETIME_NO_CACHE=1",
                "FAKETIME_DONT_FAKE_MONOTONIC=1"));
    wrapped.addAll(command);
    return wrapped;
  }

  /** Steps it; a negative step sets it back. */
  void step(Duration delta) {
    offset = offset.plus(delta);
    try {
      write();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** In one go, because the server may look at any moment. */
  private void write() throws IOException {
    Path next = file.resolveSibling("clock.next");
    Files.writeString(next, String.format(Locale.ROOT, "%+.3f", offset.toMillis() / 1_000.0));
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }
}
