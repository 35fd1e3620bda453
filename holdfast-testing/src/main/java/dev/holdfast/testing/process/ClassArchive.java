package dev.holdfast.testing.process;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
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
 * A class-data archive for child JVMs that use this JVM's class path. It nearly halves the CPU time
 * of a start, and takes as long to build as about six starts save.
 *
 * <p>The first children record the classes that they load. When enough of them have exited, the
 * archive is built in the background, and later children use it. All state is in files, which the
 * test JVMs of a module share. Any thread may call.
 */
public final class ClassArchive {

  /** Names a folder that lives for one test run. Without it, no archive is built. */
  private static final String FOLDER_VARIABLE = "HOLDFAST_TEST_CLASS_ARCHIVES";

  private static final int LISTS_NEEDED = 3;
  private static final String LIST = "list-pid";

  private final Path folder;
  private final List<String> jars;

  ClassArchive(Path parent, String classPath) {
    String key = System.getProperty("java.home") + File.pathSeparator + classPath;
    folder =
        parent.resolve(UUID.nameUUIDFromBytes(key.getBytes(StandardCharsets.UTF_8)).toString());
    jars = entries(classPath, true).toList();
  }

  /** The JVM options for the next child, including its class path. */
  public static List<String> options() {
    String classPath = System.getProperty("java.class.path");
    List<String> options = new ArrayList<>();
    String parent = System.getenv(FOLDER_VARIABLE);
    if (parent != null) {
      options.add(new ClassArchive(Path.of(parent), classPath).nextOption());
    }
    options.addAll(List.of("-cp", jarsFirst(classPath)));
    return options;
  }

  /** An archive covers only jars, and fits only a class path that begins with them. */
  static String jarsFirst(String classPath) {
    return String.join(
        File.pathSeparator,
        Stream.concat(entries(classPath, true), entries(classPath, false)).toList());
  }

  private static Stream<String> entries(String classPath, boolean jars) {
    return Stream.of(classPath.split(File.pathSeparator, -1))
        .filter(entry -> Files.isRegularFile(Path.of(entry)) == jars);
  }

  /** The option that uses the archive, or else prepares for it. */
  String nextOption() {
    Path archive = folder.resolve("archive");
    if (Files.exists(archive)) {
      return "-XX:SharedArchiveFile=" + archive;
    }
    try {
      Files.createDirectories(folder);
      List<Path> lists = completeLists();
      if (lists.size() < LISTS_NEEDED) {
        return "-XX:DumpLoadedClassList=" + folder.resolve("list-%p");
      }
      build(lists, Files.createFile(folder.resolve("merged")), archive);
    } catch (FileAlreadyExistsException claimed) {
      // Another caller has started the build.
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return "-Xshare:auto";
  }

  private List<Path> completeLists() throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .map(file -> folder.relativize(file).toString())
          .filter(name -> name.startsWith(LIST))
          .filter(name -> ProcessHandle.of(Long.parseLong(name.substring(LIST.length()))).isEmpty())
          .map(folder::resolve)
          .toList();
    }
  }

  private void build(List<Path> lists, Path merged, Path archive) throws IOException {
    Set<String> lines = new LinkedHashSet<>();
    for (Path list : lists) {
      List<String> recorded = Files.readAllLines(list, StandardCharsets.ISO_8859_1);
      // The last line of a killed JVM may be incomplete. Newer JVMs add ids that differ per list.
      recorded.stream()
          .limit(Math.max(0, recorded.size() - 1))
          .filter(line -> !line.contains(" source: "))
          .forEach(line -> lines.add(line.replaceFirst(" id: .*", "")));
    }
    Files.write(merged, lines, StandardCharsets.ISO_8859_1);
    Path partial = folder.resolve("partial");
    ProcessBuilder dump =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-Xshare:dump",
                "-XX:SharedClassListFile=" + merged,
                "-XX:SharedArchiveFile=" + partial,
                "-cp",
                String.join(File.pathSeparator, jars))
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("log").toFile());
    CompletableFuture<Void> unused =
        Spawner.start(dump).onExit().thenAccept(ended -> publish(ended, partial, archive));
  }

  /** After a failed build the children go on without an archive. */
  private static void publish(Process dump, Path partial, Path archive) {
    try {
      if (dump.exitValue() == 0) {
        Files.move(partial, archive, StandardCopyOption.ATOMIC_MOVE);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
