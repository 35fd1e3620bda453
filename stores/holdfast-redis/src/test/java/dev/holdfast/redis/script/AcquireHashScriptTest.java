package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class AcquireHashScriptTest extends HashScriptStage {

  private String acquire() {
    return (String) stage.run(Script.ACQUIRE_HASH, KEY, OURS, "5", "60000");
  }

  @Test
  void earlierGrant_isReplaced() {
    hash("holdfast hf r0", "4");
    assertThat(acquire()).isEqualTo("acquired");
    assertThat(stage.redis().command("HGETALL", "n")).isEqualTo(List.of(OURS, "5"));
    assertThat(stage.millisLeft("n")).isBetween(1L, 60_000L);
  }

  @Test
  void redisson_laterGrant_andOtherPrefix_keepTheHash() {
    Map.of(CLIENT + ":-1", "1", "holdfast hf r2", "6", OURS, "6", "holdfast other r0", "4")
        .forEach(
            (field, value) -> {
              hash(field, value);
              assertThat(acquire()).startsWith("busy ");
              assertThat(stage.field("n", field)).isEqualTo(value);
            });
  }

  @Test
  void repeatedCall_neverShortensTheExpiry() {
    hash(OURS, "5");
    assertThat(acquire()).isEqualTo("acquired");
    assertThat(stage.millisLeft("n")).isGreaterThan(60_000);
  }

  @Test
  void applicationData_isRefused() {
    assertOnApplicationData(this::acquire, "no-lock");
  }
}
