package dev.holdfast.verification.compat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spi.Token;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Both versions follow a floor that either has raised in Redis. */
@Tag("slow")
class MixedFloorTest implements UsesReleases {

  private static final Duration WAIT = Duration.ofSeconds(30);
  private static final String OPTIONS = "timeout=30s&connectTimeout=1m";
  private static final long A_DAY = Token.of(TimeUnit.DAYS.toMicros(1), 0);

  @Test
  void clientsOfTheRelease_followTheFloor() throws Exception {
    try (RedisServer server = RedisServer.start();
        LockClient current = LockClient.connect(server.uri() + "?" + OPTIONS);
        LockClient holder = Version.RELEASED.connect(server.uri() + "?" + OPTIONS);
        LockClient waiter = Version.RELEASED.connect(server.uri() + "?" + OPTIONS)) {
      Lease held = holder.lock("queued").acquire(WAIT);
      Future<Lease> waiting = waiter.lock("queued").acquireAsync();
      awaitWaiter(current, "queued");

      long floor = raiseByADay(current);

      held.close();
      assertThat(waiting.get(30, TimeUnit.SECONDS).fencingToken()).isGreaterThan(floor);
      floor = raiseByADay(current);
      // Opening a session sweeps the table that contains the counter.
      try (LockClient later = Version.RELEASED.connect(server.uri() + "?" + OPTIONS)) {
        assertThat(nextToken(later, "unused")).isGreaterThan(floor);
      }
      assertTokensRise(current, holder);
    }
  }

  @ParameterizedTest
  @MethodSource("dev.holdfast.verification.compat.Version#pairs")
  void floorOfOneVersion_bindsTheOther(Version raising, Version following) throws Exception {
    try (RedisServer server = RedisServer.start();
        RawRedis redis = server.raw();
        LockClient raiser = raising.connect(server.uri() + "?" + OPTIONS);
        LockClient follower = following.connect(server.uri() + "?" + OPTIONS)) {
      long before = nextToken(follower, "job");

      long floor = Token.sequence(raiseByADay(raiser));
      follower.raiseTokens(before);

      assertThat(redis.command("HGET", "{hf:0}:s", "#")).isEqualTo(Long.toString(floor));
      long granted = Token.sequence(nextToken(follower, "job"));
      assertThat(granted).isGreaterThan(floor);
      assertThat(redis.command("HGET", "{hf:0}:s", "#")).isEqualTo(Long.toString(granted));
    }
  }

  private static void assertTokensRise(LockClient current, LockClient older) throws Exception {
    List<Long> tokens = new ArrayList<>();
    for (int round = 0; round < 5; round++) {
      tokens.add(nextToken(older, "shared"));
      var _ = raiseByADay(current);
      tokens.add(nextToken(older, "shared"));
      tokens.add(nextToken(current, "shared"));
    }
    assertThat(tokens).isSorted().doesNotHaveDuplicates();
  }

  private static void awaitWaiter(LockClient client, String name) {
    await().atMost(WAIT).until(() -> client.lock(name).inspect().queue().size() == 1);
  }

  private static long raiseByADay(LockClient client) {
    long floor = client.highestToken() + A_DAY;
    client.raiseTokens(floor);
    return floor;
  }

  private static long nextToken(LockClient client, String name) throws InterruptedException {
    try (Lease lease = client.lock(name).acquire(WAIT)) {
      return lease.fencingToken();
    }
  }
}
