package dev.holdfast.store.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.RequestId;
import org.junit.jupiter.api.Test;

class LatchTextTest {

  @Test
  void formatAndParse_roundTrip() {
    LatchText open = new LatchText(0, 0, 5, new RequestId("a.1"));
    assertThat(open.format()).isEqualTo("v=1 from=0 count=5 setter=a.1");
    assertThat(LatchText.parse(open.format())).isEqualTo(open);
    LatchText ended = new LatchText(17, 12, 5, new RequestId("a.1"));
    assertThat(LatchText.parse(ended.format())).isEqualTo(ended);
  }

  @Test
  void foreignValue_parsesAsAnEmptyRound() {
    assertThat(LatchText.parse("hello")).isEqualTo(new LatchText(0, 0, 0, new RequestId("")));
  }
}
