package dev.holdfast.testing.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ClassArchiveTest {

  private static final Duration LONG = Duration.ofSeconds(90);
  private static final String CLASS_PATH = System.getProperty("java.class.path");
  private static final String LOADED_FROM_ARCHIVE = " source: shared objects file";

  @TempDir Path folder;

  /**
   * The main class of the child JVM, loaded from a class path folder. With an argument, it also
   * loads many classes from a jar.
   */
  public static final class Main {
    public static void main(String[] arguments) {
      if (arguments.length > 0) {
        Assertions.assertThat(List.of(arguments)).isNotEmpty();
      }
    }
  }

  @Test
  void archive_containsClassesLoadedByEarlierJvms_andIsRebuiltForNewClasses() {
    assertThat(runChild()).doesNotContain(Main.class.getName() + LOADED_FROM_ARCHIVE);
    Polling.until(
        LONG, () -> nextOptions().get(0).contains("SharedArchiveFile"), () -> "the archive");
    assertThat(runChild("more"))
        .contains(Main.class.getName() + LOADED_FROM_ARCHIVE)
        .doesNotContain(Assertions.class.getName() + LOADED_FROM_ARCHIVE);

    Polling.until(
        LONG,
        () -> runChild("more").contains(Assertions.class.getName() + LOADED_FROM_ARCHIVE),
        () -> "the second archive");
    assertThat(new ClassArchive(folder, "other").nextOptions())
        .noneMatch(option -> option.contains("SharedArchiveFile"));
  }

  /**
   * Returns the class data sharing options for the next child JVM. Creates a new {@link
   * ClassArchive} each time, as another test JVM of the module would.
   */
  private List<String> nextOptions() {
    return new ClassArchive(folder, CLASS_PATH).nextOptions();
  }

  /**
   * Runs a child JVM and returns its {@code -verbose:class} output, which lists each loaded class
   * with its source.
   */
  private String runChild(String... arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ChildJvm.SHORT_LIVED);
    command.addAll(nextOptions());
    command.addAll(List.of("-verbose:class", Main.class.getName()));
    command.addAll(List.of(arguments));
    Path log = folder.resolve("loaded.txt");
    ProcessBuilder child = new ProcessBuilder(command).redirectOutput(log.toFile());
    try {
      assertThat(ChildProcess.start("child", child).awaitExit(LONG)).isZero();
      return Files.readString(log);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
