package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class AcquireHashScriptTest extends HashScriptTestBase {

  private String acquire() {
    return run(Script.ACQUIRE_HASH, KEY, HOLDFAST_OWNER_FIELD, "5", "60000");
  }

  @Test
  void earlierGrant_isReplaced() {
    writeHash("holdfast hf r0", "4");
    assertThat(acquire()).isEqualTo("acquired");
    assertThat(fixture.redis().command("HGETALL", "n"))
        .isEqualTo(List.of(HOLDFAST_OWNER_FIELD, "5"));
    assertThat(fixture.millisLeft("n")).isBetween(1L, 60_000L);
  }

  @Test
  void lockHeldByRedisson_byALaterGrant_orUnderAnotherKeyPrefix_isBusy() {
    Map.of(
            REDISSON_CLIENT_ID + ":-1",
            "1",
            "holdfast hf r2",
            "6",
            HOLDFAST_OWNER_FIELD,
            "6",
            "holdfast other r0",
            "4")
        .forEach((field, value) -> {
          writeHash(field, value);
          assertThat(acquire()).startsWith("busy ");
          assertThat(fixture.hashField("n", field)).isEqualTo(value);
        });
  }

  @Test
  void repeatedCall_neverShortensTheExpiry() {
    writeHash(HOLDFAST_OWNER_FIELD, "5");
    assertThat(acquire()).isEqualTo("acquired");
    assertThat(fixture.millisLeft("n")).isGreaterThan(60_000);
  }

  @Test
  void applicationData_isRefused() {
    assertLeavesNonLockDataIntact(this::acquire, "no-lock");
  }
}
