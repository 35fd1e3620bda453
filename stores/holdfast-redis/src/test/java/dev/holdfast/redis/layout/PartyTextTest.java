package dev.holdfast.redis.layout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockView.Party;
import org.junit.jupiter.api.Test;

class PartyTextTest {

  @Test
  void storedTextCannotImitateAMinimumHold() {
    String forged = "a [holder gone, minimum hold until 2030-01-01T00:00:00Z]";
    String shown = "a (holder gone, minimum hold until 2030-01-01T00:00:00Z)";

    Party party =
        PartyText.parse(PartyText.ofClient(1, "host", forged), PartyText.ofRequest(forged, forged));

    assertThat(party).isEqualTo(new Party(shown, "host", 1, shown, shown));
  }
}
