package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RedisVersion;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** The key {@code n} as the hash of a Redisson lock, on each server version. */
@ParameterizedClass
@EnumSource(RedisVersion.class)
abstract class HashScriptStage {

  static final String CLIENT = "0f8fad5b-d9cb-469f-a165-70867728950e";
  static final String OURS = "holdfast hf r1";
  static final String[] KEY = {"n"};

  @Parameter RedisVersion version;
  @AutoClose ScriptStage stage;

  @BeforeEach
  void open() {
    stage = ScriptStage.on(version.assumeAvailable());
  }

  void hash(String field, String value) {
    expiring("HSET", "n", field, value);
  }

  private void expiring(String... write) {
    stage.redis().command("DEL", "n");
    stage.redis().command(write);
    stage.redis().command("PEXPIRE", "n", "900000");
  }

  /** Asserts a script's answer for each kind of application data, and that the data is intact. */
  void assertOnApplicationData(Supplier<Object> script, String answer) {
    for (String write :
        List.of(
            "SET n 1",
            "RPUSH n 1",
            "HSET n user:7 1",
            "HSET n C:7 1st",
            "HSET n C:7 1 C:8 1",
            "HSET n mode read C:7 1")) {
      expiring(write.replace("C", CLIENT).split(" "));
      Object before = stage.redis().command("DUMP", "n");
      assertThat(script.get()).as(write).isEqualTo(answer);
      assertThat(stage.redis().command("DUMP", "n")).isEqualTo(before);
      assertThat(stage.millisLeft("n")).isGreaterThan(600_000);
    }
    hash(CLIENT + ":7", "1");
    stage.redis().command("PERSIST", "n");
    assertThat(script.get()).isEqualTo(answer);
    assertThat(stage.millisLeft("n")).isEqualTo(-1);
  }
}
