package dev.holdfast.store.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.RequestId;
import java.util.List;
import org.junit.jupiter.api.Test;

class PermitsValueTest {

  @Test
  void formatAndParse_roundTrip() {
    PermitsValue first = new PermitsValue(0, 0, List.of());
    assertThat(PermitsValue.parse(first.format())).isEqualTo(first);
    PermitsValue second =
        first.withChange(4, 17, new RequestId("a.1")).withChange(3, 5, new RequestId("b.2"));
    assertThat(second)
        .isEqualTo(new PermitsValue(3, 17, List.of(new RequestId("b.2"), new RequestId("a.1"))));
    assertThat(PermitsValue.parse(second.format())).isEqualTo(second);
  }

  @Test
  void changeHistory_keepsOnlyTheNewestEntries() {
    PermitsValue text = new PermitsValue(0, 0, List.of());
    for (int i = 0; i < 2 * PermitsChange.REMEMBERED; i++) {
      text = text.withChange(i, 0, new RequestId("c" + i));
    }
    assertThat(text.recentChanges())
        .hasSize(PermitsChange.REMEMBERED)
        .startsWith(new RequestId("c" + (2 * PermitsChange.REMEMBERED - 1)));
  }
}
