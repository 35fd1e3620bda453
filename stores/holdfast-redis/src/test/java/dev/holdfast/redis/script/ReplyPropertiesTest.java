package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.holdfast.spi.Token;
import java.util.List;
import java.util.function.Function;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;

/** The script replies that can grant a lock, with generated input. */
class ReplyPropertiesTest {

  @Property(seed = "1")
  void grant_keepsItsSequenceAndUnits(
      @ForAll @LongRange(min = 1, max = Token.SEQUENCE_MAX) long sequence,
      @ForAll @IntRange(min = 1) int units) {
    String digits = "%016d".formatted(sequence);

    assertThat(RequestLock.parse("granted " + digits + " others"))
        .isEqualTo(new RequestLock.Answer.Granted(sequence, true));
    assertThat(RequestLock.parse("shared " + digits + " alone " + units))
        .isEqualTo(new RequestLock.Answer.Shared(sequence, false, units));
    assertThat(RequestLocks.parse("all 1," + digits))
        .isEqualTo(new RequestLocks.Answer.All(List.of(1L, sequence)));
    assertThat(TakePlain.parse("granted " + sequence))
        .isEqualTo(new TakePlain.Answer.Granted(sequence));
  }

  @Property(seed = "2")
  void malformedSequence_isAnError(@ForAll("malformedSequences") String word) {
    assertRejected(RequestLock::parse, "granted " + word + " alone");
    assertRejected(RequestLock::parse, "shared " + word + " alone 1");
    assertRejected(RequestLocks::parse, "all 1," + word);
    assertRejected(RequestLocks::parse, "held 3 1," + word);
    assertRejected(TakePlain::parse, "granted " + word);
  }

  @Property(seed = "3")
  void unknownReply_isAnError(@ForAll String text) {
    assertRejected(RequestLock::parse, "?" + text);
    assertRejected(RequestLock::parse, "granted 1 alone?" + text);
    assertRejected(RequestLocks::parse, "?" + text);
    assertRejected(TakePlain::parse, "?" + text);
  }

  @Provide
  Arbitrary<String> malformedSequences() {
    return Arbitraries.oneOf(
        Arbitraries.longs().lessOrEqual(0).map(String::valueOf),
        Arbitraries.longs().greaterOrEqual(Token.SEQUENCE_MAX + 1).map(String::valueOf),
        Arbitraries.strings().withChars("019-.e ").filter(word -> !word.matches("\\d+")));
  }

  private static void assertRejected(Function<String, ?> parser, String reply) {
    assertThatIllegalStateException()
        .isThrownBy(
            () -> {
              var unused = parser.apply(reply);
            })
        .withMessageContaining("unexpected reply");
  }
}
