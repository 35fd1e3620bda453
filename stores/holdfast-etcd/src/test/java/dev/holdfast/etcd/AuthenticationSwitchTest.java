package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.AdminTool;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.TestCertificates;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An administrator enables and disables authentication under clients that have credentials. */
@Tag("slow")
class AuthenticationSwitchTest {

  private static final String OPTIONS = "?timeout=30s&connectTimeout=30s&ttl=10m";
  private static final Duration WAIT = Duration.ofSeconds(60);

  @Test
  void enabledAndDisabled_locksStayHeld_andWaitersAreNotified() throws Exception {
    try (EtcdServer server = EtcdServer.start();
        LogCapture warnings = LogCapture.warningsOf("dev.holdfast.etcd")) {
      server.raw().addUser("app", "pw", "hf/");
      String uri = "etcd://app:pw@" + server.hostAndPort() + OPTIONS;
      try (LockClient holder = LockClient.connect(uri);
          LockClient waiter = LockClient.connect(uri);
          Lease kept = holder.lock("kept").acquire(WAIT)) {
        warnings.awaitMessageWith(":" + server.port(), "authentication disabled");
        assertThat(holder.diagnose())
            .anyMatch(it -> it.detail().equals("authentication is disabled"));
        handOver(holder, waiter, "before");
        server.raw().enableAuth("root");
        handOver(holder, waiter, "enabled");
        AdminTool.etcdctl(server).run("--user=root:root", "auth", "disable");
        handOver(holder, waiter, "disabled");
        AdminTool.etcdctl(server).run("auth", "enable");
        handOver(holder, waiter, "enabled-again");
        assertThat(kept.isHeld()).isTrue();
      }
    }
  }

  @Test
  @Tag("slow")
  void enabledWithClientCertificates_clientLogsInAsItsOwnUser(@TempDir Path folder)
      throws Exception {
    TestCertificates certificates = TestCertificates.create(folder);
    try (EtcdServer server = EtcdServer.start(certificates);
        LockClient client =
            LockClient.builder("etcds://root:root@" + server.hostAndPort() + OPTIONS)
                .tls(certificates.clientKeyManagers(), certificates.trustManagers())
                .connect()) {
      Lease lease = client.lock("n").acquire(WAIT);
      server.raw().enableAuth("root");
      lease.close();
      assertThat(client.lock("n").inspect().inUse()).isFalse();
    }
  }

  private static void handOver(LockClient holder, LockClient waiter, String name) throws Exception {
    Lease held = holder.lock(name).acquire(WAIT);
    var waiting = waiter.lock(name).acquireAsync(WAIT).toCompletableFuture();
    await().atMost(WAIT).until(() -> !holder.lock(name).inspect().queue().isEmpty());
    held.close();
    waiting.get().close();
  }
}
