package dev.holdfast.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Finds the repository's files, whichever module runs the test. Name a page in one literal, such as
 * {@code "docs/guards.md"}: that is how {@code dev/test --changed} finds the tests that read it.
 */
public final class ProjectFiles {

  private ProjectFiles() {}

  /** Returns the absolute path for one that is relative to the repository's root. */
  public static Path path(String name) {
    Path start = Path.of("").toAbsolutePath();
    for (Path folder = start; folder != null; folder = folder.getParent()) {
      if (Files.isDirectory(folder.resolve("holdfast-bom"))) {
        return folder.resolve(name);
      }
    }
    throw new IllegalStateException(start + " is not within Holdfast's repository");
  }

  /** Returns the text of a file, whose path is relative to the repository's root. */
  public static String read(String name) {
    try {
      return Files.readString(path(name));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
