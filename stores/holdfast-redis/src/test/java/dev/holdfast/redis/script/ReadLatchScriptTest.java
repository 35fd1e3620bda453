package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ReadLatchScriptTest extends LatchScriptTestBase {

  private String read() {
    return callExpectingNoChange(() -> latch.read());
  }

  @Test
  void neverSet_returnsZeros() {
    assertThat(read()).isEqualTo("applied 0 0 0");
  }

  @Test
  void openRound_returnsTheRemainingCount() {
    latch.openRound(3, "c1");
    assertThat(read()).isEqualTo("applied 7 5 2");
  }

  @Test
  void endedRound_returnsCountZero() {
    latch.endedRound();
    assertThat(read()).isEqualTo("applied 7 5 0");
  }
}
