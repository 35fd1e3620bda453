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
class ReadPermitsScriptTest {

  @Parameter RedisVersion version;

  private ScriptFixture fixture;

  @BeforeEach
  void open() {
    fixture = ScriptFixture.on(version.assumeAvailable()).semaphore();
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private String read() {
    Map<String, String> before = fixture.snapshot();
    String reply = (String) fixture.run(Script.READ_PERMITS, fixture.lock().forHolders());
    assertThat(fixture.snapshot()).isEqualTo(before);
    return reply;
  }

  @Test
  void notSet_isReported_evenWithHolders() {
    assertThat(read()).isEqualTo("not-set");
    fixture.session("s").sharer("r", "s", 1);
    assertThat(read()).isEqualTo("not-set");
  }

  @Test
  void permitsOfDeadHolders_countAsAvailable() {
    fixture.permits(9).session("s").expiredSession("over");
    assertThat(read()).isEqualTo("permits 9 9");
    fixture.sharer("r1", "s", 3).sharer("r2", "over", 2).sharer("r3", "gone", 1);
    fixture.sharer("r4", "s", 1, fixture.nowMillis() - 1, fixture.nowMillis() - 1);
    assertThat(read()).isEqualTo("permits 9 6");
  }

  @Test
  void moreHeldThanTheTotal_availableIsNegative() {
    fixture.permits(2).session("s").sharer("r1", "s", 5);
    assertThat(read()).isEqualTo("permits 2 -3");
  }

  @Test
  void manyHolders_areAllCounted() {
    fixture.permits(5_000).session("s");
    for (int i = 0; i < 600; i++) {
      fixture.sharer("r" + i, "s", 1);
    }
    assertThat(read()).isEqualTo("permits 5000 4400");
  }
}
