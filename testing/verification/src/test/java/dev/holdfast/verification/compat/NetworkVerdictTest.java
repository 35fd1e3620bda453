package dev.holdfast.verification.compat;

import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.verification.compat.NetworkComparison.Measure;
import dev.holdfast.verification.compat.ProxiedClient.Outcome;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The rules by which {@link NetworkComparisonTest} fails a row. */
class NetworkVerdictTest {

  private static final Outcome GOOD = connections(0, 0);
  private static final Outcome BAD = new Outcome(List.of("release"), true, 1, 0, 0);

  @Test
  void mostClientsGetWorse_isARegression() {
    assertThat(regressions(GOOD, List.of(BAD, BAD, BAD, GOOD)))
        .containsExactly(Measure.FAILED, Measure.LOST, Measure.TIMEOUTS);
    assertThat(regressions(GOOD, List.of(BAD, BAD, GOOD, GOOD))).isEmpty();
  }

  @Test
  void oneSpareConnection_isAllowed_unlessTheOldOneIsAbandoned() {
    assertThat(regressions(GOOD, nCopies(4, connections(0, 1)))).isEmpty();
    assertThat(regressions(GOOD, nCopies(4, connections(0, 2)))).containsExactly(Measure.OPENED);
    assertThat(regressions(GOOD, nCopies(4, connections(1, 1)))).containsExactly(Measure.ABANDONED);
  }

  @Test
  void connectionsThatPreventFailures_areAllowed() {
    assertThat(regressions(BAD, nCopies(4, connections(0, 2)))).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void failureOfEveryClient_isNeverExpected(NetworkProgram program) {
    Outcome failedCall = new Outcome(List.of("release"), false, 0, 0, 0);
    Outcome lostLease = new Outcome(List.of(), true, 0, 0, 0);
    Outcome lateRefusal = new Outcome(List.of(), false, 1, 0, 0);

    assertThat(List.of(failedCall, lostLease, lateRefusal))
        .noneMatch(outcome -> program.isExpected(nCopies(4, outcome)));
    assertThat(program.isExpected(List.of(BAD, BAD, GOOD, GOOD))).isTrue();
  }

  @Test
  void failureOfMostClients_isUnexpected_ifTheProgramHasTimeToSpare() {
    assertThat(NetworkProgram.SLOW_LINK.isExpected(List.of(BAD, BAD, BAD, GOOD))).isFalse();
  }

  private static Outcome connections(int abandoned, int opened) {
    return new Outcome(List.of(), false, 0, abandoned, opened);
  }

  private static List<Measure> regressions(Outcome baseline, List<Outcome> candidate) {
    return new NetworkComparison(nCopies(candidate.size(), baseline), candidate, 1).regressions();
  }
}
