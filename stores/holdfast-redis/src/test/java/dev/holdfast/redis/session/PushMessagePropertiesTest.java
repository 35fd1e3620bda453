package dev.holdfast.redis.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.redis.layout.ClientDescriptionCodec;
import dev.holdfast.redis.layout.RevocationCodec;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.Token;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.testing.LogCapture;
import java.util.OptionalLong;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.LongRange;
import net.jqwik.api.constraints.NotEmpty;

/** Property-based tests for parsing the messages that scripts publish to a session. */
class PushMessagePropertiesTest {

  private static final ShardKeys KEYS = new ShardKeys("hf", 0);
  private static final RequestId ID = new RequestId("r1");

  @Property(seed = "1")
  void grant_isDeliveredForAnyName(
      @ForAll @NotEmpty String name,
      @ForAll @LongRange(min = 1, max = Token.SEQUENCE_MAX) long sequence) {
    assertThat(deliver("grant r1 %016d alone %s".formatted(sequence, recordKey(name))).events())
        .containsExactly(new Event.Granted(ID, lock(name), new Grant(sequence, false)));
  }

  @Property(seed = "2")
  void revocation_isDeliveredForAnyName(@ForAll @NotEmpty String name, @ForAll String client) {
    String revokedBy = ClientDescriptionCodec.ofClient(42, "host", client);
    String storedRevocation =
        RevocationCodec.of("r1", OptionalLong.of(7), false, recordKey(name), revokedBy);

    assertThat(deliver("revoke " + storedRevocation).revocations())
        .containsExactly(
            new Revocation(
                ID,
                lock(name),
                OptionalLong.of(7),
                false,
                ClientDescriptionCodec.parse(revokedBy, "")));
  }

  @Property(seed = "3", tries = 50)
  void malformedSequence_isLogged_andGrantsNothing(@ForAll("malformedSequences") String sequence) {
    try (LogCapture log = LogCapture.warningsOf(PushMessages.class.getName())) {
      assertThat(deliver("grant r1 %s alone %s".formatted(sequence, recordKey("a"))).events())
          .isEmpty();
      assertThat(
              deliver("grants 2 alone r1 %016d r2 %s %s".formatted(1, sequence, recordKey("a")))
                  .events())
          .isEmpty();
      assertThat(log.messages()).hasSize(2);
    }
  }

  @Provide
  Arbitrary<String> malformedSequences() {
    return Arbitraries.oneOf(
        Arbitraries.just("0".repeat(16)),
        Arbitraries.longs()
            .between(Token.SEQUENCE_MAX + 1, 9_999_999_999_999_999L)
            .map(String::valueOf),
        Arbitraries.strings().withChars("019-.e ").ofMaxLength(15));
  }

  private static SessionLog deliver(String message) {
    SessionLog log = new SessionLog();
    var _ = new PushMessages(log, KEYS).dispatch(message);
    return log;
  }

  private static ResourceId lock(String name) {
    return new ResourceId(ResourceKind.LOCK, name);
  }

  private static String recordKey(String name) {
    return KEYS.lock(lock(name)).record();
  }
}
