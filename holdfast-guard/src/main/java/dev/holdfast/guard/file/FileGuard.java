package dev.holdfast.guard.file;

import dev.holdfast.guard.FencingTokens;
import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.spi.Token;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemLoopException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;

/**
 * Rejects stale fencing tokens for a file, and replaces its content atomically: readers see the old
 * or the new content, even after a crash.
 *
 * <p>For a file {@code report}, {@code report.fence} stores the highest accepted token, and writers
 * take an operating system lock on the empty {@code report.fence.lock}. Do not delete either while
 * the file may be written. The token is flushed to disk before the content, so after a crash in
 * between, later holders are accepted and earlier ones rejected.
 *
 * <p>Writers are serialized across processes; a paused writer blocks the others until it resumes or
 * is killed. Interrupting a waiting thread causes an {@link IOException}.
 *
 * <p><b>Limits.</b> The file system must support file locks and atomic renames among all writers,
 * as local ones do. Open descriptors and hard links keep the old content. The last writer becomes
 * the file's owner. Permissions are preserved, as is the group if the writer is a member; access
 * control lists are not.
 *
 * <p>Immutable and thread-safe. Several instances may guard one file.
 */
public final class FileGuard {

  /** The maximum number of symbolic links that Linux follows in one path. */
  private static final int MAX_LINKS = 40;

  private final Path file;
  private final Path fenceFile;
  private final Path lockFile;

  private FileGuard(Path file) {
    this.file = file;
    this.fenceFile = file.resolveSibling(file.getFileName() + ".fence");
    this.lockFile = file.resolveSibling(file.getFileName() + ".fence.lock");
  }

  /**
   * Returns a guard for a file, which need not exist yet.
   *
   * @param file its path; a symbolic link is resolved now, even if its target does not exist
   * @return the guard
   * @throws IOException if its directory does not exist or cannot be read
   * @throws IllegalArgumentException if it is a directory or a device
   */
  public static FileGuard of(Path file) throws IOException {
    Path target = file.toAbsolutePath();
    for (int links = 0; !Files.exists(target) && Files.isSymbolicLink(target); links++) {
      if (links == MAX_LINKS) {
        throw new FileSystemLoopException(file.toString());
      }
      target = target.resolveSibling(Files.readSymbolicLink(target));
    }
    if (Files.exists(target)) {
      if (!Files.isRegularFile(target)) {
        throw new IllegalArgumentException("Not a regular file: " + file);
      }
      return new FileGuard(target.toRealPath());
    }
    // A path that does not exist is not a root, so it has a file name and a parent.
    Path directory = target.resolveSibling("").toRealPath();
    if (!Files.isDirectory(directory)) {
      throw new NotDirectoryException(directory.toString());
    }
    return new FileGuard(directory.resolve(target.getFileName()));
  }

  /**
   * Replaces the content. When it returns, the content is on the disk.
   *
   * @param token the fencing token of the writer's lease
   * @param content the whole new content
   * @throws StaleTokenException if a higher token was accepted before; nothing was written
   * @throws IOException if it cannot be written; the file has either the old or the new content
   * @throws IllegalArgumentException if the token is not positive
   */
  public void write(long token, byte[] content) throws IOException {
    Objects.requireNonNull(content, "content");
    runFenced(token, () -> replace(content));
  }

  /**
   * Reads, transforms and replaces the content, excluding other writers throughout.
   *
   * @param token the fencing token of the writer's lease
   * @param change gets the current content, empty if there is no file, and returns the new one;
   *     must not write to a guarded file
   * @throws StaleTokenException if a higher token was accepted before; {@code change} was not
   *     called
   * @throws IOException if it cannot be read or written
   * @throws IllegalArgumentException if the token is not positive
   */
  public void update(long token, UnaryOperator<byte[]> change) throws IOException {
    Objects.requireNonNull(change, "change");
    runFenced(token, () -> replace(change.apply(readContent().orElse(new byte[0]))));
  }

  /**
   * Reads the content, and rejects lower tokens from now on.
   *
   * @param token the fencing token of the lease
   * @return the content; empty if there is no file
   * @throws StaleTokenException if a higher token was accepted before
   * @throws IOException if it cannot be read
   * @throws IllegalArgumentException if the token is not positive
   */
  public Optional<byte[]> read(long token) throws IOException {
    return runFenced(token, this::readContent);
  }

  /**
   * Returns the highest accepted token, for diagnostics and tests. The result may be stale.
   *
   * @return the token; empty if none was accepted
   * @throws IOException if it cannot be read, or is corrupt
   */
  public OptionalLong acceptedToken() throws IOException {
    String text;
    try {
      text = Files.readString(fenceFile, StandardCharsets.US_ASCII).strip();
    } catch (NoSuchFileException missing) {
      return OptionalLong.empty();
    }
    try {
      return OptionalLong.of(FencingTokens.parse(text));
    } catch (IllegalArgumentException corrupt) {
      throw new IOException(fenceFile + " is corrupt: " + corrupt.getMessage(), corrupt);
    }
  }

  /** Under the file lock: rejects a stale token, records a higher one, then runs the action. */
  private Optional<byte[]> runFenced(long token, ExclusiveAccess.Work<Optional<byte[]>> work)
      throws IOException {
    Token.requireValid(token);
    return ExclusiveAccess.runLocked(
        lockFile,
        () -> {
          long accepted = acceptedToken().orElse(0);
          if (accepted > token) {
            throw new StaleTokenException(file.toString(), fenceFile.toString(), token, accepted);
          }
          if (accepted < token) {
            // A leftover temporary file may have filled the disk; delete it to make room for the
            // new fence file.
            AtomicFile.deleteTempFile(file);
            AtomicFile.replace(fenceFile, (token + "\n").getBytes(StandardCharsets.US_ASCII));
          }
          return work.run();
        });
  }

  private Optional<byte[]> replace(byte[] content) throws IOException {
    AtomicFile.replace(file, Objects.requireNonNull(content, "The new content is null"));
    return Optional.of(content);
  }

  private Optional<byte[]> readContent() throws IOException {
    try {
      return Optional.of(Files.readAllBytes(file));
    } catch (NoSuchFileException missing) {
      return Optional.empty();
    }
  }
}
