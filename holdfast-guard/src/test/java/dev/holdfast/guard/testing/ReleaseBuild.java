package dev.holdfast.guard.testing;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.Release;
import dev.holdfast.testing.process.LineProcess;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.springframework.util.FileSystemUtils;

/** Compiles a release from git history, once for all test JVMs of a module. */
final class ReleaseBuild {

  /** The Hibernate that its Spring module compiles against. Boot 3 has it on the class path. */
  private static final Path LIBRARIES = Path.of("target/compat/lib");

  private ReleaseBuild() {}

  /** Returns a class path with the release's modules ahead of today's classes. */
  static synchronized String classPath(Release release, List<String> modules) throws IOException {
    Path builds =
        Files.createDirectories(Path.of("target/compat", release.name()).toAbsolutePath());
    Path folder = builds.resolve(release.commit());
    Path built = folder.resolve("modules.txt");
    try (FileChannel channel = FileChannel.open(builds.resolve("lock"), CREATE, WRITE);
        FileLock unused = channel.lock()) {
      if (!Files.exists(built) || !Files.readAllLines(built).equals(modules)) {
        compile(release, modules, folder);
        Files.write(built, modules);
      }
    }
    List<String> entries = new ArrayList<>(List.of(folder.resolve("classes").toString()));
    modules.forEach(it -> entries.add(folder.resolve(it + "/src/main/resources").toString()));
    entries.add(System.getProperty("java.class.path"));
    return String.join(File.pathSeparator, entries);
  }

  private static void compile(Release release, List<String> modules, Path folder)
      throws IOException {
    FileSystemUtils.deleteRecursively(folder);
    String archive = Files.createDirectories(folder).resolve("sources.tar").toString();
    String root = run(List.of("git", "rev-parse", "--show-toplevel"), Duration.ofMinutes(1)).get(0);
    List<String> git = new ArrayList<>(List.of("git", "-C", root, "archive", "-o", archive));
    git.add(release.commit());
    modules.forEach(it -> git.add(it + "/src/main"));
    run(git, Duration.ofMinutes(1));
    run(List.of("tar", "-xf", archive, "-C", folder.toString()), Duration.ofMinutes(1));
    List<String> libraries = new ArrayList<>(files(LIBRARIES, ".jar"));
    libraries.add(System.getProperty("java.class.path"));
    List<String> arguments = new ArrayList<>(files(folder, ".java"));
    arguments.addAll(List.of("-proc:none", "-parameters", "-encoding", "UTF-8"));
    arguments.addAll(List.of("-cp", String.join(File.pathSeparator, libraries)));
    arguments.addAll(List.of("-d", folder.resolve("classes").toString()));
    var errors = new ByteArrayOutputStream();
    int status =
        ToolProvider.getSystemJavaCompiler()
            .run(null, errors, errors, arguments.toArray(String[]::new));
    assertThat(status).as("%s", errors).isZero();
  }

  private static List<String> files(Path folder, String suffix) throws IOException {
    try (Stream<Path> files = Files.exists(folder) ? Files.walk(folder) : Stream.empty()) {
      return files
          .map(Path::toString)
          .filter(it -> it.endsWith(suffix) && !it.endsWith("module-info.java"))
          .toList();
    }
  }

  /** Returns the output of a command, which must succeed. */
  static List<String> run(List<String> command, Duration timeout) {
    try (LineProcess process = LineProcess.start(command.get(0), new ProcessBuilder(command))) {
      int status = process.awaitExit(timeout);
      assertThat(status).as("%s: %s", command.get(0), process.errorLines()).isZero();
      return process.lines();
    }
  }
}
