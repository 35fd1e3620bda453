package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Base class of the Lua script tests. Each test runs on an empty server of every Redis version. */
@ParameterizedClass
@EnumSource(RedisVersion.class)
abstract class ScriptTestBase {

  static final Duration TIMEOUT = Duration.ofSeconds(10);

  @Parameter RedisVersion version;
  @AutoClose ScriptFixture fixture;

  @BeforeEach
  final void openFixture() {
    fixture = ScriptFixture.on(version.assumeAvailable());
  }

  /** Runs a script whose reply is a string. */
  final String run(Script script, String[] keys, String... arguments) {
    return (String) fixture.run(script, keys, arguments);
  }

  /** Returns the result of a call, and asserts that the call changed no stored data. */
  final <T> T callExpectingNoChange(Supplier<T> call) {
    Map<String, String> before = fixture.snapshot();
    T result = call.get();
    assertThat(fixture.snapshot()).isEqualTo(before);
    return result;
  }

  static String nextMessage(RawRedis subscriber) {
    return String.valueOf(subscriber.awaitPush(TIMEOUT).orElseThrow().get(2));
  }

  static void assertNoMessage(RawRedis subscriber) {
    assertThat(subscriber.awaitPush(Duration.ofMillis(100))).isEmpty();
  }
}
