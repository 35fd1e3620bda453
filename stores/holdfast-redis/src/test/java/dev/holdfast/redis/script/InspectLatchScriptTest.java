package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RedisVersion;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

@ParameterizedClass
@EnumSource(RedisVersion.class)
class InspectLatchScriptTest {

  @Parameter RedisVersion version;

  private LatchFixture fixture;

  @BeforeEach
  void open() {
    fixture = new LatchFixture(version);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private String inspect(String session, String epoch) {
    return fixture.run(Script.INSPECT_LATCH, session, epoch);
  }

  @Test
  void neverSet_returnsZeros() {
    assertThat(inspect("s", "3")).isEqualTo("applied 0 0 0");
  }

  @Test
  void openRound_returnsTheRemainingCount_andChangesNothing() {
    fixture.openRound(3, "c1").waiter("w", "other");
    Map<String, String> before = fixture.snapshot();
    assertThat(inspect("s", "3")).isEqualTo("applied 7 5 2");
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void endedRound_returnsCountZero() {
    fixture.endedRound();
    assertThat(inspect("s", "4")).isEqualTo("applied 7 5 0");
  }

  @ParameterizedTest
  @CsvSource({"absent, 3, gone", "over, 3, gone", "s, 2, stale"})
  void expiredOrStaleCaller_isRejected(String session, String epoch, String reply) {
    fixture.openRound(3);
    assertThat(inspect(session, epoch)).isEqualTo(reply);
  }
}
