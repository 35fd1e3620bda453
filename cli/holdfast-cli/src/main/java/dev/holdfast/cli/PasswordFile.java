package dev.holdfast.cli;

import dev.holdfast.Credentials;
import dev.holdfast.CredentialsSupplier;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;

/** A file whose only non-blank line is a password. Messages never quote its content. */
final class PasswordFile {

  private static final int BYTES_MAX = 64 * 1024;
  private static final String NOT_TEXT = "is not UTF-8 text; save it as UTF-8";

  private static final Pattern SURROUNDING_SPACE =
      Pattern.compile("\\A[\\p{Z}\\p{Cc}\\p{Cf}]|[\\p{Z}\\p{Cc}\\p{Cf}]\\z");

  private final Path path;

  /** Prevents a warning for every connection. */
  private final AtomicBoolean hadSurroundingSpace = new AtomicBoolean();

  PasswordFile(Path path) {
    this.path = path;
  }

  /**
   * Validates the file now, and returns a supplier that rereads it on each call. A pipe can be read
   * only once, so its password is cached.
   */
  CredentialsSupplier supplier() throws IOException {
    boolean rereadable = Files.isRegularFile(path);
    Credentials first = Credentials.ofPassword(read());
    return rereadable ? this::reread : () -> first;
  }

  /** Runs on a callback thread of the client. */
  private Credentials reread() throws IOException {
    try {
      return Credentials.ofPassword(read());
    } catch (IOException e) {
      // Logged here, because the lock client omits the message of a supplier's exception in case it
      // contains a secret.
      warn(String.valueOf(e.getMessage()));
      throw e;
    }
  }

  String read() throws IOException {
    List<String> lines = text().lines().filter(line -> !line.isBlank()).toList();
    if (lines.isEmpty()) {
      throw problem("is empty");
    }
    if (lines.size() > 1) {
      throw problem("has " + lines.size() + " lines; it must contain only the password");
    }
    boolean hasSurroundingSpace = SURROUNDING_SPACE.matcher(lines.getFirst()).find();
    if (!hadSurroundingSpace.getAndSet(hasSurroundingSpace) && hasSurroundingSpace) {
      warn(
          describe(
              "has leading or trailing spaces or invisible characters, which count as part of the"
                  + " password"));
    }
    return lines.getFirst();
  }

  private String text() throws IOException {
    String text;
    try {
      text = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes())).toString();
    } catch (CharacterCodingException e) {
      throw problem(NOT_TEXT);
    }
    // UTF-16 without a byte order mark can be valid UTF-8.
    if (text.contains("\0")) {
      throw problem(NOT_TEXT);
    }
    return text.replaceFirst("^\uFEFF", "");
  }

  private byte[] bytes() throws IOException {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(path)) {
      bytes = in.readNBytes(BYTES_MAX + 1);
    } catch (NoSuchFileException e) {
      throw problem("does not exist");
    } catch (AccessDeniedException e) {
      throw problem("cannot be read: permission denied");
    } catch (IOException e) {
      throw problem("cannot be read: " + e.getMessage());
    }
    if (bytes.length > BYTES_MAX) {
      throw problem("is larger than 64 KiB");
    }
    return bytes;
  }

  private static void warn(String message) {
    System.getLogger(PasswordFile.class.getName()).log(System.Logger.Level.WARNING, message);
  }

  private IOException problem(String problem) {
    return new IOException(describe(problem));
  }

  private String describe(String problem) {
    return "the password file '" + path + "' " + problem;
  }
}
