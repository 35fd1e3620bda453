package dev.holdfast.verification.compat;

import dev.holdfast.testing.ReleaseBuild;
import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Splits the test class path into Holdfast's modules and third-party libraries. */
final class ClassPath {

  private ClassPath() {}

  static List<Path> libraries() throws IOException {
    List<Path> libraries = new ArrayList<>();
    for (Path entry : entries()) {
      if (Files.isRegularFile(entry)) {
        try (FileSystem jar = FileSystems.newFileSystem(entry)) {
          if (!Files.exists(jar.getPath("dev/holdfast"))) {
            libraries.add(entry);
          }
        }
      }
    }
    return libraries;
  }

  /**
   * Returns the libraries needed to compile Holdfast: the Spring modules' optional ones, followed
   * by those on the class path.
   */
  static List<Path> compileLibraries() throws IOException {
    return Stream.concat(ReleaseBuild.copiedLibraries().stream(), libraries().stream()).toList();
  }

  /** The directory of this module's test classes. */
  static Path tests() {
    String ownClassFile = ClassPath.class.getName().replace('.', '/') + ".class";
    return entries().stream()
        .filter(entry -> Files.exists(entry.resolve(ownClassFile)))
        .findFirst()
        .orElseThrow();
  }

  private static List<Path> entries() {
    return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
        .filter(entry -> !entry.isEmpty())
        .map(Path::of)
        .filter(Files::exists)
        .toList();
  }
}
