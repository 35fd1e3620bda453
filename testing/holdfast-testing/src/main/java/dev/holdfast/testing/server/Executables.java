package dev.holdfast.testing.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Finds the programs of database servers. */
final class Executables {

  private Executables() {}

  /**
   * Searches the PATH and Debian's install folders. On Debian, PostgreSQL's programs are not on the
   * PATH, and MariaDB's and PgBouncer's are only on root's PATH.
   */
  static String find(String program, String debianPackage) {
    Stream<Path> path =
        Stream.of(System.getenv("PATH").split(":", -1)).map(Path::of).map(Path::toAbsolutePath);
    return Stream.of(path, postgresBinFolders(), Stream.of(Path.of("/usr/sbin")))
        .flatMap(folders -> folders)
        .map(folder -> folder.resolve(program))
        .filter(Files::isExecutable)
        .findFirst()
        .orElseThrow(() ->
            new IllegalStateException(
                "No %s found: install the package %s, as dev/test does."
                    .formatted(program, debianPackage)))
        .toString();
  }

  private static Stream<Path> postgresBinFolders() {
    Path versions = Path.of("/usr/lib/postgresql");
    if (!Files.isDirectory(versions)) {
      return Stream.empty();
    }
    try (Stream<Path> found = Files.list(versions)) {
      return found.map(version -> version.resolve("bin")).toList().stream();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
