package dev.holdfast.testing.server;

import dev.holdfast.testing.Prerequisites;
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

/**
 * A test server's wall clock that can be stepped (made to jump) while the server runs. Its
 * monotonic clock is unaffected.
 *
 * <p>Uses libfaketime, which rereads an offset file whenever the server reads the time. Debian's
 * redis-server cannot start with libfaketime, because its memory allocator reads the time before
 * the library is initialized. Use {@link RedisVersion#EMBEDDED_6_2} instead.
 */
public final class SteppableClock {

  /**
   * The thread-safe build, because Redis's allocator also reads the time on a thread of its own. In
   * the other build, a concurrent read can return the real time, which expires keys early.
   */
  private static final String LIBRARY = "faketime/libfaketimeMT.so.1";

  private final Path file;
  private Duration offset = Duration.ZERO;

  SteppableClock(Path folder) throws IOException {
    this.file = folder.resolve("clock");
    write();
  }

  /** Skips the running test, with installation instructions, if libfaketime is missing. */
  public static void assumeAvailable() {
    Prerequisites.assume(isAvailable(), "no libfaketime (on Debian: apt-get install libfaketime)");
  }

  /** Whether libfaketime is installed. */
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

  /** Wraps a server's command so that it uses this clock. */
  List<String> wrap(List<String> command) {
    Path library =
        library().orElseThrow(() -> new IllegalStateException("libfaketime is not installed"));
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

  /** Steps the clock; a negative delta sets it back. */
  void step(Duration delta) {
    offset = offset.plus(delta);
    try {
      write();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Replaces the file atomically, because the server may read it at any time. */
  private void write() throws IOException {
    Path next = file.resolveSibling("clock.next");
    Files.writeString(next, String.format(Locale.ROOT, "%+.3f", offset.toMillis() / 1_000.0));
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }
}
