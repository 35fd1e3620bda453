package dev.holdfast.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spi.LatchState.Standing;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the status of a previously observed latch round (one countdown to zero), and the validation
 * of latch requests.
 */
class LatchStateTest {

  @ParameterizedTest
  @CsvSource({
    "9, 5, 2, 9, OPEN",
    "9, 5, 0, 9, ENDED",
    "9, 5, 2, 8, ENDED",
    "9, 5, 2, 5, ENDED",
    "9, 5, 2, 4, LOST",
    "9, 5, 2, 10, LOST",
    "9, 9, 2, 8, LOST",
    "9, 9, 0, 10, LOST",
    "0, 0, 0, 9, LOST"
  })
  void previouslySeenRound_isClassifiedAsOpenEndedOrLost(
      long latestRound,
      long earliestKnownRound,
      long count,
      long observedRound,
      Standing expected) {
    assertThat(new LatchState(latestRound, earliestKnownRound, count).standingOf(observedRound))
        .isEqualTo(expected);
  }

  @Test
  void requestWithWrongKindOrInvalidNumbers_throwsIllegalArgumentException() {
    RequestId id = new RequestId("r");
    ResourceId lock = new ResourceId(ResourceKind.LOCK, "k");
    ResourceId latch = new ResourceId(ResourceKind.LATCH, "k");
    List<ThrowingCallable> invalidRequests =
        List.of(
            () -> new LatchRequest.Look(id, lock),
            () -> new LatchRequest.Await(id, lock),
            () -> new LatchRequest.SetCount(id, lock, 0, 1),
            () -> new LatchRequest.SetCount(id, latch, -1, 1),
            () -> new LatchRequest.SetCount(id, latch, 0, -1),
            () -> new LatchRequest.SetCount(id, latch, 0, 1L << 53),
            () -> new LatchRequest.CountDown(id, lock, 1),
            () -> new LatchRequest.CountDown(id, latch, 0),
            () -> new LatchRequest.Delete(id, lock, 1),
            () -> new LatchRequest.Delete(id, latch, 0));
    for (ThrowingCallable request : invalidRequests) {
      assertThatThrownBy(request).isInstanceOf(IllegalArgumentException.class);
    }
  }
}
