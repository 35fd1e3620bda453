package dev.holdfast.testing.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Creates folders for disposable server data.
 *
 * <p>Uses tmpfs if it has enough space. etcd calls fsync on every write, and a Redis sentinel does
 * so on every state change. Databases sync when they create a table. On a busy disk, an fsync can
 * outlast any timeout.
 */
final class TmpfsFolder {

  private static final Path TMPFS = Path.of("/dev/shm");
  private static final long FREE_BYTES_MIN = 2L << 30;

  private TmpfsFolder() {}

  static Path create(String prefix) throws IOException {
    boolean hasSpace =
        Files.isWritable(TMPFS) && Files.getFileStore(TMPFS).getUsableSpace() > FREE_BYTES_MIN;
    return hasSpace ? Files.createTempDirectory(TMPFS, prefix) : Files.createTempDirectory(prefix);
  }
}
