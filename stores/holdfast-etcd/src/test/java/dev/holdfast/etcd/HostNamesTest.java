package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.EtcdServer;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a host name with several addresses that change over time. Runs in a child JVM with its own
 * hosts file.
 */
@Tag("slow")
class HostNamesTest {

  private static final Duration WAIT = Duration.ofSeconds(20);

  @Test
  void connect_skipsUnreachableAddresses_andResolvesHostNameOnReconnect(@TempDir Path folder) {
    String hosts = folder.resolve("hosts").toString();
    try (LineProcess child =
        ChildJvm.of(Scenario.class, hosts)
            .options("-Djdk.net.hosts.file=" + hosts, "-Dsun.net.inetaddr.ttl=0")
            .start()) {
      assertThat(child.await("held", Duration.ofSeconds(100))).isEqualTo("held true");
      assertThat(child.awaitExit(WAIT)).isZero();
    }
  }

  /** Runs in the child JVM. */
  public static final class Scenario {

    private Scenario() {}

    public static void main(String[] arguments) throws Exception {
      Path hosts = Path.of(arguments[0]);
      Files.writeString(hosts, "127.0.0.2 etcd.test\n127.0.0.3 etcd.test\n127.0.0.1 etcd.test\n");
      try (EtcdServer server = EtcdServer.start();
          TcpProxy network = TcpProxy.ofBytes("127.0.0.1", server.port());
          ServerSocket unresponsiveSocket = new ServerSocket();
          Socket refusingSocket = new Socket()) {
        unresponsiveSocket.bind(new InetSocketAddress("127.0.0.2", network.port()));
        refusingSocket.bind(new InetSocketAddress("127.0.0.3", network.port()));
        server.kill();
        server.alsoListenOn("127.0.0.4:" + network.port());
        server.restart();
        await().atMost(WAIT).ignoreExceptions().until(() -> server.raw().keys("hf/").isEmpty());

        String uri = "etcd://etcd.test:" + network.port() + "?ttl=2m&connectTimeout=20s";
        try (LockClient client = LockClient.builder(uri).connectWait(WAIT).connect();
            Lease lease = client.lock("n").acquire(WAIT)) {
          Files.writeString(hosts, "127.0.0.4 etcd.test\n");
          network.blackHole();
          client.lock("other").acquire(WAIT).close();
          System.out.println("held " + lease.isHeld());
        }
      }
    }
  }
}
