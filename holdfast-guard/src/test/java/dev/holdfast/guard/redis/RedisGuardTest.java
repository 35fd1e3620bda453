package dev.holdfast.guard.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import io.lettuce.core.RedisClient;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.cluster.SlotHash;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RedisGuardTest {

  /** Two tokens that round to the same double. */
  private static final long LOW_TOKEN = (1L << 60) + 1;

  private static final long HIGH_TOKEN = LOW_TOKEN + 1;

  private static RedisServer server;
  private static RawRedis raw;
  private static RedisGuard guard;

  @BeforeAll
  static void start() {
    server = RedisServer.start();
    raw = server.raw();
    guard = RedisGuard.over((script, keys, arguments) -> eval(raw, script, keys, arguments));
  }

  @AfterAll
  static void stop() {
    raw.close();
    server.close();
  }

  private static Object eval(
      RawRedis redis, String script, List<String> keys, List<String> arguments) {
    List<String> command = new ArrayList<>(List.of("EVAL", script, Integer.toString(keys.size())));
    command.addAll(keys);
    command.addAll(arguments);
    return redis.command(command.toArray(String[]::new));
  }

  @ParameterizedTest
  @EnumSource(RedisVersion.class)
  void set_acceptsHigherOrEqualToken_rejectsLowerToken(RedisVersion version) {
    try (RedisServer other = RedisServer.start(version.assumeAvailable());
        RawRedis redis = other.raw()) {
      RedisGuard versionGuard =
          RedisGuard.over((script, keys, arguments) -> eval(redis, script, keys, arguments));
      versionGuard.set("k", 5, "by 5");
      versionGuard.set("k", LOW_TOKEN, "by low");
      versionGuard.set("k", HIGH_TOKEN, "by high");
      versionGuard.set("k", HIGH_TOKEN, "again");

      assertThatThrownBy(() -> versionGuard.set("k", LOW_TOKEN, "late"))
          .isInstanceOfSatisfying(
              StaleTokenException.class,
              refusal -> {
                assertThat(refusal.token()).isEqualTo(LOW_TOKEN);
                assertThat(refusal.acceptedToken()).isEqualTo(HIGH_TOKEN);
                assertThat(refusal.lockName()).isEqualTo("k");
              });
      assertThat(redis.command("GET", "k")).isEqualTo("again");
    }
  }

  @Test
  void delete_keepsTheToken() {
    guard.set("deleted", HIGH_TOKEN, "x");
    assertThatThrownBy(() -> guard.delete("deleted", LOW_TOKEN))
        .isInstanceOf(StaleTokenException.class);
    guard.delete("deleted", HIGH_TOKEN);

    assertThat(raw.command("GET", "deleted")).isNull();
    assertThatThrownBy(() -> guard.set("deleted", LOW_TOKEN, "late"))
        .isInstanceOf(StaleTokenException.class);
  }

  @Test
  void get_withHigherToken_rejectsLowerTokensAfterwards() {
    assertThat(guard.get("read", LOW_TOKEN)).isEmpty();
    guard.set("read", LOW_TOKEN, "\ud83d\udd12");
    assertThat(guard.get("read", HIGH_TOKEN)).hasValue("\ud83d\udd12");

    assertThatThrownBy(() -> guard.set("read", LOW_TOKEN, "late"))
        .isInstanceOf(StaleTokenException.class);
    assertThatThrownBy(() -> guard.get("read", LOW_TOKEN)).isInstanceOf(StaleTokenException.class);
  }

  private static List<LongConsumer> operations(RedisGuard subject, String key) {
    return List.of(
        token -> subject.get(key, token),
        token -> subject.delete(key, token),
        token -> subject.set(key, token, "by " + token),
        token -> subject.set(key, token, "by " + token, Duration.ofHours(1)));
  }

  /** The stale token has fewer digits, and so is the higher one in alphabetical order. */
  @Test
  void everyOperation_recordsItsTokenForGood_andARejectedOneChangesNothing() {
    long token = 1;
    for (LongConsumer accepted : operations(guard, "each")) {
      token *= 10;
      accepted.accept(token);
      Object value = raw.command("GET", "each");
      long stale = token - 1;
      for (LongConsumer rejected : operations(guard, "each")) {
        assertThatThrownBy(() -> rejected.accept(stale)).isInstanceOf(StaleTokenException.class);
        assertThat(raw.command("GET", "each")).isEqualTo(value);
      }
      assertThat(raw.command("PTTL", "{each}:fence")).isEqualTo(-1L);
    }
  }

  @Test
  void unreadableToken_failsEveryOperation() {
    raw.command("LPUSH", "{unreadable}:fence", "x");

    for (LongConsumer operation : operations(guard, "unreadable")) {
      assertThatThrownBy(() -> operation.accept(1)).hasMessageContaining("WRONGTYPE");
    }
    assertThat(raw.command("GET", "unreadable")).isNull();
  }

  /** Clients reply like this inside a pipeline or transaction, before the script has run. */
  @Test
  void replyThatConfirmsNothing_failsEveryOperation() {
    for (Object reply : Arrays.asList(null, "QUEUED", List.of("QUEUED"))) {
      for (LongConsumer operation :
          operations(RedisGuard.over((script, keys, arguments) -> reply), "k")) {
        assertThatThrownBy(() -> operation.accept(1)).isInstanceOf(IllegalStateException.class);
      }
    }
  }

  @Test
  void ttl_appliesToTheValueOnly() {
    guard.set("brief", HIGH_TOKEN, "x", Duration.ofSeconds(60));
    assertThat((Long) raw.command("PTTL", "brief")).isBetween(1L, 60_000L);
    assertThat(raw.command("PTTL", "{brief}:fence")).isEqualTo(-1L);
    guard.set("brief", HIGH_TOKEN, "x");
    assertThat(raw.command("PTTL", "brief")).isEqualTo(-1L);
  }

  @Test
  void fenceKey_isInTheSameSlotAsTheValue() {
    assertThat(RedisGuard.fenceKey("report:42")).isEqualTo("{report:42}:fence");
    assertThat(RedisGuard.fenceKey("{report}:42")).isEqualTo("fence:{report}:42");
    List<String> keys =
        List.of("a", "{a}", "a{b", "a{b}c", "{", "x{a}{b}", "}{a}", "\u00e9", "a b");
    for (String key : keys) {
      assertThat(SlotHash.getSlot(RedisGuard.fenceKey(key)))
          .as(key)
          .isEqualTo(SlotHash.getSlot(key));
    }
    assertThat(keys.stream().map(RedisGuard::fenceKey)).doesNotHaveDuplicates();
  }

  @Test
  void worksWithAPlainLettuceClient() {
    RedisClient client = RedisClient.create(server.uri());
    try (StatefulRedisConnection<String, String> connection = client.connect()) {
      RedisCommands<String, String> commands = connection.sync();
      RedisGuard lettuceGuard =
          RedisGuard.over((script, keys, arguments) ->
              commands.eval(
                  script,
                  ScriptOutputType.MULTI,
                  keys.toArray(new String[0]),
                  arguments.toArray(new String[0])));
      lettuceGuard.set("lettuce", HIGH_TOKEN, "x");
      assertThat(lettuceGuard.get("lettuce", HIGH_TOKEN)).hasValue("x");
      assertThatThrownBy(() -> lettuceGuard.set("lettuce", LOW_TOKEN, "late"))
          .isInstanceOf(StaleTokenException.class);
    } finally {
      client.shutdown(Duration.ZERO, Duration.ofSeconds(2));
    }
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void byteArrayReplies_areDecoded() {
    RedisGuard bytesGuard =
        RedisGuard.over((script, keys, arguments) -> List.of(utf8("value"), utf8("x")));
    assertThat(bytesGuard.get("k", 1)).hasValue("x");
  }

  @Test
  void invalidArgumentsAndReplies_areRefused() {
    assertThatThrownBy(() -> guard.set("k", 0, "x")).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> guard.set("k", 1, "x", Duration.ZERO))
        .isInstanceOf(IllegalArgumentException.class);
    for (Object reply : List.of("done", List.of(), List.of("other"))) {
      RedisGuard brokenGuard = RedisGuard.over((script, keys, arguments) -> reply);
      assertThatThrownBy(() -> brokenGuard.set("k", 1, "x"))
          .isInstanceOf(IllegalStateException.class);
      assertThatThrownBy(() -> brokenGuard.get("k", 1)).isInstanceOf(IllegalStateException.class);
    }
  }
}
