package dev.holdfast.verification.docs;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Prepares the build output of the {@code ./holdfast} launcher script. The script would build the
 * CLI from source, which takes minutes, so the jars that the current Maven run has just packaged
 * are copied instead. {@code dev/test-launcher} tests the script's own build.
 */
final class LauncherBuild {

  private LauncherBuild() {}

  /**
   * Installs the jars into a source tree. Does nothing unless the CLI was packaged in this run, so
   * that no stale jar is used.
   */
  static void installInto(Path tree) throws IOException {
    Optional<Path> cliJar =
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator, -1))
            .map(Path::of)
            .filter(entry -> entry.getFileName().toString().matches("holdfast-cli-[^/]*\\.jar"))
            .findFirst();
    if (cliJar.isEmpty()) {
      return;
    }
    Path launcher = Files.createDirectories(tree.resolve("target/launcher"));
    Path build = Files.createDirectory(launcher.resolve("build-packaged"));
    Path lib = Files.createDirectory(build.resolve("lib"));
    Files.copy(
        tree.resolve("cli/holdfast-cli/src/main/sh/holdfast"),
        Files.createDirectory(build.resolve("bin")).resolve("holdfast"));
    for (Path jar : jars(cliJar.get())) {
      Files.copy(jar, lib.resolve(jar.getFileName().toString()));
    }
    Path java = Path.of(System.getProperty("java.home"), "bin", "java");
    Files.writeString(build.resolve("java"), java + "\n");
    Files.createFile(build.resolve("began"));
    Files.writeString(launcher.resolve("current"), build.getFileName() + "\n");
  }

  private static List<Path> jars(Path cliJar) throws IOException {
    try (Stream<Path> libraries = Files.list(cliJar.resolveSibling("lib"))) {
      return Stream.concat(Stream.of(cliJar), libraries.toList().stream()).toList();
    }
  }
}
