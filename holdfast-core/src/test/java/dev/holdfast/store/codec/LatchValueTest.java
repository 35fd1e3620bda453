package dev.holdfast.store.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.RequestId;
import org.junit.jupiter.api.Test;

class LatchValueTest {

  @Test
  void formatAndParse_roundTrip() {
    LatchValue open = new LatchValue(0, 0, 5, new RequestId("a.1"));
    assertThat(open.format()).isEqualTo("v=1 from=0 count=5 setter=a.1");
    assertThat(LatchValue.parse(open.format())).isEqualTo(open);
    LatchValue ended = new LatchValue(17, 12, 5, new RequestId("a.1"));
    assertThat(LatchValue.parse(ended.format())).isEqualTo(ended);
  }

  @Test
  void valueInUnknownFormat_parsesAsZeros() {
    assertThat(LatchValue.parse("hello")).isEqualTo(new LatchValue(0, 0, 0, new RequestId("")));
  }
}
