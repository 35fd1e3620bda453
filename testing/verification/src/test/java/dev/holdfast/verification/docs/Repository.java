package dev.holdfast.verification.docs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Accesses the repository's files, relative to the module folder in which tests run. */
final class Repository {

  static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();

  private static final List<String> IGNORED_FOLDERS = List.of("target", ".git", ".idea");

  private Repository() {}

  /** All Markdown pages. */
  static List<MarkdownPage> pages() {
    return files(name -> name.endsWith(".md")).stream().map(Repository::page).toList();
  }

  /** One page. */
  static MarkdownPage page(String name) {
    try {
      return MarkdownPage.parse(name, Files.readAllLines(ROOT.resolve(name)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the matching file names, relative to the root and with forward slashes. */
  static List<String> files(Predicate<String> filter) {
    return sourceFilesIn(ROOT)
        .map(path -> ROOT.relativize(path).toString().replace('\\', '/'))
        .filter(filter)
        .sorted()
        .toList();
  }

  /** Never enters build output, whose files come and go while other modules are tested. */
  private static Stream<Path> sourceFilesIn(Path folder) {
    try (Stream<Path> entries = Files.list(folder)) {
      return entries.filter(Repository::isSource).toList().stream()
          .flatMap(entry ->
              Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)
                  ? sourceFilesIn(entry)
                  : Stream.of(entry).filter(Files::isRegularFile));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** While an agent attaches to a JVM, there is a trigger file in its working directory. */
  private static boolean isSource(Path entry) {
    String name = entry.getFileName().toString();
    return !IGNORED_FOLDERS.contains(name) && !name.startsWith(".attach_pid");
  }

  /** Copies the files that a fresh clone would have, preserving their permissions. */
  static void copyTo(Path folder) throws IOException {
    for (String name : files(any -> true)) {
      Path copy = folder.resolve(name);
      Files.createDirectories(copy.getParent());
      Files.copy(ROOT.resolve(name), copy, StandardCopyOption.COPY_ATTRIBUTES);
    }
  }

  static String read(String name) {
    try {
      return Files.readString(ROOT.resolve(name));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
