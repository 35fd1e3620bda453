package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RedisVersion;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

@ParameterizedClass
@EnumSource(RedisVersion.class)
class InspectHeadScriptTest {

  @Parameter RedisVersion version;

  private ScriptStage stage;

  @BeforeEach
  void open() {
    stage = ScriptStage.on(version.assumeAvailable());
  }

  @AfterEach
  void close() {
    stage.close();
  }

  private InspectHead.Reply inspectTwo() {
    Map<String, String> before = stage.everything();
    Object reply = stage.run(Script.INSPECT_HEAD, stage.lock().forInspection(), "2");
    assertThat(stage.everything()).isEqualTo(before);
    return InspectHead.parse(((List<?>) reply).stream().map(String::valueOf).toList());
  }

  @Test
  void aFreeLockHasNoRows() {
    assertThat(inspectTwo())
        .isEqualTo(new InspectHead.Reply(0, 0, 0, Integer.MAX_VALUE, List.of()));
  }

  @Test
  void waitersBeyondTheLimitAreCounted_andDeadOnesAreNotListed() {
    stage.session("s").held("r0", "s").waits("r1", "gone").waits("r2", "s");
    assertThat(inspectTwo().omittedWaiters()).isZero();

    stage.waits("r3", "s");

    InspectHead.Reply reply = inspectTwo();
    assertThat(reply.omittedWaiters()).isEqualTo(1);
    assertThat(reply.rows()).extracting(InspectLock.Row::request).containsExactly("", "r2");
  }

  @Test
  void sharersBeyondTheLimitAreCountedWithTheirUnits() {
    stage.semaphore();
    stage.permits(20).session("s");
    for (int i = 0; i < 5; i++) {
      stage.shares("r" + i, "s", 3);
    }

    InspectHead.Reply reply = inspectTwo();

    assertThat(reply).isEqualTo(new InspectHead.Reply(3, 9, 0, 20, reply.rows()));
    assertThat(reply.rows()).hasSize(2);
  }
}
