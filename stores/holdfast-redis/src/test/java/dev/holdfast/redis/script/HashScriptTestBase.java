package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.Supplier;

/**
 * Base class for tests of the scripts that use the key {@code n} as the hash of a Redisson lock.
 */
abstract class HashScriptTestBase extends ScriptTestBase {

  static final String REDISSON_CLIENT_ID = "0f8fad5b-d9cb-469f-a165-70867728950e";
  static final String HOLDFAST_OWNER_FIELD = "holdfast hf r1";
  static final String[] KEY = {"n"};

  void writeHash(String field, String value) {
    writeWithTtl("HSET", "n", field, value);
  }

  private void writeWithTtl(String... write) {
    fixture.redis().command("DEL", "n");
    fixture.redis().command(write);
    fixture.redis().command("PEXPIRE", "n", "900000");
  }

  /**
   * Asserts a script's reply for each kind of application data that is not a Redisson lock, and
   * that the data stays intact.
   */
  void assertLeavesNonLockDataIntact(Supplier<Object> script, String reply) {
    for (String write :
        List.of(
            "SET n 1",
            "RPUSH n 1",
            "HSET n user:7 1",
            "HSET n C:7 1st",
            "HSET n C:7 1 C:8 1",
            "HSET n mode read C:7 1")) {
      writeWithTtl(write.replace("C", REDISSON_CLIENT_ID).split(" "));
      Object before = fixture.redis().command("DUMP", "n");
      assertThat(script.get()).as(write).isEqualTo(reply);
      assertThat(fixture.redis().command("DUMP", "n")).isEqualTo(before);
      assertThat(fixture.millisLeft("n")).isGreaterThan(600_000);
    }
    writeHash(REDISSON_CLIENT_ID + ":7", "1");
    fixture.redis().command("PERSIST", "n");
    assertThat(script.get()).isEqualTo(reply);
    assertThat(fixture.millisLeft("n")).isEqualTo(-1);
  }
}
