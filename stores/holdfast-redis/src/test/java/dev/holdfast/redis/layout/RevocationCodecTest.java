package dev.holdfast.redis.layout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockView.Party;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Revocation;
import java.util.OptionalLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RevocationCodecTest {

  private static final ShardKeys KEYS = new ShardKeys("hf", 0);

  @ParameterizedTest
  @ValueSource(
      strings = {"plain", "two words", "line\nbreak", "100%0020", "größe", "\uD83D\uDD12", "{x}:y"})
  void anyName_roundTripsAsOneFieldOnOneLine(String name) {
    ResourceId resource = new ResourceId(ResourceKind.LOCK, name);
    String recordKey = KEYS.lock(resource).record();
    String revoker = ClientDescriptionCodec.ofClient(42, "host 1", name);
    String stored =
        RevocationCodec.of("r.1", OptionalLong.of(Long.MAX_VALUE), false, recordKey, revoker);
    assertThat(stored).doesNotContain("\n");
    assertThat(stored.split(" ", -1)).hasSize(4);
    Party parsedRevoker = ClientDescriptionCodec.parse(revoker, "");
    assertThat(RevocationCodec.parse(KEYS, stored))
        .contains(
            new Revocation(
                new RequestId("r.1"),
                resource,
                OptionalLong.of(Long.MAX_VALUE),
                false,
                parsedRevoker));
    String storedWithoutToken =
        RevocationCodec.of("r.1", OptionalLong.empty(), false, recordKey, revoker);
    assertThat(RevocationCodec.parse(KEYS, storedWithoutToken).orElseThrow().token()).isEmpty();
    assertThat(RevocationCodec.parse(KEYS, storedWithoutToken).orElseThrow().force()).isFalse();
    String storedForced = RevocationCodec.of("r.1", OptionalLong.of(1), true, recordKey, revoker);
    assertThat(RevocationCodec.parse(KEYS, storedForced))
        .contains(
            new Revocation(
                new RequestId("r.1"), resource, OptionalLong.empty(), true, parsedRevoker));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "r",
        "r 1 {hf:0}:l:n",
        "r x {hf:0}:l:n by",
        "r 99999999999999999999 {hf:0}:l:n by",
        "r 1 {hf:0}:x:n by",
        "r 1 {hf:0}:l:n by more"
      })
  void malformedText_isNotParsed(String stored) {
    assertThat(RevocationCodec.parse(KEYS, stored)).isEmpty();
  }
}
