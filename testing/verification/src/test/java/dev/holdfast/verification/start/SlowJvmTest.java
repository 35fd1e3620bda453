package dev.holdfast.verification.start;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.verification.start.FirstLock.Setup;
import dev.holdfast.verification.start.WarmStore.Kind;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Loading a class takes longer than every timeout, in the middle of a handshake or a call. */
@Tag("slow")
class SlowJvmTest {

  private static final Duration DELAY = Duration.ofMillis(1_300);

  /** Less than the 60 seconds by which a start can extend a timeout. */
  private static final Duration WAIT = Duration.ofSeconds(45);

  private static final String ACQUIRED = "result: acquired for ";

  /** Every store's reply to the first acquisition needs this class. */
  private static final String GRANT = "dev.holdfast.spi.Grant";

  @TempDir Path folder;

  private static LineProcess start(String slowClasses, Setup setup, String address) {
    return ChildJvm.of(
            SlowJvm.class, Long.toString(DELAY.toMillis()), slowClasses, setup.name(), address)
        .start();
  }

  @ParameterizedTest
  @CsvSource({
    "REDIS, URL, io.lettuce.core.protocol.RedisStateMachine$State",
    "REDIS_TLS, URL, io.lettuce.core.protocol.RedisStateMachine$State",
    "SENTINEL, URL, io.lettuce.core.protocol.RedisStateMachine$State",
    "CLUSTER, URL, io.lettuce.core.protocol.RedisStateMachine$State",
    "REDLOCK, URL, io.lettuce.core.protocol.RedisStateMachine$State",
    "PLAIN, URL, io.lettuce.core.protocol.RedisStateMachine$State",
    "ETCD, URL, io.grpc.netty.shaded.io.grpc.netty.NettyClientHandler",
    "ETCD, LAZY, io.grpc.netty.shaded.io.grpc.netty.NettyClientHandler",
    "ETCD_TLS, URL, io.grpc.netty.shaded.io.grpc.netty.NettyClientHandler",
    "ZOOKEEPER, URL, org.apache.zookeeper.proto.ConnectResponse",
    "POSTGRESQL, URL, org.postgresql.core.v3.QueryExecutorImpl",
    "POSTGRESQL, LOGIN_TIMEOUT, org.postgresql.core.v3.QueryExecutorImpl",
    "POSTGRESQL, POOL, org.postgresql.core.v3.QueryExecutorImpl",
    "MARIADB, URL, org.mariadb.jdbc.client.impl.StandardClient",
    "MARIADB, POOL, org.mariadb.jdbc.client.impl.StandardClient",
    "MYSQL, URL, com.mysql.cj.protocol.a.NativeProtocol"
  })
  @CiCases({"REDLOCK, URL", "ETCD, URL", "ZOOKEEPER, URL", "POSTGRESQL, LOGIN_TIMEOUT"})
  void serverThatAnswersAtOnce_grantsTheFirstLock_whoseValidityFollowsTheRealClock(
      Kind kind, Setup setup, String driverClass) throws Exception {
    String slowClasses = "\\Q" + driverClass + "\\E|" + GRANT;
    try (WarmStore servers = WarmStore.start(kind, folder);
        LineProcess client = start(slowClasses, setup, servers.address())) {
      String result = client.await("result", WAIT);

      assertThat(result).startsWith(ACQUIRED);
      assertThat(client.lines()).contains("delayed " + driverClass, "delayed " + GRANT);
      assertThat(Duration.ofMillis(Long.parseLong(result.substring(ACQUIRED.length()))))
          .isLessThan(FirstLock.TTL.minus(DELAY));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "redis://%s, io.lettuce.core.protocol.CommandHandler, no answer in 1s",
    "etcd://%s, io.grpc.netty.shaded.io.grpc.netty.NettyClientHandler, no answer in 1s",
    "zookeeper://%s, dev.holdfast.zookeeper.connection.ServerSearch$BlockingTask, no response in 1s",
    "postgresql://app@%s/shop, org.postgresql.core.PGStream, no answer in 1s",
    "mariadb://app@%s/shop, org.mariadb.jdbc.client.impl.StandardClient, no answer in 1s"
  })
  @CiCases("etcd://%s")
  void serverThatNeverAnswers_stillTimesOut(String address, String driverClass, String message)
      throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        LineProcess client =
            start(
                "\\Q" + driverClass + "\\E",
                Setup.URL,
                address.formatted("127.0.0.1:" + silent.getLocalPort()))) {
      assertThat(client.await("result", WAIT)).contains("StoreUnavailableException", message);
      assertThat(client.lines()).contains("delayed " + driverClass);
    }
  }
}
