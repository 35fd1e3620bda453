package dev.holdfast.benchmarks.driver;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * How long this JVM's JIT compilers have been busy. Uses Linux's scheduler statistics if they are
 * available. The JVM's own counter includes a compilation only after it ends, which can take
 * seconds under load.
 */
public final class JitTime {

  private static final List<Path> COMPILER_STAT_FILES = compilerStatistics();

  private JitTime() {}

  /** The total since this JVM started. */
  public static long nanos() {
    if (COMPILER_STAT_FILES.isEmpty()) {
      return TimeUnit.MILLISECONDS.toNanos(
          ManagementFactory.getCompilationMXBean().getTotalCompilationTime());
    }
    // The first two fields are the time on a CPU and the time waiting for one.
    return COMPILER_STAT_FILES.stream()
        .flatMap(file -> read(file).stream())
        .flatMap(line -> Stream.of(line.split(" ", -1)).limit(2))
        .mapToLong(Long::parseLong)
        .sum();
  }

  private static List<Path> compilerStatistics() {
    try (Stream<Path> threads = Files.list(Path.of("/proc/self/task"))) {
      return threads
          .filter(thread -> read(thread.resolve("comm")).orElse("").contains(" Compiler"))
          .map(thread -> thread.resolve("schedstat"))
          .filter(Files::exists)
          .toList();
    } catch (IOException notLinux) {
      return List.of();
    }
  }

  private static Optional<String> read(Path file) {
    try {
      return Optional.of(Files.readString(file));
    } catch (IOException threadEnded) {
      return Optional.empty();
    }
  }
}
