package dev.holdfast.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.process.LineProcess;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;

/**
 * Modules of a release, compiled from git history with javac alone, against today's third-party
 * libraries. A build is cached in the target folder of the module whose test asks for it.
 */
public final class ReleaseBuild {

  private static final Path CACHE = Path.of("target/compat").toAbsolutePath();

  private final Release release;
  private final List<String> sourceGlobs;

  private ReleaseBuild(Release release, List<String> sourceGlobs) {
    this.release = release;
    this.sourceGlobs = sourceGlobs;
  }

  /** Selects the main sources of modules, such as {@code holdfast-core}. */
  public static ReleaseBuild of(Release release, List<String> modules) {
    return new ReleaseBuild(release, modules.stream().map(it -> it + "/src/main/**").toList());
  }

  /** Returns the jars that only a release needs, which a module's POM copies into the cache. */
  public static List<Path> copiedLibraries() throws IOException {
    Path folder = CACHE.resolve("lib");
    try (Stream<Path> jars = Files.exists(folder) ? Files.list(folder) : Stream.empty()) {
      return jars.toList();
    }
  }

  /** Returns the folder of the classes and resources, which must have been built. */
  public Path classes() {
    assertThat(folder()).as("the classes of %s, which must be built first", release).isDirectory();
    return folder();
  }

  private Path folder() {
    return CACHE.resolve(release.commit() + "-" + Integer.toHexString(sourceGlobs.hashCode()));
  }

  /** Builds the release unless it is cached. Fails if its commit is not in the git history. */
  public void build(List<Path> libraries) throws IOException {
    Files.createDirectories(CACHE);
    // The monitor excludes this JVM's other threads, and the file lock the other test JVMs.
    synchronized (ReleaseBuild.class) {
      try (FileChannel channel = FileChannel.open(CACHE.resolve("lock"), CREATE, WRITE);
          FileLock lock = channel.lock()) {
        if (!Files.exists(folder())) {
          Path partial = Files.createTempDirectory(CACHE, "partial");
          buildInto(partial, libraries);
          Files.move(partial, folder());
        }
      }
    }
  }

  private Path archiveSources() {
    Path archive = CACHE.resolve("sources.zip");
    ProcessBuilder git =
        new ProcessBuilder("git", "archive", "-o", archive.toString(), release.commit());
    // The globs match in any folder, because the modules have moved.
    sourceGlobs.forEach(it -> git.command().add(":(glob)**/" + it));
    git.directory(ProjectFiles.path("").toFile());
    try (LineProcess process = LineProcess.start("git", git)) {
      int status = process.awaitExit(Duration.ofMinutes(1));
      assertThat(status)
          .withFailMessage(
              "Git cannot read release %s. In a shallow clone, run 'git fetch --unshallow'.%n%s",
              release, process.errorLines())
          .isZero();
    }
    return archive;
  }

  private void buildInto(Path classes, List<Path> libraries) throws IOException {
    try (FileSystem zip = FileSystems.newFileSystem(archiveSources());
        Stream<Path> files = Files.walk(zip.getPath("/"))) {
      List<Path> sources = new ArrayList<>();
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String[] resource = file.toString().split("/src/main/resources/", 2);
        if (resource.length == 2) {
          Path copy = classes.resolve(resource[1]);
          Files.createDirectories(copy.getParent());
          // Appending merges the modules' service files.
          Files.write(copy, Files.readAllBytes(file), CREATE, StandardOpenOption.APPEND);
        } else if (file.toString().endsWith(".java") && !file.endsWith("module-info.java")) {
          sources.add(file);
        }
      }
      compile(sources, libraries, classes);
    }
  }

  private static void compile(List<Path> sources, List<Path> libraries, Path classes)
      throws IOException {
    JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
    try (StandardJavaFileManager files = javac.getStandardFileManager(null, null, UTF_8)) {
      files.setLocationFromPaths(StandardLocation.CLASS_PATH, libraries);
      files.setLocationFromPaths(StandardLocation.CLASS_OUTPUT, List.of(classes));
      StringWriter errors = new StringWriter();
      List<String> options = List.of("--release", "25", "-proc:none", "-parameters", "-nowarn");
      boolean compiled =
          javac
              .getTask(
                  errors, files, null, options, null, files.getJavaFileObjectsFromPaths(sources))
              .call();
      assertThat(compiled).as(errors::toString).isTrue();
    }
  }
}
