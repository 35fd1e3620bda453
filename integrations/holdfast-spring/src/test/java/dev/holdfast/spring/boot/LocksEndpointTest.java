package dev.holdfast.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LossReason;
import dev.holdfast.spring.boot.store.LockHealth;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;

/** Tests the output of the Actuator endpoint and the health indicator. */
class LocksEndpointTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @Test
  void endpoint_showsLeasesAndWaiters_andReleasesByToken() throws Exception {
    try (LockClient client = LockClient.connect("memory://LocksEndpointTest");
        LockClient other = LockClient.connect("memory://LocksEndpointTest")) {
      LocksEndpoint endpoint = new LocksEndpoint(client);
      Lease lease = client.lock("a/b {c}").note("nightly").acquire(TIMEOUT);
      CompletableFuture<Lease> waiting = client.lock("a/b {c}").acquireAsync(TIMEOUT);

      assertThat(endpoint.locks(null))
          .containsKeys("client", "sessions")
          .satisfies(body -> {
            assertThat(body.get("held").toString())
                .contains("name=a/b {c}")
                .contains("token=" + lease.fencingToken())
                .contains("note=nightly")
                .contains("heldFor=PT")
                .doesNotContain("since");
            assertThat(body.get("waiting"))
                .isInstanceOf(List.class)
                .asString()
                .contains("waiters=1");
          });
      assertThat(endpoint.locks("a/b {c}").toString())
          .contains("token=" + lease.fencingToken())
          .containsPattern("since=\\d{4}-\\d\\d-\\d\\dT")
          .doesNotContain("heldFor");
      assertThat(endpoint.locks("nobody")).isNull();
      waiting.cancel(true);
      assertThatThrownBy(() -> endpoint.release("a/b {c}", "no number"))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("'no number' is not a fencing token");
      assertThat(endpoint.release("a/b {c}", "1"))
          .containsEntry("released", false)
          .containsEntry("outcome", "NOT_HELD");
      assertThat(endpoint.release("a/b {c}", Long.toString(lease.fencingToken())))
          .containsEntry("released", true);
      assertThat(lease.lossReason()).contains(LossReason.REVOKED);
      assertThat(other.lock("a/b {c}").isLocked()).isFalse();
    }
  }

  @Test
  void endpoint_truncatesLongLists() throws Exception {
    try (LockClient client = LockClient.connect("memory://LocksEndpointTest-long")) {
      for (int i = 0; i < 201; i++) {
        var _ = client.lock("job-" + i).acquire(TIMEOUT);
      }

      assertThat(new LocksEndpoint(client).locks(null)).containsEntry("heldTruncated", 1);
    }
  }

  @Tag("slow")
  @Test
  void endpoint_namesACycleOfLeasesAsProbable() {
    // The deadlocked threads never release their leases.
    try (LockClient client =
        LockClient.builder("memory://LocksEndpointTest-cycle")
            .shutdownGrace(Duration.ZERO)
            .connect()) {
      CyclicBarrier bothHold = new CyclicBarrier(2);
      for (List<String> names : List.of(List.of("a", "b"), List.of("b", "a"))) {
        Callable<Lease> nest =
            () -> {
              var _ = client.lock(names.get(0)).acquire(TIMEOUT);
              bothHold.await();
              return client.lock(names.get(1)).acquire(Duration.ofMinutes(2));
            };
        new Thread(new FutureTask<>(nest)).start();
      }
      LocksEndpoint endpoint = new LocksEndpoint(client);

      await().atMost(TIMEOUT).until(() -> endpoint.locks(null).containsKey("cycles"));
      assertThat(endpoint.locks("b").get("cycles").toString())
          .contains(
              "status=probable",
              "holds=a",
              "waitsFor=b",
              "threadOwned=false",
              "command=holdfast release a --token ");
    }
  }

  @Test
  void endpoint_showsAMinimumHoldBesideTheNote() throws Exception {
    try (LockClient client = LockClient.connect("memory://LocksEndpointTest-minimum")) {
      client.lock("a").note("nightly").atLeast(Duration.ofHours(1)).acquire(TIMEOUT).close();

      assertThat(new LocksEndpoint(client).locks("a").toString())
          .contains("note=nightly,", "minimumHoldUntil=", "minimumHoldOnly=true");
    }
  }

  @Test
  void endpoint_isReadOnlyUnlessAllowed() {
    assertThat(LocksEndpoint.class.getAnnotation(Endpoint.class).defaultAccess())
        .isEqualTo(Access.READ_ONLY);
  }

  @Test
  void health_reportsSessionAndHeldCount() throws Exception {
    try (LockClient client = LockClient.connect("memory://LocksEndpointTest-health");
        Lease lease = client.lock("x").acquire(TIMEOUT)) {
      Map<String, Object> details = LockHealth.of(client).details();

      assertThat(LockHealth.of(client).up()).isTrue();
      assertThat(details)
          .containsEntry("session", "VALID")
          .containsEntry("held", 1)
          .containsEntry("degraded", false)
          .containsKey("remaining");
      assertThat(lease.isHeld()).isTrue();
    }
  }
}
