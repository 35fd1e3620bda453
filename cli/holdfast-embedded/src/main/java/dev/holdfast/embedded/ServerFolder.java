package dev.holdfast.embedded;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The folder of one server, which lives as long as the server is used:
 *
 * <pre>
 *   redis.conf, endpoint        how to start and how to reach the server
 *   supervise.sh                what runs beside it
 *   presence                    the pipe that every user holds open
 *   users/                      one file for each user; not there any more: the server is ending
 *   retain/                     files named by the epoch second until which the data is needed
 *   appendonly.aof, redis.log   what the server writes
 * </pre>
 *
 * Files are written by whoever has the {@link StartLock}; {@code supervise.sh} makes and removes
 * {@code presence}, {@code users} and in the end the whole folder.
 *
 * <p>The server keeps a log of its writes, which survives its own death, though not that of the
 * machine: a server that was killed comes back with all sessions and locks, and grants nothing that
 * is still held.
 */
final class ServerFolder {

  private static final int LOG_TAIL_LINES = 5;

  private final Path folder;

  ServerFolder(Path folder) {
    this.folder = folder;
  }

  Path path() {
    return folder;
  }

  Path presence() {
    return folder.resolve("presence");
  }

  Path users() {
    return folder.resolve("users");
  }

  Path log() {
    return folder.resolve("redis.log");
  }

  boolean exists() {
    return Files.exists(folder, LinkOption.NOFOLLOW_LINKS);
  }

  Optional<Endpoint> endpoint() throws IOException {
    try {
      return Endpoint.parse(Files.readAllLines(folder.resolve("endpoint")));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  /**
   * Writes all that a supervisor needs. The endpoint comes last: it says that the rest is there.
   */
  void write(Endpoint endpoint) throws IOException {
    Files.createDirectories(folder);
    writeAtomically("supervise.sh", script());
    writeAtomically("redis.conf", configuration(endpoint));
    writeAtomically("endpoint", String.join("\n", endpoint.lines()) + "\n");
  }

  private void writeAtomically(String name, String text) throws IOException {
    // The folder above lets only its owner in, so the files need no permissions of their own.
    Path part = folder.resolve(name + ".part");
    Files.writeString(part, text);
    Files.move(part, folder.resolve(name), StandardCopyOption.ATOMIC_MOVE);
  }

  private static String script() throws IOException {
    try (InputStream in = ServerFolder.class.getResourceAsStream("supervise.sh")) {
      if (in == null) {
        throw new IllegalStateException("supervise.sh is missing beside " + ServerFolder.class);
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static String configuration(Endpoint endpoint) {
    return """
        bind %s
        port %d
        requirepass %s
        protected-mode yes
        daemonize no
        dir .
        save ""
        appendonly yes
        appendfsync no
        auto-aof-rewrite-min-size 1mb
        maxmemory-policy noeviction
        """
        .formatted(Endpoint.HOST, endpoint.port(), endpoint.password());
  }

  /** The last words of the server, for an error message. */
  String logTail() {
    try {
      List<String> lines = Files.readAllLines(log());
      return String.join(
          " | ", lines.subList(Math.max(0, lines.size() - LOG_TAIL_LINES), lines.size()));
    } catch (IOException e) {
      return "(no log: " + e + ")";
    }
  }

  /** May be called by any user, without the start lock. */
  void retainUntil(Instant deadline) throws IOException {
    Path deadlines = Files.createDirectories(folder.resolve("retain"));
    Files.write(deadlines.resolve(Long.toString(deadline.getEpochSecond() + 1)), new byte[0]);
    List<Long> all = deadlines();
    for (long superseded : all.subList(0, Math.max(0, all.size() - 1))) {
      Files.deleteIfExists(deadlines.resolve(Long.toString(superseded)));
    }
  }

  boolean isRetainedAt(Instant now) throws IOException {
    return deadlines().stream().anyMatch(deadline -> deadline > now.getEpochSecond());
  }

  private List<Long> deadlines() throws IOException {
    try (Stream<Path> files = Files.list(folder.resolve("retain"))) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.matches("[0-9]{1,18}"))
          .map(Long::valueOf)
          .sorted()
          .toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }

  /** Moves the folder of a server that has ended. Its supervisor may be quicker. */
  void moveTo(ServerFolder target) throws IOException {
    try {
      Files.deleteIfExists(presence());
      Files.deleteIfExists(log());
      Files.move(folder, target.folder, StandardCopyOption.ATOMIC_MOVE);
    } catch (NoSuchFileException e) {
      // Moved already.
    }
  }

  /** Removes what a supervisor that was killed has left. One that lives may be quicker. */
  void remove() throws IOException {
    Path renamed = folder.resolveSibling(folder.getFileName() + ".ended." + UUID.randomUUID());
    try {
      Files.move(folder, renamed, StandardCopyOption.ATOMIC_MOVE);
    } catch (NoSuchFileException e) {
      return;
    }
    try (Stream<Path> files = Files.walk(renamed)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    }
  }
}
