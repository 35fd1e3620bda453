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
final class MemoryFolder {

  private static final Path MEMORY = Path.of("/dev/shm");
  private static final long ROOM_BYTES = 2L << 30;

  private MemoryFolder() {}

  static Path create(String prefix) throws IOException {
    boolean room =
        Files.isWritable(MEMORY) && Files.getFileStore(MEMORY).getUsableSpace() > ROOM_BYTES;
    return room ? Files.createTempDirectory(MEMORY, prefix) : Files.createTempDirectory(prefix);
  }
}
