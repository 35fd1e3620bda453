package dev.holdfast.redis.redlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests minimum holds ({@code atLeast}), which keep a lock held for a set time even after its
 * release. Covers the cases that the contract suite does not: revocation, other programs and node
 * failures.
 */
class MinimumHoldTest {

  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration WAIT = Duration.ofSeconds(30);
  private static final String KEY = "[a]job";
  private static final String OPTIONS = "&prefix=[a]&connectTimeout=1m";

  private final RedlockServers nodes = RedlockServers.start(3);
  private final LockClient operator = nodes.connect(OPTIONS);

  @AfterEach
  void close() {
    operator.close();
    nodes.close();
  }

  private RevokeOutcome revoke(long token, RevokeMode mode) throws InterruptedException {
    return operator.revoke("job", token, mode, Duration.ZERO);
  }

  private void awaitMinimumHoldOnAllNodes() {
    for (int node : new int[] {0, 1, 2}) {
      await()
          .atMost(WAIT)
          .until(() -> String.valueOf(nodes.value(node, KEY)).startsWith("hf:3600000:"));
    }
  }

  @Test
  void minimumHoldOfClosedClient_excludesOtherPrograms_isListed_andCanBeRevoked() throws Exception {
    long token;
    try (LockClient client = nodes.connect(OPTIONS)) {
      client.lock("free").acquire(WAIT).close();
      try (Lease lease = client.lock("job").atLeast(HOUR).acquire(WAIT)) {
        token = lease.fencingToken();
        awaitMinimumHoldOnAllNodes();
      }
    }
    assertThat(nodes.command(1, "SET", KEY, "theirs", "NX", "PX", "1000")).isEqualTo("null");
    assertThat(nodes.value(1, KEY)).isEqualTo(nodes.value(2, KEY));
    nodes.get(0).kill();

    assertThat(operator.list("*")).extracting(LockSummary::name).containsExactly("job");
    LockView.Holder holder = operator.list("j*").toList().get(0).holder().orElseThrow();
    assertThat(holder.minimumHoldOnly()).isTrue();
    assertThat(holder.fencingToken()).isEqualTo(token);
    assertThat(revoke(token - 1024, RevokeMode.FORCE)).isEqualTo(RevokeOutcome.NOT_HELD);
    assertThat(revoke(token, RevokeMode.LEASE)).isEqualTo(RevokeOutcome.RELEASED);
    assertThat(nodes.countWithKey(KEY)).isZero();
  }

  @Test
  void liveLease_isRevokedOnlyByForce() throws Exception {
    long token = operator.lock("job").atLeast(HOUR).acquire(WAIT).fencingToken();
    assertThatThrownBy(() -> revoke(token, RevokeMode.LEASE)).hasMessageContaining("by force");
    awaitMinimumHoldOnAllNodes();
    assertThat(revoke(token, RevokeMode.FORCE)).isEqualTo(RevokeOutcome.RELEASED);
    assertThat(operator.lock("job").inspect().holders()).isEmpty();
  }

  @Test
  @Tag("slow")
  void renewal_restoresMinimumHoldOnRestartedNode() throws Exception {
    try (LockClient client = nodes.connect(OPTIONS + "&ttl=6s");
        Lease lease = client.lock("job").atLeast(HOUR).acquire(WAIT)) {
      awaitMinimumHoldOnAllNodes();
      nodes.get(0).restartWithoutData();
      awaitMinimumHoldOnAllNodes();
      assertThat(lease.isHeld()).isTrue();
    }
    assertThat(Long.parseLong(nodes.command(0, "PTTL", KEY).toString()))
        .isGreaterThan(HOUR.toMillis() / 2);
  }
}
