package dev.holdfast.testing.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Creates folders for disposable server data.
 *
 * <p>Uses tmpfs if it has enough space. etcd syncs on every write and a sentinel on every state
 * change, which on a busy disk can exceed any timeout.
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
