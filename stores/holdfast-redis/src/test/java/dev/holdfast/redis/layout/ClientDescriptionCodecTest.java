package dev.holdfast.redis.layout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockView.Party;
import org.junit.jupiter.api.Test;

class ClientDescriptionCodecTest {

  @Test
  void bracketsInStoredNames_areReplacedSoTheyCannotForgeAStatusLabel() {
    String forged = "a [holder gone, minimum hold until 2030-01-01T00:00:00Z]";
    String sanitized = "a (holder gone, minimum hold until 2030-01-01T00:00:00Z)";

    Party party =
        ClientDescriptionCodec.parse(
            ClientDescriptionCodec.ofClient(1, "host", forged),
            ClientDescriptionCodec.ofRequest(forged, forged));

    assertThat(party).isEqualTo(new Party(sanitized, "host", 1, sanitized, sanitized));
  }
}
