package dev.holdfast.guard.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/** Replaces files atomically and durably. Callers must serialize the writers of a file. */
final class AtomicFile {

  private AtomicFile() {}

  /** Returns when both the content and the rename are on disk. */
  static void replace(Path file, byte[] content) throws IOException {
    deleteTempFile(file);
    Path temp = tempFile(file);
    try {
      write(temp, content, file);
      Files.move(temp, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException | RuntimeException | Error e) {
      // On a full disk, a partial temporary file would prevent all other writes.
      try {
        deleteTempFile(file);
      } catch (IOException cleanupFailure) {
        e.addSuppressed(cleanupFailure);
      }
      throw e;
    }
    syncDirectory(file);
  }

  /** Deletes the temporary file that a failed or crashed writer left behind. */
  static void deleteTempFile(Path file) throws IOException {
    Files.deleteIfExists(tempFile(file));
  }

  private static Path tempFile(Path file) {
    return file.resolveSibling("." + file.getFileName() + ".holdfast-new");
  }

  /** The new file gets the permissions of the old one before any content is written. */
  private static void write(Path temp, byte[] content, Path original) throws IOException {
    PosixFileAttributeView view =
        Files.getFileAttributeView(original, PosixFileAttributeView.class);
    boolean copiesPermissions = view != null && Files.exists(original);
    FileAttribute<?>[] initialAttributes =
        copiesPermissions
            ? new FileAttribute<?>[] {
              PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))
            }
            : new FileAttribute<?>[0];
    try (FileChannel channel =
        FileChannel.open(
            temp,
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            initialAttributes)) {
      if (copiesPermissions) {
        copyPermissions(view.readAttributes(), temp);
      }
      ByteBuffer bytes = ByteBuffer.wrap(content);
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
      channel.force(true);
    }
  }

  private static void copyPermissions(PosixFileAttributes original, Path temp) throws IOException {
    PosixFileAttributeView view = Files.getFileAttributeView(temp, PosixFileAttributeView.class);
    try {
      view.setGroup(original.group());
    } catch (IOException notAGroupMember) {
      // Only a group member can assign a file to that group. The file keeps the writer's group, a
      // limit that FileGuard documents.
    }
    view.setPermissions(original.permissions());
  }

  private static void syncDirectory(Path file) throws IOException {
    Path directory = file.getParent();
    // Non-POSIX systems cannot open a directory, and do not need the sync.
    if (directory != null
        && directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
        channel.force(true);
      }
    }
  }
}
