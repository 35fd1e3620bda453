package dev.holdfast.verification.compat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.Release;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;

/**
 * A released version of Holdfast, compiled from git history with javac alone, against the current
 * third-party libraries.
 */
record ReleaseBuild(Release release) {

  /** The modules that every release has, without their prefix {@code holdfast-}. */
  private static final List<String> MODULES =
      List.of(
          "core",
          "etcd",
          "guard",
          "micrometer",
          "redis",
          "shedlock",
          "spring",
          "spring-boot-starter-test",
          "spring-integration");

  private static final String TCK_API = "holdfast-tck/src/main/java/dev/holdfast/tck/*.java";

  private static final Path CACHE = Path.of("target/compat").toAbsolutePath();

  /** Git pathspecs of the sources. They match in any folder, because the modules have moved. */
  private List<String> pathspecs() {
    List<String> names = new ArrayList<>(MODULES);
    if (release.isAtLeast(Release.V0_2)) {
      names.add("zookeeper");
    }
    if (release.isAtLeast(Release.V0_3)) {
      names.add("jdbc");
    }
    Stream<String> modules = names.stream().map(module -> "holdfast-" + module + "/src/main/**");
    return Stream.concat(modules, Stream.of(TCK_API)).map(path -> ":(glob)**/" + path).toList();
  }

  /** Returns the directory of this version's classes and resources. */
  Path classes() {
    assertThat(directory())
        .as("the classes of %s, which are built for tests that implement UsesReleases", release)
        .isDirectory();
    return directory();
  }

  private Path directory() {
    return CACHE.resolve(release.commit() + "-" + Integer.toHexString(pathspecs().hashCode()));
  }

  /** Builds this version unless it is cached. Fails if the commit is not in the git history. */
  void build() throws IOException, InterruptedException {
    // Excludes this JVM's other threads; the file lock in buildIfAbsent() excludes only other JVMs.
    synchronized (ReleaseBuild.class) {
      buildIfAbsent();
    }
  }

  private void buildIfAbsent() throws IOException, InterruptedException {
    Path classes = directory();
    Files.createDirectories(CACHE);
    // Lock the cache, because test classes run in several JVMs at once.
    try (FileChannel channel = FileChannel.open(CACHE.resolve("lock"), CREATE, WRITE);
        FileLock lock = channel.lock()) {
      if (!Files.exists(classes)) {
        assertThat(git(List.of("cat-file", "-e", release.commit())))
            .withFailMessage(
                "Git cannot find commit %s of release %s. In a shallow clone, run"
                    + " 'git fetch --unshallow'.%n%s",
                release.commit(), release, Files.readString(CACHE.resolve("git.log")))
            .isTrue();
        Path partial = Files.createTempDirectory(CACHE, "partial");
        buildInto(partial);
        Files.move(partial, classes);
      }
    }
  }

  private void buildInto(Path classes) throws IOException, InterruptedException {
    Path archive = CACHE.resolve("sources.zip");
    List<String> command =
        new ArrayList<>(List.of("archive", "-o", archive.toString(), release.commit()));
    command.addAll(pathspecs());
    assertThat(git(command)).as(Files.readString(CACHE.resolve("git.log"))).isTrue();
    try (FileSystem zip = FileSystems.newFileSystem(archive);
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
      compile(sources, ClassPath.compileLibraries(), classes);
    }
  }

  static void compile(List<Path> sources, List<Path> libraries, Path classes) throws IOException {
    JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
    try (StandardJavaFileManager files = javac.getStandardFileManager(null, null, UTF_8)) {
      files.setLocationFromPaths(StandardLocation.CLASS_PATH, libraries);
      files.setLocationFromPaths(StandardLocation.CLASS_OUTPUT, List.of(classes));
      StringWriter errors = new StringWriter();
      List<String> options = List.of("--release", "17", "-proc:none", "-nowarn");
      boolean compiled =
          javac
              .getTask(
                  errors, files, null, options, null, files.getJavaFileObjectsFromPaths(sources))
              .call();
      assertThat(compiled).as(errors::toString).isTrue();
    }
  }

  private static boolean git(List<String> arguments) throws IOException, InterruptedException {
    ProcessBuilder builder = new ProcessBuilder("git", "-C", "../..");
    builder.command().addAll(arguments);
    Process git =
        builder.redirectErrorStream(true).redirectOutput(CACHE.resolve("git.log").toFile()).start();
    try {
      assertThat(git.waitFor(1, TimeUnit.MINUTES)).as("git %s ends", arguments).isTrue();
      return git.exitValue() == 0;
    } finally {
      git.destroyForcibly();
    }
  }
}
