package dev.holdfast.benchmarks.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DelayProxyTest {

  private final ServerSocket listener = new ServerSocket(0, 1, DelayProxy.LOOPBACK);
  private final DelayProxy proxy = new DelayProxy();
  private final Socket client =
      new Socket(DelayProxy.LOOPBACK, proxy.route(listener.getLocalPort()));
  private final Socket server = listener.accept();

  DelayProxyTest() throws IOException {}

  @AfterEach
  void close() throws IOException {
    proxy.close();
    client.close();
    server.close();
    listener.close();
  }

  @Test
  void eachDirection_takesAtLeastHalfTheDelay() throws IOException {
    proxy.setDelay(Duration.ofMillis(40));

    assertThat(timeToSend(client, server)).isGreaterThanOrEqualTo(Duration.ofMillis(20));
    assertThat(timeToSend(server, client)).isGreaterThanOrEqualTo(Duration.ofMillis(20));
    assertThat(proxy.usage().chunks()).isEqualTo(2);
    assertThat(proxy.usage().roundTripNanos()).isGreaterThanOrEqualTo(40e6);
  }

  @Test
  void requestsBeforeAReply_countAsOneRoundTrip() throws IOException {
    timeToSend(client, server);
    timeToSend(client, server);
    timeToSend(server, client);
    timeToSend(server, client);
    assertThat(proxy.roundTrips()).isEqualTo(1);

    timeToSend(client, server);
    assertThat(proxy.roundTrips()).isEqualTo(2);
  }

  /** If the delays added up, the test would time out. */
  @Test
  void pipelinedMessages_areDelayedConcurrently() throws Exception {
    proxy.setDelay(Duration.ofSeconds(1));
    client.setTcpNoDelay(true);
    byte[] messages = randomBytes(250);

    for (byte message : messages) {
      client.getOutputStream().write(message);
      // Lets the proxy read each message separately.
      Thread.sleep(1);
    }

    assertThat(server.getInputStream().readNBytes(messages.length)).isEqualTo(messages);
  }

  @Test
  void moreDataThanSocketsBuffer_arrivesIntactBeforeTheEndOfTheStream() throws IOException {
    proxy.setDelay(Duration.ofMillis(1));
    byte[] data = randomBytes(16 << 20);

    CompletableFuture<Void> sending =
        CompletableFuture.runAsync(() -> {
          try (client) {
            client.getOutputStream().write(data);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });

    assertThat(server.getInputStream().readAllBytes()).isEqualTo(data);
    sending.join();
  }

  @Test
  void close_endsConnections() throws IOException {
    timeToSend(client, server);

    proxy.close();

    assertThat(client.getInputStream().read()).isEqualTo(-1);
    assertThat(server.getInputStream().read()).isEqualTo(-1);
  }

  @Test
  void route_replacesEveryEndpointOfAnAddress() {
    String direct = "127.0.0.1:" + listener.getLocalPort();
    String delayed = "127.0.0.1:" + client.getPort();

    assertThat(proxy.route("redlock://" + direct + "," + direct + "?ttl=5s"))
        .isEqualTo("redlock://" + delayed + "," + delayed + "?ttl=5s");
    assertThatIllegalArgumentException().isThrownBy(() -> proxy.route("memory://"));
  }

  private static Duration timeToSend(Socket from, Socket to) throws IOException {
    long start = System.nanoTime();
    from.getOutputStream().write(7);
    assertThat(to.getInputStream().read()).isEqualTo(7);
    return Duration.ofNanos(System.nanoTime() - start);
  }

  private static byte[] randomBytes(int length) {
    byte[] bytes = new byte[length];
    new Random(1).nextBytes(bytes);
    return bytes;
  }
}
