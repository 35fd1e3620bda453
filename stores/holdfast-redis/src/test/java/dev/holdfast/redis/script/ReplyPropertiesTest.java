package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.holdfast.spi.Grant;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.Token;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;

/** Property-based tests for parsing the script replies that can grant a lock. */
class ReplyPropertiesTest {

  @Property(seed = "1")
  void grant_keepsItsSequenceAndUnits(
      @ForAll @LongRange(min = 1, max = Token.SEQUENCE_MAX) long sequence,
      @ForAll @IntRange(min = 1) int units) {
    String digits = "%016d".formatted(sequence);

    assertThat(parseValue(Script.REQUEST_LOCK, "granted " + digits + " others"))
        .isEqualTo(new RequestAnswer.Granted(new Grant(sequence, true)));
    assertThat(parseValue(Script.REQUEST_LOCK, "shared " + digits + " alone " + units))
        .isEqualTo(new RequestAnswer.Granted(new Grant(sequence, false), units));
    assertThat(parseValue(Script.REQUEST_LOCKS, "all 1," + digits))
        .isEqualTo(new LockScripts.MultiGrant(List.of(1L, sequence), -1, false));
    assertThat(StubbedCalls.parse(Script.ACQUIRE_PLAIN, "granted " + sequence))
        .isEqualTo(new PlainLockScripts.Granted(sequence));
  }

  @Property(seed = "2")
  void malformedSequence_isAnError(@ForAll("malformedSequences") String word) {
    assertRejected(Script.REQUEST_LOCK, "granted " + word + " alone");
    assertRejected(Script.REQUEST_LOCK, "shared " + word + " alone 1");
    assertRejected(Script.REQUEST_LOCKS, "all 1," + word);
    assertRejected(Script.REQUEST_LOCKS, "held 3 1," + word);
    assertRejected(Script.ACQUIRE_PLAIN, "granted " + word);
  }

  @Property(seed = "3")
  void unknownReply_isAnError(@ForAll String text) {
    assertRejected(Script.REQUEST_LOCK, "?" + text);
    assertRejected(Script.REQUEST_LOCK, "granted 1 alone?" + text);
    assertRejected(Script.REQUEST_LOCKS, "?" + text);
    assertRejected(Script.ACQUIRE_PLAIN, "?" + text);
  }

  @Provide
  Arbitrary<String> malformedSequences() {
    return Arbitraries.oneOf(
        Arbitraries.longs().lessOrEqual(0).map(String::valueOf),
        Arbitraries.longs().greaterOrEqual(Token.SEQUENCE_MAX + 1).map(String::valueOf),
        Arbitraries.strings().withChars("019-.e ").filter(word -> !word.matches("\\d+")));
  }

  private static Object parseValue(Script script, String reply) {
    return ((ScriptResult<?>) StubbedCalls.parse(script, reply)).get();
  }

  private static void assertRejected(Script script, String reply) {
    assertThatIllegalStateException()
        .isThrownBy(() -> StubbedCalls.parse(script, reply))
        .withMessageContaining("unexpected reply");
  }
}
