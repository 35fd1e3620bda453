package dev.holdfast.embedded;

import static org.awaitility.Awaitility.await;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** Sends single commands over a plain socket, and occupies a killed server's port. */
final class RawRedis {

  private RawRedis() {}

  static String execute(Endpoint endpoint, String command) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), endpoint.port())) {
      BufferedReader replies = send(socket, "AUTH " + endpoint.password() + "\r\n" + command);
      replies.readLine();
      return replies.readLine();
    }
  }

  static String executeWithoutPassword(int port, String command) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return send(socket, command).readLine();
    }
  }

  private static BufferedReader send(Socket socket, String commands) throws IOException {
    socket.getOutputStream().write((commands + "\r\n").getBytes(StandardCharsets.UTF_8));
    return new BufferedReader(
        new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
  }

  /**
   * Kills a server and binds its port, while the parent process that would restart it is paused.
   */
  static OccupiedPort killAndOccupyPort(long pid, int port)
      throws IOException, InterruptedException {
    ProcessHandle server = ProcessHandle.of(pid).orElseThrow();
    long restarter = server.parent().orElseThrow().pid();
    signal("STOP", restarter);
    try {
      server.destroyForcibly();
      return occupyPort(port);
    } finally {
      signal("CONT", restarter);
    }
  }

  private static OccupiedPort occupyPort(int port) throws IOException {
    ServerSocket socket = new ServerSocket();
    socket.setReuseAddress(true);
    await("the server to release its port")
        .atMost(Duration.ofSeconds(20))
        .ignoreException(BindException.class)
        .until(() -> {
          socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
          return true;
        });
    return new OccupiedPort(socket);
  }

  private static void signal(String name, long pid) throws IOException, InterruptedException {
    new ProcessBuilder("sh", "-c", "kill -" + name + " " + pid).inheritIO().start().waitFor();
  }

  /** Keeps a port bound until it is closed. */
  record OccupiedPort(ServerSocket socket) implements AutoCloseable {
    @Override
    public void close() throws IOException {
      socket.close();
    }
  }
}
