package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Credentials;
import dev.holdfast.LockClient;
import dev.holdfast.LockClientBuilder;
import dev.holdfast.testing.server.EtcdCluster;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.TestCertificates;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@link LockClient#diagnose} on etcd. */
@Tag("slow")
class DiagnosisTest {

  private static final String LONG_TIMEOUTS = "?timeout=10s&connectTimeout=30s";

  private static String diagnose(LockClientBuilder builder) {
    try (LockClient client = builder.lazyConnect(true).connect()) {
      return client.diagnose().stream()
          .map(it -> it.status() + " " + it.check() + ": " + it.detail())
          .collect(Collectors.joining("\n"));
    }
  }

  private static String diagnose(String uri) {
    return diagnose(LockClient.builder(uri));
  }

  @Test
  void diagnose_leavesNoKeys_andReportsDeadMember() {
    try (EtcdCluster cluster = EtcdCluster.start()) {
      EtcdServer leader = cluster.leader();
      for (String layout : List.of("", "&layout=concurrency")) {
        assertThat(diagnose(cluster.uri() + LONG_TIMEOUTS + layout))
            .contains("OK replication", "OK quota", "OK alarms", "OK notifications", "OK handoff")
            .doesNotContain("FAILED", "UNKNOWN");
      }
      assertThat(leader.raw().keys("h")).isEmpty();
      assertThat(leader.raw().call("lease/leases", "{}"))
          .contains("header")
          .doesNotContain("\"ID\"");

      EtcdServer follower = cluster.members().get(cluster.members().indexOf(leader) == 0 ? 1 : 0);
      follower.kill();
      assertThat(diagnose(cluster.uri() + LONG_TIMEOUTS))
          .contains(
              "FAILED connection: etcd at " + follower.hostAndPort() + " can't", "OK handoff");
    }
  }

  @Test
  void separateClustersInOneAddress_areUnsafe() {
    try (EtcdServer one = EtcdServer.start();
        EtcdServer other = EtcdServer.start()) {
      assertThat(diagnose(one.uri() + "," + other.hostAndPort() + LONG_TIMEOUTS))
          .contains("UNSAFE replication");
    }
  }

  @Test
  void exhaustedQuota_isReported() {
    try (EtcdServer server = EtcdServer.startWith("--quota-backend-bytes=1000")) {
      assertThat(diagnose(server.uri() + LONG_TIMEOUTS))
          .contains("WARNING quota", "FAILED handoff");
      assertThat(diagnose(server.uri() + LONG_TIMEOUTS)).contains("FAILED alarms", "NOSPACE");
    }
  }

  @Test
  void quota_isReadOverTls(@TempDir Path folder) throws Exception {
    TestCertificates tls = TestCertificates.create(folder);
    try (EtcdServer server = EtcdServer.start(tls)) {
      String files =
          "&ca=%s&cert=%s&key=%s"
              .formatted(tls.caCertificate(), tls.clientCertificate(), tls.clientKey());
      assertThat(diagnose(server.uri() + LONG_TIMEOUTS + files))
          .contains("of 2048.0 MiB", "OK handoff");
    }
  }

  @Test
  void documentedRole_isSufficient_andPermissionErrorNamesUserAndPrefix() {
    try (EtcdServer server = EtcdServer.start()) {
      server.raw().addUser("locks", "s3cret", "hf/");
      server.raw().enableAuth("root");
      String uri = "etcd://locks:s3cret@" + server.hostAndPort() + LONG_TIMEOUTS;
      LockClientBuilder builderWithWrongPrefix =
          LockClient.builder(server.uri() + LONG_TIMEOUTS + "&prefix=other")
              .credentials(() -> new Credentials("locks", "s3cret"));

      assertThat(diagnose(uri))
          .contains("version: etcd 3.", "OK quota", "OK handoff")
          .doesNotContain("FAILED");
      assertThat(diagnose(builderWithWrongPrefix))
          .containsPattern("FAILED handoff: .*user 'locks' readwrite on the prefix 'other/'")
          .doesNotContain("s3cret");
    }
  }
}
