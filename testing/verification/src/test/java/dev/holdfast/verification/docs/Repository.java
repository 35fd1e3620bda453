package dev.holdfast.verification.docs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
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
    try (Stream<Path> found = Files.walk(ROOT)) {
      return found
          .filter(Files::isRegularFile)
          .map(ROOT::relativize)
          .filter(Repository::isSourceFile)
          .map(path -> path.toString().replace('\\', '/'))
          .filter(filter)
          .sorted()
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean isSourceFile(Path path) {
    for (Path part : path) {
      if (IGNORED_FOLDERS.contains(part.toString())) {
        return false;
      }
    }
    return true;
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
