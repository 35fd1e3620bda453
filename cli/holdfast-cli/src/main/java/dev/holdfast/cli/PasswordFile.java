package dev.holdfast.cli;

import dev.holdfast.Credentials;
import dev.holdfast.CredentialsSupplier;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** A file whose only non-blank line is a password. Errors never quote its content. */
final class PasswordFile {

  private static final int BYTES_MAX = 64 * 1024;
  private static final String BYTE_ORDER_MARK = "\uFEFF";
  private static final String NOT_TEXT = "is not UTF-8 text";

  private static final Pattern SURROUNDING_SPACE =
      Pattern.compile("\\A[\\p{Z}\\p{Cc}\\p{Cf}]|[\\p{Z}\\p{Cc}\\p{Cf}]\\z");

  /**
   * How the stores report refused credentials. Only the text is available, because a finding has no
   * exception, and Redlock joins the errors of its nodes. ZooKeeper accepts any password, and then
   * denies access.
   */
  private static final Pattern REFUSED_LOGIN =
      Pattern.compile("WRONGPASS|refused the login|authentication failed|check the credentials");

  /** These logins do not use the file. */
  private static final Pattern OTHER_LOGIN =
      Pattern.compile("This is the previous store|sentinelPassword|JAAS section");

  private final Path path;

  /** Describes the password that was read last. Written by any thread that reads the file. */
  private volatile boolean hasSurroundingSpace;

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
      warn(e);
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
    hasSurroundingSpace = SURROUNDING_SPACE.matcher(lines.get(0)).find();
    return lines.get(0);
  }

  /**
   * Adds the likely cause to an error, if it is the refusal of a password with spaces around it.
   */
  String explain(String error) {
    return hasSurroundingSpace
            && REFUSED_LOGIN.matcher(error).find()
            && !OTHER_LOGIN.matcher(error).find()
        ? error
            + "; "
            + describe(
                "has leading or trailing spaces or invisible characters, which count as part of the password")
        : error;
  }

  private String text() throws IOException {
    byte[] bytes = bytes();
    if (bytes.length > BYTES_MAX) {
      throw problem("is larger than 64 KiB");
    }
    String text;
    try {
      text = charset(bytes).newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException e) {
      throw problem(NOT_TEXT);
    }
    if (text.indexOf('\0') >= 0) {
      throw problem(NOT_TEXT);
    }
    return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
  }

  /** Windows PowerShell writes UTF-16 with a byte order mark. */
  private static Charset charset(byte[] bytes) {
    int mark = bytes.length < 2 ? 0 : ByteBuffer.wrap(bytes).getChar();
    return mark == 0xFEFF || mark == 0xFFFE ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
  }

  private byte[] bytes() throws IOException {
    try (InputStream in = Files.newInputStream(path)) {
      return in.readNBytes(BYTES_MAX + 1);
    } catch (NoSuchFileException e) {
      throw problem("does not exist");
    } catch (AccessDeniedException e) {
      throw problem("cannot be read: permission denied");
    } catch (IOException e) {
      throw problem("cannot be read: " + e.getMessage());
    }
  }

  private static void warn(IOException problem) {
    System.getLogger(PasswordFile.class.getName())
        .log(System.Logger.Level.WARNING, problem.getMessage());
  }

  private IOException problem(String problem) {
    return new IOException(describe(problem));
  }

  private String describe(String problem) {
    return "the password file '" + path + "' " + problem;
  }
}
