package dev.holdfast.testing.process;

import java.io.BufferedOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * Replaces the folders of a class path with jars, because a JVM's class-data archive covers only
 * jars. Several JVMs may do so at once.
 */
final class PackedClassPath {

  private PackedClassPath() {}

  /** Returns the class path in the same order. The jars are created once, in {@code folder}. */
  static String of(String classPath, Path folder) throws IOException {
    List<String> jars = new ArrayList<>();
    for (String entry : classPath.split(File.pathSeparator, -1)) {
      Path path = Path.of(entry);
      if (Files.isRegularFile(path)) {
        jars.add(entry);
      } else if (!entry.isEmpty() && Files.isDirectory(path)) {
        Path jar = folder.resolve("classes-" + jars.size() + ".jar");
        if (!Files.exists(jar)) {
          pack(path, jar);
        }
        jars.add(jar.toString());
      }
    }
    return String.join(File.pathSeparator, jars);
  }

  private static void pack(Path classes, Path jar) throws IOException {
    Path partial = Files.createTempFile(jar.getParent(), "packing", null);
    try (var zip = new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(partial)));
        Stream<Path> files = Files.walk(classes)) {
      zip.setLevel(Deflater.NO_COMPRESSION);
      for (Path file : files.skip(1).toList()) {
        // Spring's component scan needs the entries of folders too.
        boolean isFolder = Files.isDirectory(file);
        zip.putNextEntry(new ZipEntry(classes.relativize(file) + (isFolder ? "/" : "")));
        if (!isFolder) {
          Files.copy(file, zip);
        }
      }
    }
    try {
      // A JVM ignores a class-data archive whose jars have changed, so an existing jar must not be
      // replaced. Creating a hard link fails if the jar exists, whereas a move could overwrite it.
      Files.createLink(jar, partial);
    } catch (FileAlreadyExistsException packed) {
      // Another JVM has already created the jar.
    }
    Files.delete(partial);
  }
}
