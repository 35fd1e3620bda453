package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.process.LineProcess;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplicationAotProcessor;
import org.springframework.context.aot.AbstractAotProcessor.Settings;

/**
 * Runs AOT processing as an application's build would, and checks that locks work in the result.
 */
@Tag("slow")
class AheadOfTimeTest {

  @Test
  void application_isProcessed_andRuns(@TempDir Path folder) throws Exception {
    Path sources = folder.resolve("sources");
    Path classes = Files.createDirectories(folder.resolve("classes"));
    new SpringApplicationAotProcessor(
            AheadOfTimeApplication.class,
            Settings.builder()
                .sourceOutput(sources)
                .resourceOutput(classes)
                .classOutput(classes)
                .groupId("test")
                .artifactId("test")
                .build(),
            new String[] {"--spring.main.web-application-type=none"})
        .process();
    compile(sources, classes);

    List<String> command =
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-Dspring.aot.enabled=true",
            "-cp",
            classes + File.pathSeparator + System.getProperty("java.class.path"),
            AheadOfTimeApplication.class.getName(),
            "--spring.main.web-application-type=none",
            "--holdfast.url=memory:",
            "--name=at-run-time");
    try (LineProcess process = LineProcess.start("application", new ProcessBuilder(command))) {
      assertThat(process.await("free: ", Duration.ofSeconds(60))).isEqualTo("free: at-run-time");
      assertThat(process.await("held: ", Duration.ofSeconds(20)))
          .isEqualTo("held: busy with at-run-time");
      assertThat(process.awaitExit(Duration.ofSeconds(20))).isZero();
    }
  }

  private static void compile(Path sources, Path classes) throws IOException {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    try (StandardJavaFileManager files =
            compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8);
        Stream<Path> found = Files.walk(sources)) {
      List<Path> sourceFiles = found.filter(it -> it.toString().endsWith(".java")).toList();
      String path = classes + File.pathSeparator + System.getProperty("java.class.path");
      List<String> options =
          List.of("-d", classes.toString(), "-cp", path, "-proc:none", "-nowarn");
      assertThat(
              compiler
                  .getTask(
                      null,
                      files,
                      null,
                      options,
                      null,
                      files.getJavaFileObjectsFromPaths(sourceFiles))
                  .call())
          .isTrue();
    }
  }
}
