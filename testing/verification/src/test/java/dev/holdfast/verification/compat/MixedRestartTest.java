package dev.holdfast.verification.compat;

import static java.time.Duration.ZERO;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LossReason;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Redis loses data while it has clients of two versions. They share the grace period. A lock that
 * the release has acquired in between must not be reclaimed, even if it is free again.
 */
@Tag("slow")
@Timeout(120)
class MixedRestartTest implements UsesReleases {

  enum Crash {
    RESTART,
    RESTART_WITH_LONGEST_TTL,
    PROMOTION_WITH_LONGEST_TTL
  }

  private static final Duration WAIT = Duration.ofSeconds(30);

  /** Only the release needs the option. It shortens the pause of both versions. */
  private static final String GUARANTEED = "?ttl=15s&longestTtl=15s";

  @AutoClose private final RedisServer server = RedisServer.start();
  @AutoClose private final TcpProxy holderProxy = TcpProxy.to(server.host(), server.port());

  /**
   * The first client of a release loads its own copy of the driver. On a slow machine, that would
   * outlast the TTL of a disconnected holder.
   */
  @BeforeAll
  static void loadRelease() throws Exception {
    try (RedisServer scratch = RedisServer.start();
        LockClient client = Version.RELEASED.connect(scratch.uri() + "?connectTimeout=1m")) {
      client.lock("n").acquire(WAIT).close();
    }
  }

  static Stream<Arguments> crashesAndVersions() {
    return Version.pairsOn(List.of(Crash.values()));
  }

  private String holderUri(String options) {
    return "redis://127.0.0.1:" + holderProxy.port() + options;
  }

  private LockClient connectHolder(String options) {
    return LockClient.connect(holderUri(options));
  }

  private void disconnectHolder() {
    holderProxy.refuse();
    holderProxy.cut();
  }

  private Object command(String... arguments) {
    try (RawRedis raw = server.raw()) {
      return raw.command(arguments);
    }
  }

  /** Acts as a replica that has missed the last grant, and so also its change of the counter. */
  private void promoteWithoutTheLock() {
    command("HINCRBY", "{hf:0}:s", "#", "-1");
    command("DEL", "{hf:0}:l:n");
    command("REPLICAOF", "127.0.0.1", "" + holderProxy.port());
    command("REPLICAOF", "NO", "ONE");
  }

  private void assertLostAfterUseByTheRelease(Lease lease) throws Exception {
    try (LockClient older = Version.RELEASED.connect(server.uri());
        Lease between = older.lock("n").acquire(ZERO)) {
      assertThat(between.fencingToken()).isGreaterThan(lease.fencingToken());
    }
    holderProxy.restore();
    await().atMost(WAIT).until(() -> lease.lossReason().isPresent());
    assertThat(lease.lossReason()).contains(LossReason.STORE_SAID);
  }

  @ParameterizedTest
  @MethodSource("crashesAndVersions")
  @CiCases("PROMOTION_WITH_LONGEST_TTL, CURRENT")
  void pauseThatOneVersionBegins_letsTheOtherReclaim(Crash crash, Version first, Version late)
      throws Exception {
    String options = crash == Crash.RESTART ? "" : GUARANTEED;
    try (LockClient holder = late.connect(holderUri(options));
        LockClient witness = first.connect(server.uri() + options);
        Lease other = witness.lock("other").acquire(WAIT)) {
      Lease lease = holder.lock("n").acquire(WAIT);
      long token = lease.fencingToken();
      disconnectHolder();
      if (crash == Crash.PROMOTION_WITH_LONGEST_TTL) {
        promoteWithoutTheLock();
        command("CLIENT", "KILL", "TYPE", "normal");
        command("CLIENT", "KILL", "TYPE", "pubsub");
      } else {
        server.restartWithoutData();
      }
      await().atMost(WAIT).until(() -> command("HGET", "{hf:0}:s", "@") != null);
      Future<Lease> waiting = witness.lock("n").acquireAsync(WAIT.multipliedBy(3));

      holderProxy.restore();

      await().atMost(WAIT.plus(WAIT)).until(() -> command("HGET", "{hf:0}:s", "@") == null);
      await().atMost(WAIT).until(() -> command("ZCARD", "{hf:0}:q:n").equals(1L));
      assertThat(waiting).isNotDone();
      assertThat(List.of(lease, other)).allMatch(Lease::isHeld);
      lease.close();
      try (Lease next = waiting.get(WAIT.toSeconds(), SECONDS)) {
        assertThat(next.fencingToken()).isGreaterThan(token);
      }
    }
  }

  /** The release's client has no option, and so cannot begin a pause after a failover. */
  @Test
  void releaseWithoutTheOption_obeysThePause_andDoesNotProlongIt() throws Exception {
    try (LockClient holder = connectHolder("");
        LockClient older = Version.RELEASED.connect(server.uri());
        Lease lease = holder.lock("n").acquire(WAIT);
        Lease other = older.lock("other").acquire(WAIT)) {
      command("REPLICAOF", "127.0.0.1", "" + holderProxy.port());
      command("REPLICAOF", "NO", "ONE");
      holderProxy.cut();
      await().atMost(WAIT).until(() -> command("HGET", "{hf:0}:s", "@") != null);
      // The test server is too young to be taken for a replica that has copied a primary.
      command("HDEL", "{hf:0}:g", "*");

      older.lock("free").acquire(Duration.ofSeconds(20)).close();

      assertThat(command("HGET", "{hf:0}:s", "@")).isNull();
      assertThat(List.of(lease, other)).allMatch(Lease::isHeld);
    }
  }

  @Tag("full")
  @ParameterizedTest
  @ValueSource(strings = {"", GUARANTEED})
  void grantBeforeThePause_endsTheLease(String options) throws Exception {
    try (LockClient holder = connectHolder(options)) {
      Lease lease = holder.lock("n").acquire(WAIT);
      disconnectHolder();
      server.restartWithoutData();

      assertLostAfterUseByTheRelease(lease);
    }
  }

  /** The server's start proves nothing after a promotion, so only the counter shows the grant. */
  @Tag("full")
  @Test
  void grantOnAPromotedReplica_endsTheLease() throws Exception {
    try (LockClient holder = connectHolder(GUARANTEED)) {
      Lease lease = holder.lock("n").acquire(WAIT);
      disconnectHolder();
      promoteWithoutTheLock();

      assertLostAfterUseByTheRelease(lease);
    }
  }
}
