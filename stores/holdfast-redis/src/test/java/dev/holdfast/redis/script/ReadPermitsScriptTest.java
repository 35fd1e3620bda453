package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReadPermitsScriptTest extends ScriptTestBase {

  @BeforeEach
  void setUp() {
    fixture.semaphore();
  }

  private String read() {
    return callExpectingNoChange(() -> run(Script.READ_PERMITS, fixture.lockKeys().forHolders()));
  }

  @Test
  void notSet_isReported_evenWithHolders() {
    assertThat(read()).isEqualTo("not-set");
    fixture.session("s").sharedHolder("r", "s", 1);
    assertThat(read()).isEqualTo("not-set");
  }

  @Test
  void permitsOfDeadHolders_countAsAvailable() {
    fixture.permits(9).session("s").expiredSession("expired");
    assertThat(read()).isEqualTo("permits 9 9");
    fixture
        .sharedHolder("r1", "s", 3)
        .sharedHolder("r2", "expired", 2)
        .sharedHolder("r3", "gone", 1);
    fixture.sharedHolder("r4", "s", 1, fixture.nowMillis() - 1, fixture.nowMillis() - 1);
    assertThat(read()).isEqualTo("permits 9 6");
  }

  @Test
  void moreHeldThanTheTotal_availableIsNegative() {
    fixture.permits(2).session("s").sharedHolder("r1", "s", 5);
    assertThat(read()).isEqualTo("permits 2 -3");
  }

  @Test
  void manyHolders_areAllCounted() {
    fixture.permits(5_000).session("s");
    for (int i = 0; i < 600; i++) {
      fixture.sharedHolder("r" + i, "s", 1);
    }
    assertThat(read()).isEqualTo("permits 5000 4400");
  }
}
