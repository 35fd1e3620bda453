package dev.holdfast.verification.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that the class path of {@code dev/chaos} is complete. {@link ChaosTest} would not detect a
 * missing class, because it runs with the test dependencies too.
 */
@Tag("slow")
class ChaosClassPathTest {

  @Test
  void chaosClassPath_hasNoMissingDependencies() throws Exception {
    String classPath = Files.readString(Path.of("target/class-path.txt")).strip();
    String testingModule =
        Stream.of(classPath.split(File.pathSeparator, -1))
            .filter(entry -> entry.contains("holdfast-testing"))
            .findFirst()
            .orElseThrow();
    String[] arguments = {
      "--multi-release", "25", "--missing-deps", "-cp", classPath, "target/classes", testingModule
    };
    StringWriter report = new StringWriter();
    PrintWriter out = new PrintWriter(report, true);

    int status = ToolProvider.findFirst("jdeps").orElseThrow().run(out, out, arguments);

    assertThat(report.toString()).isEmpty();
    assertThat(status).isZero();
  }
}
