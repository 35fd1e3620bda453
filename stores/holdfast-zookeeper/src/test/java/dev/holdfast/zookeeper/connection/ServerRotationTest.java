package dev.holdfast.zookeeper.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.Endpoint;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerRotationTest {
  @ParameterizedTest
  @CsvSource({
    "1, 9000, 5000, 3000",
    "5, 10000, 5000, 2000",
    "1, 120000, 5000, 5000",
    "3, 40000, 6000, 5714",
    "1, 86400000, 50, 50"
  })
  void reconnectAttempt_isLimitedByTheConnectTimeout_andByAShareOfTheSessionTimeout(
      int servers, int sessionMillis, int connectMillis, int attemptMillis) {
    List<Endpoint> endpoints =
        IntStream.rangeClosed(1, servers).mapToObj(i -> new Endpoint("127.0.0.1", i)).toList();
    ServerRotation rotation =
        new ServerRotation(
            endpoints,
            InetSocketAddress.createUnresolved("127.0.0.1", 1),
            Duration.ofMillis(connectMillis));
    rotation.useSessionTimeout(() -> sessionMillis);
    rotation.next(0);

    assertThat(sessionMillis / rotation.size()).isEqualTo(attemptMillis);
  }
}
