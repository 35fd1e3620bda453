package dev.holdfast.testing.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Folders for the data of servers that need not survive the machine.
 *
 * <p>In memory where there is room: etcd waits for the disk at each write and a sentinel at each
 * change of its mind, and on a busy disk that can take longer than any time-out.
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
