package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class AcquireHashScriptTest extends HashScriptTestBase {

  private String acquire() {
    return run(Script.ACQUIRE_HASH, KEY, OWN_FIELD, "5", "60000");
  }

  @Test
  void earlierGrant_isReplaced() {
    writeHash("holdfast hf r0", "4");
    assertThat(acquire()).isEqualTo("acquired");
    assertThat(fixture.redis().command("HGETALL", "n")).isEqualTo(List.of(OWN_FIELD, "5"));
    assertThat(fixture.millisLeft("n")).isBetween(1L, 60_000L);
  }

  @Test
  void hashHeldByRedissonOrLaterGrantOrOtherPrefix_isBusy() {
    Map.of(CLIENT + ":-1", "1", "holdfast hf r2", "6", OWN_FIELD, "6", "holdfast other r0", "4")
        .forEach(
            (field, value) -> {
              writeHash(field, value);
              assertThat(acquire()).startsWith("busy ");
              assertThat(fixture.field("n", field)).isEqualTo(value);
            });
  }

  @Test
  void repeatedCall_neverShortensTheExpiry() {
    writeHash(OWN_FIELD, "5");
    assertThat(acquire()).isEqualTo("acquired");
    assertThat(fixture.millisLeft("n")).isGreaterThan(60_000);
  }

  @Test
  void applicationData_isRefused() {
    assertOnApplicationData(this::acquire, "no-lock");
  }
}
