package dev.holdfast.embedded;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * The server's port, and the password that keeps other users of the machine out.
 *
 * <p>{@code toString} omits the password.
 */
record Endpoint(int port, String password) {

  static final String HOST = "127.0.0.1";

  private static final int PASSWORD_BYTES = 24;

  /**
   * Chooses a free port and a random password. Another process may bind the port before the server
   * does.
   */
  static Endpoint allocate() throws IOException {
    byte[] secret = new byte[PASSWORD_BYTES];
    new SecureRandom().nextBytes(secret);
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return new Endpoint(socket.getLocalPort(), HexFormat.of().formatHex(secret));
    }
  }

  static Optional<Endpoint> parse(List<String> lines) {
    if (lines.size() != 2 || !lines.get(0).matches("[1-9][0-9]{0,4}") || lines.get(1).isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(new Endpoint(Integer.parseInt(lines.get(0)), lines.get(1)));
  }

  List<String> lines() {
    return List.of(Integer.toString(port), password);
  }

  String address() {
    return "redis://" + HOST + ":" + port;
  }

  /**
   * The connect timeout is long, because a slow connection to a local server means only that the
   * machine is busy. The server keeps its data across a restart, so it needs no grace period.
   */
  String uriWithPassword() {
    return "redis://:" + password + "@" + HOST + ":" + port + "?connectTimeout=30s&longestTtl=0s";
  }

  @Override
  public String toString() {
    return address();
  }
}
