package dev.holdfast.testing.proxy;

import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;

/** Writes to a socket. After the first failure, all further data is discarded. */
final class SocketWriter {

  private final Socket socket;
  private final OutputStream out;
  private boolean failed;

  SocketWriter(Socket socket) throws IOException {
    this.socket = socket;
    this.out = socket.getOutputStream();
  }

  void write(byte[] bytes) {
    if (!failed) {
      try {
        out.write(bytes);
        out.flush();
      } catch (IOException e) {
        failed = true;
      }
    }
  }

  /** Signals the end of stream to the peer. */
  void shutdownOutput() {
    try {
      socket.shutdownOutput();
    } catch (IOException e) {
      failed = true;
    }
  }
}
