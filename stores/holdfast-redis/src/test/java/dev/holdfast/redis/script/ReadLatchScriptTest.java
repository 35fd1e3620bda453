package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RedisVersion;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

@ParameterizedClass
@EnumSource(RedisVersion.class)
class ReadLatchScriptTest {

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

  private String read() {
    Map<String, String> before = fixture.snapshot();
    String reply = fixture.read();
    assertThat(fixture.snapshot()).isEqualTo(before);
    return reply;
  }

  @Test
  void neverSet_returnsZeros() {
    assertThat(read()).isEqualTo("applied 0 0 0");
  }

  @Test
  void openRound_returnsTheRemainingCount() {
    fixture.openRound(3, "c1");
    assertThat(read()).isEqualTo("applied 7 5 2");
  }

  @Test
  void endedRound_returnsCountZero() {
    fixture.endedRound();
    assertThat(read()).isEqualTo("applied 7 5 0");
  }
}
