package dev.holdfast.testing.proxy;

import java.nio.charset.StandardCharsets;

/** The first bytes that a client sent, by which a test can single out its connections. */
final class ClientOpening {

  /** Enough for a handshake. Later bytes could name another client. */
  private static final int BYTES_MAX = 256;

  private volatile String text = "";

  /** Called only by the thread that reads from the client. */
  void append(byte[] bytes) {
    String before = text;
    int length = Math.min(bytes.length, BYTES_MAX - before.length());
    if (length > 0) {
      text = before + new String(bytes, 0, length, StandardCharsets.ISO_8859_1);
    }
  }

  boolean contains(String marker) {
    return text.contains(marker);
  }
}
