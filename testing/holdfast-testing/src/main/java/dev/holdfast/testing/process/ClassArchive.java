package dev.holdfast.testing.process;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * A class-data archive for child JVMs that use this JVM's class path. The archive nearly halves the
 * CPU time of a JVM start, so the cost of building it is recovered after about six starts.
 *
 * <p>Children record the classes that they load. When enough of them have exited, the archive is
 * built in the background, and later children use it. It is rebuilt a few times, because later
 * tests load other classes, such as another store's driver. All state is in files, which the test
 * JVMs of a module share. Thread-safe.
 */
public final class ClassArchive {

  /**
   * The environment variable that names a folder for the archives of one test run. If it is unset,
   * no archive is built.
   */
  private static final String FOLDER_VARIABLE = "HOLDFAST_TEST_CLASS_ARCHIVES";

  /** The archive is built or rebuilt when the number of exited children reaches each of these. */
  private static final List<Integer> BUILD_THRESHOLDS = List.of(1, 8, 30, 75);

  private static final String CLASS_LIST_PREFIX = "list-pid";

  private final Path folder;
  private final String classPath;

  ClassArchive(Path parent, String classPath) {
    String key = System.getProperty("java.home") + File.pathSeparator + classPath;
    this.folder =
        parent.resolve(UUID.nameUUIDFromBytes(key.getBytes(StandardCharsets.UTF_8)).toString());
    this.classPath = classPath;
  }

  /** The JVM options for the next child, including its class path. */
  public static List<String> options() {
    String classPath = System.getProperty("java.class.path");
    String parent = System.getenv(FOLDER_VARIABLE);
    return parent == null
        ? List.of("-cp", classPath)
        : new ClassArchive(Path.of(parent), classPath).nextOptions();
  }

  List<String> nextOptions() {
    try {
      // An archive covers only jars.
      String jars = PackedClassPath.of(classPath, Files.createDirectories(folder));
      List<String> options = new ArrayList<>();
      if (Files.exists(archive())) {
        options.add("-XX:SharedArchiveFile=" + archive());
      }
      // Record the loaded classes until the final build has started. The JVM expands %p to
      // "pid<n>".
      if (!Files.exists(mergedClassList(BUILD_THRESHOLDS.size() - 1))) {
        options.add("-XX:DumpLoadedClassList=" + folder.resolve("list-%p"));
        buildIfThresholdReached(jars);
      }
      options.addAll(List.of("-cp", jars));
      return options;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path archive() {
    return folder.resolve("archive");
  }

  /** The file that lists the classes in the current archive. */
  private Path archivedClassList() {
    return folder.resolve("archived");
  }

  private Path mergedClassList(int buildIndex) {
    return folder.resolve("merged-" + buildIndex);
  }

  private void buildIfThresholdReached(String jars) throws IOException {
    List<Path> lists = classListsOfExitedJvms();
    int buildIndex =
        (int) BUILD_THRESHOLDS.stream().filter(needed -> needed <= lists.size()).count() - 1;
    // Creating the file claims this build, so that only one JVM runs it.
    if (buildIndex < 0 || !mergedClassList(buildIndex).toFile().createNewFile()) {
      return;
    }
    Files.write(mergedClassList(buildIndex), merge(lists), StandardCharsets.ISO_8859_1);
    // The archive is rebuilt only if the class list has grown by more than 5%.
    if (Files.size(mergedClassList(buildIndex)) > archivedClassList().toFile().length() * 1.05) {
      dump(mergedClassList(buildIndex), jars, folder.resolve("partial-" + buildIndex));
    }
  }

  private List<Path> classListsOfExitedJvms() throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .map(file -> folder.relativize(file).toString())
          .filter(name -> name.startsWith(CLASS_LIST_PREFIX))
          .filter(name ->
              ProcessHandle.of(Long.parseLong(name.substring(CLASS_LIST_PREFIX.length())))
                  .isEmpty())
          .map(folder::resolve)
          .toList();
    }
  }

  private static Set<String> merge(List<Path> lists) throws IOException {
    Set<String> lines = new LinkedHashSet<>();
    for (Path list : lists) {
      List<String> recorded = Files.readAllLines(list, StandardCharsets.ISO_8859_1);
      // Skip the last line, which is incomplete if the JVM was killed. Strip the class ids that
      // newer JVMs add, because they differ between lists.
      recorded.stream()
          .limit(Math.max(0, recorded.size() - 1))
          .filter(line -> !line.contains(" source: "))
          .forEach(line -> lines.add(line.replaceFirst(" id: .*", "")));
    }
    return lines;
  }

  private void dump(Path merged, String jars, Path partial) throws IOException {
    ProcessBuilder dump =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                ChildJvm.NATIVE_ACCESS,
                "-Xshare:dump",
                "-XX:SharedClassListFile=" + merged,
                "-XX:SharedArchiveFile=" + partial,
                "-cp",
                jars)
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("log").toFile());
    CompletableFuture<Void> _ =
        Spawner.start(dump).onExit().thenAccept(ended -> publish(ended, merged, partial));
  }

  /** If the build failed, children keep using the previous archive, if any. */
  private void publish(Process dump, Path merged, Path partial) {
    try {
      if (dump.exitValue() == 0) {
        Files.move(partial, archive(), StandardCopyOption.ATOMIC_MOVE);
        Files.copy(merged, archivedClassList(), StandardCopyOption.REPLACE_EXISTING);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
