package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.server.EtcdServer;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The error messages for addresses that do not lead to etcd. */
class WrongAddressTest {

  private static final int HTTP2_PREFACE_BYTES = 24;
  private static final int HEADERS_FRAME = 1;
  private static final int SETTINGS_FRAME = 4;
  private static final int HPACK_STATUS_404 = 0x8D;

  private static void connect(String uri) {
    LockClient.builder(uri).connectWait(Duration.ofSeconds(20)).connect().close();
  }

  @ParameterizedTest
  @CsvSource({"http, etcd", "https, etcds", "ectd, etcd", "etdcs, etcds", "memry, memory"})
  void httpOrMistypedScheme_suggestsCorrectScheme(String scheme, String suggestion) {
    assertThatThrownBy(() -> connect(scheme + "://127.0.0.1:2379"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("did you mean " + suggestion + "://…?");
  }

  @Test
  void unrelatedScheme_getsNoSuggestion() {
    assertThatThrownBy(() -> connect("consul://127.0.0.1:8500"))
        .hasMessageContaining("there are stores for etcd:")
        .hasMessageNotContaining("did you mean");
  }

  @Test
  void webServer_isReportedAsAnotherProtocol() throws Exception {
    try (ServerSocket serverSocket = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      Thread server = new Thread(() -> serveNotFound(serverSocket), "web-server");
      server.start();
      assertThatThrownBy(() -> connect("etcd://127.0.0.1:" + serverSocket.getLocalPort()))
          .isInstanceOf(StoreUnavailableException.class)
          .hasMessageContaining("uses another protocol");
      serverSocket.close();
      server.join();
    }
  }

  /**
   * Responds with 404 to every HTTP/2 request, until the socket is closed. Each frame starts with
   * its length (3 bytes), type, flags and stream id (4 bytes). The flags value 5 means END_STREAM
   * and END_HEADERS.
   */
  private static void serveNotFound(ServerSocket serverSocket) {
    while (!serverSocket.isClosed()) {
      try (Socket client = serverSocket.accept()) {
        DataInputStream in = new DataInputStream(client.getInputStream());
        DataOutputStream out = new DataOutputStream(client.getOutputStream());
        in.skipNBytes(HTTP2_PREFACE_BYTES);
        out.write(new byte[] {0, 0, 0, SETTINGS_FRAME, 0, 0, 0, 0, 0});
        while (true) {
          int length = in.readUnsignedByte() << 16 | in.readUnsignedShort();
          int type = in.readUnsignedShort() >> 8;
          int stream = in.readInt();
          in.skipNBytes(length);
          if (type == HEADERS_FRAME) {
            out.write(new byte[] {0, 0, 1, HEADERS_FRAME, 5});
            out.writeInt(stream);
            out.write(HPACK_STATUS_404);
          }
        }
      } catch (IOException closed) {
        // The client has disconnected, or the test has closed the port.
      }
    }
  }

  @Test
  void tlsToPlaintextPort_errorOmitsNettyInternals() {
    try (EtcdServer server = EtcdServer.start()) {
      assertThatThrownBy(() -> connect("etcds://" + server.hostAndPort()))
          .isInstanceOf(StoreUnavailableException.class)
          .hasStackTraceContaining("CallFailedException")
          .satisfies(failure -> {
            for (Throwable t = failure; t != null; t = t.getCause()) {
              assertThat(String.valueOf(t.getMessage())).doesNotContain("Pipeline");
            }
          });
    }
  }
}
