package dev.holdfast.embedded;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** Checks whether our server, identified by its password, responds at an endpoint. */
final class ServerProbe {

  private static final int TIMEOUT_MILLIS = 1_000;
  private static final long RETRY_MILLIS = 5;

  private ServerProbe() {}

  static boolean responds(Endpoint endpoint) {
    try (Socket socket = connect(endpoint)) {
      BufferedReader replies = send(socket, endpoint, "PING");
      return "+OK".equals(replies.readLine()) && "+PONG".equals(replies.readLine());
    } catch (IOException e) {
      return false; // Stopped, still starting or not a Redis; the caller treats these alike.
    }
  }

  static boolean awaitResponse(Endpoint endpoint, Duration timeout) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    while (!responds(endpoint)) {
      if (System.nanoTime() - deadlineNanos > 0) {
        return false;
      }
      Thread.sleep(RETRY_MILLIS);
    }
    return true;
  }

  /** Shuts down a server whose supervisor script has died, if the server is still running. */
  static void shutDown(Endpoint endpoint) {
    try (Socket socket = connect(endpoint)) {
      BufferedReader replies = send(socket, endpoint, "SHUTDOWN NOSAVE");
      while (replies.readLine() != null) {
        // The server closes the connection when it ends.
      }
    } catch (IOException e) {
      // It has exited, or was not running.
    }
  }

  private static Socket connect(Endpoint endpoint) throws IOException {
    Socket socket = new Socket();
    try {
      socket.connect(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), endpoint.port()), TIMEOUT_MILLIS);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  private static BufferedReader send(Socket socket, Endpoint endpoint, String command)
      throws IOException {
    String text = "AUTH " + endpoint.password() + "\r\n" + command + "\r\n";
    socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
    return new BufferedReader(
        new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
  }
}
