package dev.holdfast.testing.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.assertj.core.util.Strings;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClassArchiveTest {

  private static final Duration LONG = Duration.ofSeconds(90);
  private static final String CLASS_PATH =
      ClassArchive.jarsFirst(System.getProperty("java.class.path"));

  @TempDir Path folder;

  /** Loads a class from a jar. */
  public static final class Main {
    public static void main(String[] arguments) {
      System.out.println(Strings.quote("done"));
    }
  }

  @Test
  @Tag("slow")
  void afterThreeChildrenHaveExited_theNextOnesLoadFromTheArchive() throws IOException {
    ClassArchive archive = new ClassArchive(folder, CLASS_PATH);
    for (int i = 0; i < 3; i++) {
      assertThat(sourceOfTheClass(archive.nextOption())).endsWith(".jar");
    }
    Waiting.until(
        LONG, () -> archive.nextOption().contains("SharedArchiveFile"), () -> "the archive");

    // Another test JVM of the module has only the files.
    String option = new ClassArchive(folder, CLASS_PATH).nextOption();
    assertThat(sourceOfTheClass(option)).endsWith("shared objects file");
    assertThat(new ClassArchive(folder, "other").nextOption()).contains("DumpLoadedClassList");
  }

  @Test
  void classPath_beginsWithTheJars() throws IOException {
    Path jar = Files.createFile(folder.resolve("a.jar"));
    assertThat(ClassArchive.jarsFirst(folder + File.pathSeparator + jar))
        .isEqualTo(jar + File.pathSeparator + folder);
  }

  private String sourceOfTheClass(String option) throws IOException {
    Path log = Files.createTempFile(folder, "loaded", ".txt");
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    ProcessBuilder child =
        new ProcessBuilder(
                java,
                "-XX:+UseSerialGC",
                option,
                "-verbose:class",
                "-cp",
                CLASS_PATH,
                Main.class.getName())
            .redirectOutput(log.toFile());
    assertThat(ChildProcess.start("child", child).awaitExit(LONG)).isZero();
    return Files.readAllLines(log).stream()
        .filter(line -> line.contains(Strings.class.getName() + " source: "))
        .findFirst()
        .orElseThrow();
  }
}
