package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawEtcd;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the requests and writes per lock with etcd's own metrics, independently of timing. */
@Tag("slow")
class RequestCountTest {

  private static final int ROUNDS = 50;

  private static long callCount(RawEtcd raw, String service, String method) {
    return raw.metric(
        ("grpc_server_started_total{grpc_method=\"%s\",grpc_service=\"etcdserverpb.%s\","
                + "grpc_type=\"unary\"}")
            .formatted(method, service));
  }

  private static long requestCount(RawEtcd raw) {
    long requests = 0;
    for (String method : new String[] {"Txn", "Range", "Put", "DeleteRange"}) {
      requests += callCount(raw, "KV", method);
    }
    return requests;
  }

  private static long writeCount(RawEtcd raw) {
    return raw.metric("etcd_server_proposals_committed_total");
  }

  @Test
  void raise_costsOneReadAListingAndAtMostOneWrite() throws Exception {
    try (EtcdServer server = EtcdServer.start();
        LockClient client = LockClient.connect(server.uri() + "?timeout=1m")) {
      RawEtcd raw = server.raw();
      client.raiseTokens(1);
      long beforeListing = requestCount(raw);
      assertThat(client.list("*")).isEmpty();
      long requests = requestCount(raw);
      long expected = ROUNDS * (3 + 2 * (requests - beforeListing));
      long startNanos = System.nanoTime();

      for (long i = 1; i <= ROUNDS; i++) {
        client.raiseTokens(i << 40);
        client.raiseTokens(i << 40);
      }

      long sessionChecks = 1 + Duration.ofNanos(System.nanoTime() - startNanos).toSeconds() / 5;
      assertThat(requestCount(raw) - requests).isBetween(expected, expected + sessionChecks);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void uncontendedAcquireAndRelease_costTwoRequestsAndTwoWrites(boolean raised) throws Exception {
    try (EtcdServer server = EtcdServer.start();
        LockClient client =
            LockClient.builder(server.uri() + "?timeout=1m")
                .sessionTtl(Duration.ofMinutes(5))
                .connect()) {
      RawEtcd raw = server.raw();
      // The server writes its cluster version once, up to a few seconds after it starts. Wait for
      // that write, so that it is not counted.
      await()
          .until(() ->
              raw.metrics().keySet().stream()
                  .anyMatch(metric -> metric.startsWith("etcd_cluster_version")));
      if (raised) {
        try (LockClient operator = LockClient.connect(server.uri() + "?timeout=1m")) {
          operator.raiseTokens(1L << 60);
        }
      }
      DistributedLock lock = client.lock("counted");
      // Not counted, because the first acquisition also opens the session.
      lock.acquire(Duration.ofMinutes(1)).close();
      long requests = requestCount(raw);
      long writes = writeCount(raw);

      for (int i = 0; i < ROUNDS; i++) {
        try (Lease lease = lock.acquire(Duration.ofMinutes(1))) {
          assertThat(lease.isHeld()).isTrue();
        }
      }

      assertThat(requestCount(raw) - requests).isEqualTo(2 * ROUNDS);
      assertThat(writeCount(raw) - writes).isEqualTo(2 * ROUNDS);
    }
  }
}
