package dev.holdfast.embedded;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * A handle on the Redis server that all processes of one user on one machine share.
 *
 * <p>The first {@link #join} starts the server on a free loopback port with a random password, and
 * later calls share it while it is in use. The server stops when the last process has closed its
 * handle, exited or crashed. Only an empty lock file remains. A server that dies while in use is
 * restarted within a second, at the same address and with its data.
 *
 * <p>The server is a {@code redis-server} or {@code valkey-server} on {@code PATH}, or else the
 * {@linkplain RedisBinary bundled one}. Each reads the data that the others have saved.
 *
 * <p>The data is kept only while the server is in use or {@linkplain #retainFor retained}.
 * Thread-safe.
 */
public final class SharedRedis implements AutoCloseable {

  private final Endpoint endpoint;
  private final boolean startedHere;
  private final KeepAlivePipe keepAlivePipe;
  private final Path userFile;
  private final ServerFolder folder;

  SharedRedis(
      Endpoint endpoint,
      boolean startedHere,
      KeepAlivePipe keepAlivePipe,
      Path userFile,
      ServerFolder folder) {
    this.endpoint = endpoint;
    this.startedHere = startedHere;
    this.keepAlivePipe = keepAlivePipe;
    this.userFile = userFile;
    this.folder = folder;
  }

  /**
   * Joins this user's server, and starts it if necessary. Usually blocks for some tens of
   * milliseconds, and for at most about a minute if the server fails to start.
   *
   * @return a handle, which the caller must close
   * @throws EmbeddedRedisException if there is no Redis for this platform, if it fails to start, or
   *     if the state folder is unusable
   * @throws InterruptedException if the thread was interrupted while it waited
   */
  public static SharedRedis join() throws InterruptedException {
    return join(StateFolder.find(System.getenv(), System.getProperty("user.home", "")));
  }

  /**
   * Joins the server of the given state folder, and starts it if necessary.
   *
   * @param stateFolder a folder of this user on a local disk; created if absent
   * @return a handle, which the caller must close
   * @throws EmbeddedRedisException as for {@link #join()}
   * @throws InterruptedException if the thread was interrupted while it waited
   */
  public static SharedRedis join(Path stateFolder) throws InterruptedException {
    try {
      StateFolder.prepare(stateFolder);
      return new ServerJoiner(stateFolder, ServerChoice.searchPath()).join();
    } catch (IOException e) {
      throw new EmbeddedRedisException(
          ("The embedded Redis could not be started with its state in %s (%s). Set %s"
                  + " to another directory that you own, or use a Redis of your own.")
              .formatted(stateFolder, e, StateFolder.OVERRIDE_VARIABLE),
          e);
    }
  }

  /**
   * Joins this user's server only if it is in use or has retained data. Meant for commands that
   * only inspect it.
   *
   * @return a handle, which the caller must close; empty if there is no server
   * @throws EmbeddedRedisException as for {@link #join()}
   * @throws InterruptedException if the thread was interrupted while it waited
   */
  public static Optional<SharedRedis> joinIfUsed() throws InterruptedException {
    return joinIfUsed(StateFolder.find(System.getenv(), System.getProperty("user.home", "")));
  }

  /**
   * As {@link #joinIfUsed()}, for the server of the given state folder.
   *
   * @param stateFolder the folder; it is not created
   * @return a handle, which the caller must close; empty if there is no server
   * @throws EmbeddedRedisException as for {@link #join()}
   * @throws InterruptedException if the thread was interrupted while it waited
   */
  public static Optional<SharedRedis> joinIfUsed(Path stateFolder) throws InterruptedException {
    if (!Files.isDirectory(stateFolder)) {
      return Optional.empty();
    }
    try {
      return new ServerJoiner(stateFolder, ServerChoice.searchPath()).joinIfUsed();
    } catch (IOException e) {
      throw new EmbeddedRedisException(
          "The state of the embedded Redis in %s can't be read (%s).".formatted(stateFolder, e), e);
    }
  }

  /**
   * The address for connecting. It contains the password, so do not print or log it.
   *
   * @return a URI such as {@code redis://:secret@127.0.0.1:40123?connectTimeout=30s&longestTtl=0s}
   */
  public String uriWithPassword() {
    return endpoint.uriWithPassword();
  }

  /**
   * The address for display.
   *
   * @return a URI without the password
   */
  public String address() {
    return endpoint.address();
  }

  /**
   * Whether this join started the server.
   *
   * @return false if it was already running
   */
  public boolean startedHere() {
    return startedHere;
  }

  /**
   * Whether the server is the bundled build. Asks the server, because another process may have
   * chosen it, with another {@code PATH} and cache folder.
   *
   * @return false if it is an installed one, or does not answer
   */
  public boolean isBundled() {
    try {
      String info = ServerProbe.execute(endpoint, "INFO server");
      return BinaryResource.ALL.stream()
          .anyMatch(resource -> info.contains("/" + resource.folder() + "/redis-server\n"));
    } catch (IOException e) {
      return false; // A notice must not fail the command.
    }
  }

  /**
   * A named pipe that keeps the server running while any process has it open for writing. A child
   * process can use it to keep the server alive after this JVM has died.
   *
   * @return the pipe; do not read from it or write to it
   */
  public Path keepAlivePipe() {
    return folder.keepAlivePipe();
  }

  /**
   * Keeps the server's data for at least this long, even if all processes that use it exit or
   * crash. The server itself still stops when the last one exits. The next join, including {@link
   * #joinIfUsed()}, restarts it with that data.
   *
   * @param time the retention time, counted from now
   * @throws EmbeddedRedisException if the state folder cannot be written
   */
  public void retainFor(Duration time) {
    try {
      folder.retainUntil(Instant.now().plus(time));
    } catch (IOException e) {
      throw new EmbeddedRedisException("The embedded Redis cannot retain its data: " + e, e);
    }
  }

  /** Closes the handle. If it was the last one, the server stops shortly afterwards. Idempotent. */
  @Override
  public void close() {
    try {
      Files.deleteIfExists(userFile);
      keepAlivePipe.close();
    } catch (IOException e) {
      throw new EmbeddedRedisException("Cannot detach from the embedded Redis: " + e, e);
    }
  }
}
