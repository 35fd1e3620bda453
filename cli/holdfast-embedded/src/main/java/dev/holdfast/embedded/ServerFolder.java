package dev.holdfast.embedded;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The working folder of one embedded Redis, which exists while the server is in use. A "user" is a
 * process that has joined the server.
 *
 * <pre>
 *  redis.conf, endpoint        the server's configuration, and its port and password
 *  supervise.sh                the supervisor script, which runs and restarts the server
 *  presence                    the keep-alive pipe that every user holds open
 *  users/                      one file per user; removed when the server is shutting down
 *  retain/                     retention deadlines: empty files, each named by an epoch second
 *  appendonly.aof, redis.log   the server's data and log
 *  serve.sh, appendonlydir/    make an installed server keep its data in appendonly.aof
 *  installed, bundled          links to the executables that serve.sh runs
 *  trial/                      the folder of a {@link TrialRun}
 * </pre>
 *
 * <p>Only the holder of the {@link StartLock} writes the configuration files. {@code supervise.sh}
 * creates and removes {@code presence} and {@code users}, and finally removes the whole folder.
 *
 * <p>The append-only file survives a crash of the server, though not of the machine. A killed
 * server therefore restarts with all sessions and locks, and grants nothing that is still held.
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

  Path keepAlivePipe() {
    return folder.resolve("presence");
  }

  Path users() {
    return folder.resolve("users");
  }

  Path data() {
    return folder.resolve("appendonly.aof");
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
   * Writes the supervisor's files. The endpoint is written last, and marks the folder as complete.
   */
  void write(Endpoint endpoint) throws IOException {
    Files.createDirectories(folder);
    writeAtomically("supervise.sh", script("supervise.sh"));
    writeAtomically("redis.conf", configuration(endpoint));
    writeAtomically("endpoint", String.join("\n", endpoint.lines()) + "\n");
  }

  /** Writes the script that runs an installed server. Returns its path relative to this folder. */
  Path writeLauncher(Path installed, @Nullable Path bundled) throws IOException {
    link("installed", installed);
    link("bundled", bundled);
    writeAtomically("serve.sh", script("serve.sh"));
    Files.setPosixFilePermissions(
        folder.resolve("serve.sh"), PosixFilePermissions.fromString("rwx------"));
    return Path.of("./serve.sh");
  }

  private void link(String name, @Nullable Path target) throws IOException {
    Files.deleteIfExists(folder.resolve(name));
    if (target != null) {
      Files.createSymbolicLink(folder.resolve(name), target);
    }
  }

  private void writeAtomically(String name, String text) throws IOException {
    // Only the owner can access the parent folder, so the files need no restrictive permissions.
    Path part = folder.resolve(name + ".part");
    Files.writeString(part, text);
    Files.move(part, folder.resolve(name), StandardCopyOption.ATOMIC_MOVE);
  }

  private static String script(String name) throws IOException {
    try (InputStream in = ServerFolder.class.getResourceAsStream(name)) {
      if (in == null) {
        throw new IllegalStateException(name + " is missing beside " + ServerFolder.class);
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

  /** The last lines of the server's log, for an error message. */
  String logTail() {
    try {
      List<String> lines = Files.readAllLines(log());
      return String.join(
          " | ", lines.subList(Math.max(0, lines.size() - LOG_TAIL_LINES), lines.size()));
    } catch (IOException e) {
      return "(no log: " + e + ")";
    }
  }

  /**
   * Records that the data must be kept until the deadline. Any user may call this without the start
   * lock.
   */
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

  /** Moves the folder of a stopped server. Its supervisor may have done so already. */
  void moveTo(ServerFolder target) throws IOException {
    try {
      Files.deleteIfExists(keepAlivePipe());
      Files.deleteIfExists(log());
      Files.move(folder, target.folder, StandardCopyOption.ATOMIC_MOVE);
    } catch (NoSuchFileException e) {
      // Moved already.
    }
  }

  /**
   * Removes the folder that a killed supervisor left behind. A live supervisor may have done so
   * already.
   */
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
