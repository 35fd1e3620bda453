package dev.holdfast.testing.resp;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.StreamCorruptedException;
import org.jspecify.annotations.Nullable;

/**
 * Splits a byte stream into RESP2 or RESP3 messages, in either direction.
 *
 * <p>It preserves the bytes and parses only lengths. Not thread-safe.
 */
public final class RespFramer {

  private final InputStream in;
  private final ByteArrayOutputStream frame = new ByteArrayOutputStream();

  /** Creates a framer, which must be the stream's only reader. */
  public RespFramer(InputStream in) {
    this.in = new BufferedInputStream(in, 1 << 16);
  }

  /** Blocks until the next message starts or the stream ends, without consuming anything. */
  public void awaitData() throws IOException {
    in.mark(1);
    if (in.read() >= 0) {
      in.reset();
    }
  }

  /**
   * Reads the next message, blocking until it is complete.
   *
   * @return the message, or null if the stream ended between two messages
   * @throws EOFException if the stream ends within a message
   * @throws IOException if the stream fails or the data is not valid Redis protocol
   */
  public @Nullable RespFrame next() throws IOException {
    frame.reset();
    int first = in.read();
    if (first < 0) {
      return null;
    }
    char type = copyElement(first, true);
    return new RespFrame(frame.toByteArray(), type);
  }

  private char copyElement(int first, boolean outermost) throws IOException {
    char type = (char) first;
    frame.write(first);
    switch (type) {
      // Single-line types: simple string, error, integer, null, boolean, double, big number.
      case '+', '-', ':', '_', '#', ',', '(' -> copyLine();
      // Length-prefixed types: bulk string, verbatim string, bulk error.
      case '$', '=', '!' -> copyBulk(copyLength());
      // Array, set, push.
      case '*', '~', '>' -> copyElements(copyLength());
      // A map, whose length counts key-value pairs.
      case '%' -> copyElements(2 * copyLength());
      // Attributes: a map that precedes the actual element.
      case '|' -> {
        copyElements(2 * copyLength());
        return copyElement(readByte(), outermost);
      }
      default -> {
        if (!outermost) {
          throw new StreamCorruptedException("Invalid RESP type: byte " + first);
        }
        // An inline command, as typed into telnet.
        copyLine();
      }
    }
    return type;
  }

  private void copyElements(long count) throws IOException {
    for (long i = 0; i < count; i++) {
      copyElement(readByte(), false);
    }
  }

  private void copyBulk(long length) throws IOException {
    // A length of -1 is the RESP2 null, which has no payload.
    if (length >= 0) {
      // The payload is followed by CRLF.
      int size = Math.toIntExact(length) + 2;
      byte[] bytes = in.readNBytes(size);
      if (bytes.length < size) {
        throw new EOFException("The stream ended within a string");
      }
      frame.write(bytes, 0, size);
    }
  }

  private long copyLength() throws IOException {
    String line = copyLine();
    try {
      return Long.parseLong(line);
    } catch (NumberFormatException e) {
      throw (IOException) new StreamCorruptedException("Invalid length: " + line).initCause(e);
    }
  }

  private String copyLine() throws IOException {
    StringBuilder line = new StringBuilder();
    int last;
    do {
      last = readByte();
      frame.write(last);
      line.append((char) last);
    } while (last != '\n');
    return line.toString().stripTrailing();
  }

  private int readByte() throws IOException {
    int next = in.read();
    if (next < 0) {
      throw new EOFException("The stream ended within a message");
    }
    return next;
  }
}
