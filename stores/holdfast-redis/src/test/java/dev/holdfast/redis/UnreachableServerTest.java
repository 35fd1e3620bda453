package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.server.Ports;
import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * When no Redis responds at an address, the error message is readable and has a consistent format.
 */
@Tag("slow")
class UnreachableServerTest {

  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private static void assertUnreachable(String uri, String message) {
    assertThatThrownBy(() -> LockClient.connect(uri))
        .isInstanceOf(StoreUnavailableException.class)
        .hasMessage(message);
  }

  @ParameterizedTest
  @ValueSource(strings = {"redis", "rediss"})
  void closedPort_isReported(String scheme) {
    int port = Ports.free();
    assertUnreachable(
        scheme + "://127.0.0.1:" + port,
        "Redis at 127.0.0.1:"
            + port
            + " can't be reached: connection refused;"
            + " check the address and that the server is running");
  }

  @Test
  void lazyClient_connectsOnceTheServerStarts() {
    try (RedisServer server = RedisServer.start()) {
      server.kill();
      try (LockClient client = LockClient.builder(server.uri()).lazyConnect(true).connect()) {
        DistributedLock lock = client.lock("n");
        assertThatThrownBy(lock::tryLock)
            .isInstanceOf(StoreUnavailableException.class)
            .hasMessageContaining("connection refused");

        server.restartWithoutData();

        await()
            .pollInSameThread()
            .ignoreExceptionsInstanceOf(StoreUnavailableException.class)
            .until(lock::tryLock);
        lock.unlock();
      }
    }
  }

  @Test
  void unknownHost_isReported() {
    assertUnreachable(
        "redis://no-such-host.invalid",
        "Redis at no-such-host.invalid:6379 can't be reached: host name unknown; check the"
            + " address");
  }

  @ParameterizedTest
  @CsvSource({"redis,", "rediss,and that TLS is enabled on that port"})
  void unresponsiveServer_isReported(String scheme, @Nullable String hint) throws IOException {
    try (ServerSocket unresponsive = new ServerSocket(0, 50, LOOPBACK)) {
      String address = "127.0.0.1:" + unresponsive.getLocalPort();
      assertUnreachable(
          scheme + "://" + address + "?connectTimeout=300ms",
          "Redis at %s can't be reached: no answer in 300ms; check the address%s"
              .formatted(address, hint == null ? " and the network" : ", the network, " + hint));
    }
  }

  @Test
  void unresponsiveServer_isReportedWithinTheConnectWait() throws IOException {
    try (ServerSocket unresponsive = new ServerSocket(0, 50, LOOPBACK)) {
      String uri = "redis://127.0.0.1:" + unresponsive.getLocalPort() + "?connectTimeout=5m";
      assertThatThrownBy(
              () -> LockClient.builder(uri).connectWait(Duration.ofMillis(300)).connect())
          .isInstanceOf(StoreUnavailableException.class)
          .hasMessageStartingWith(
              "Redis at 127.0.0.1:%d can't be reached: no answer in 300ms;"
                  .formatted(unresponsive.getLocalPort()));
    }
  }

  @Test
  void tlsToAPlaintextPort_isReported() {
    try (RedisServer server = RedisServer.builder().start()) {
      String address = "127.0.0.1:" + server.port();
      assertUnreachable(
          "rediss://" + address + "?connectTimeout=1s",
          "Redis at "
              + address
              + " can't be reached: no answer in 1s;"
              + " check the address, the network, and that TLS is enabled on that port");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"HTTP/1.1 400 Bad Request\r\n\r\n", "SSH-2.0-x\r\n", ""})
  void otherProtocol_isReported(String response) throws Exception {
    try (ServerSocket other = new ServerSocket(0, 50, LOOPBACK)) {
      Thread server = new Thread(() -> respondToAll(other, response));
      server.start();
      assertThatThrownBy(() ->
              LockClient.connect(
                  "redis://127.0.0.1:" + other.getLocalPort() + "?connectTimeout=5s"))
          .isInstanceOf(StoreUnavailableException.class)
          .hasMessageStartingWith(
              "Redis at 127.0.0.1:" + other.getLocalPort() + " can't be reached: ")
          .hasMessageContaining("check the port")
          .satisfies(failure -> assertNoInternalDetails(failure.getMessage()));
      other.close();
      server.join();
    }
  }

  /** Sends {@code text} to each connection until the listener is closed. */
  private static void respondToAll(ServerSocket listener, String text) {
    while (!listener.isClosed()) {
      try (Socket connection = listener.accept()) {
        int _ = connection.getInputStream().read();
        connection.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
      } catch (IOException e) {
        // The client disconnected, or the test has ended.
      }
    }
  }

  private static void assertNoInternalDetails(String message) {
    assertThat(message).doesNotContain("<unresolved>", "Exception", "io.", "java.");
  }
}
