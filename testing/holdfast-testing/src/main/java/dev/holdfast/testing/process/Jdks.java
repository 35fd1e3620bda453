package dev.holdfast.testing.process;

import dev.holdfast.testing.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds other JDKs for a {@link ChildJvm}. */
public final class Jdks {

  private static final Path JVM_DIRECTORY = Path.of("/usr/lib/jvm");
  private static final int VIRTUAL_THREADS_SINCE = 21;
  private static final Pattern MAJOR_VERSION_PATTERN = Pattern.compile("JAVA_VERSION=\"(\\d+)");

  private Jdks() {}

  /** Returns the home of a JDK that has virtual threads; it is a prerequisite of the test. */
  public static Path withVirtualThreads() {
    Optional<Path> home = jvmWithVirtualThreads();
    Prerequisites.assume(
        home.isPresent(), "no JVM of version 21 or later in " + JVM_DIRECTORY + ", nor this one");
    return home.orElseThrow();
  }

  private static Optional<Path> jvmWithVirtualThreads() {
    if (Runtime.version().feature() >= VIRTUAL_THREADS_SINCE) {
      return Optional.of(Path.of(System.getProperty("java.home")));
    }
    String provided = System.getProperty("virtual-threads.jdk");
    if (provided != null) {
      return Optional.of(Path.of(provided));
    }
    try (Stream<Path> homes = Files.list(JVM_DIRECTORY)) {
      return homes.filter(home -> majorVersion(home) >= VIRTUAL_THREADS_SINCE).findFirst();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private static int majorVersion(Path home) {
    try {
      Matcher version = MAJOR_VERSION_PATTERN.matcher(Files.readString(home.resolve("release")));
      return version.find() ? Integer.parseInt(version.group(1)) : 0;
    } catch (IOException e) {
      return 0;
    }
  }
}
