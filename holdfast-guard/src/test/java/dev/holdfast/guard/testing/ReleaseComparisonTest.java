package dev.holdfast.guard.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.guard.jdbc.PlainBanks;
import dev.holdfast.guard.testing.Examiner.Result;
import dev.holdfast.guard.testing.Limits.Limit;
import dev.holdfast.guard.testing.Oracle.Verdict;
import dev.holdfast.testing.Release;
import dev.holdfast.testing.server.DatabaseProgram;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Shows that the comparison of generated programs with a release can fail. */
class ReleaseComparisonTest {

  private static final Result CONTROL = result("MYSQL/SQL/0/0", Verdict.EQUAL, null);
  private static final Result CORRECT = result("MYSQL/SQL/1/0", Verdict.EQUAL, null);
  private static final Result REFUSED = result("MYSQL/SQL/1/1", Verdict.REFUSED, null);
  private static final Result LATE_COMMIT =
      result("MYSQL/SQL/16/12", Verdict.LIMITED, Limit.COMMIT_HELD_BACK);

  /** The fixture cannot reset the rows of its second case. */
  public static final class BrokenFixture extends PlainBanks {
    private int starts;

    @Override
    public AbstractBank start(Site site, Wrapper wrapper) {
      AbstractBank bank = super.start(site, wrapper);
      if (++starts == 2) {
        bank.externalJdbc.execute("ALTER TABLE account DROP COLUMN balance");
      }
      return bank;
    }
  }

  private static Result result(String path, Verdict verdict, Limit limit) {
    return new Result(0, path + " steps", verdict, limit, false, false);
  }

  private static List<String> programs(Result... results) {
    return Stream.of(results).map(Result::program).toList();
  }

  @Test
  void refusal_failsIfTheProgramWasCorrect() {
    var comparison = new ReleaseComparison(Release.V0_5, List.of(CORRECT, REFUSED));

    comparison.assertOnlyKnownBreaks(programs(CORRECT));
    assertThatThrownBy(() -> comparison.assertOnlyKnownBreaks(programs(CORRECT, REFUSED)))
        .hasMessageContaining(REFUSED.path());
  }

  @Test
  void knownBreak_excusesNoLaterRelease() {
    new ReleaseComparison(Release.V0_5, List.of(LATE_COMMIT))
        .assertOnlyKnownBreaks(programs(LATE_COMMIT));

    var later = new ReleaseComparison(Release.V0_6, List.of(LATE_COMMIT));
    assertThatThrownBy(() -> later.assertOnlyKnownBreaks(programs(LATE_COMMIT)))
        .hasMessageContaining("correct on V0_6, and failing now");
  }

  @Test
  void exampleOfAKnownBreak_mustShowIt() {
    assumeTrue(Case.SEED == KnownBreak.SEED_OF_EXAMPLES, "Another seed draws other programs");
    var comparison = new ReleaseComparison(Release.V0_5, List.of(LATE_COMMIT));

    assertThatThrownBy(() -> comparison.assertOnlyKnownBreaks(programs()))
        .hasMessageContaining("LATE_COMMIT_OF_WRAPPER");
  }

  @Test
  void release_mustRunMostOfTheCorrectPrograms() {
    var comparison = new ReleaseComparison(Release.V0_7, List.of(CONTROL, CORRECT, REFUSED));

    assertThat(comparison.cases()).extracting(Case::index).containsExactly(0, 1);
    comparison.assertNotVacuous(programs(CONTROL, CORRECT));
    assertThatThrownBy(() -> comparison.assertNotVacuous(programs(CONTROL)))
        .hasMessageContaining("1 of today's 2");
  }

  @Test
  void refusalsAlone_proveNothing() {
    var comparison = new ReleaseComparison(Release.V0_7, List.of(REFUSED));

    assertThatThrownBy(() -> comparison.assertNotVacuous(programs()))
        .hasMessageContaining("0 of today's 0");
  }

  @Test
  @Tag("slow")
  void failureOfTheFixture_isNotTheFaultOfTheRelease() {
    List<EarlierRelease> releases = EarlierRelease.compared();
    EarlierRelease last = releases.get(releases.size() - 1);
    List<Case> cases = List.of(Case.of("POSTGRESQL/MEMORY/0"), Case.of("POSTGRESQL/MEMORY/11"));

    try (Cluster cluster = new Cluster(DatabaseProgram.POSTGRESQL)) {
      assertThatThrownBy(() -> last.correctPrograms(cluster, new BrokenFixture(), cases))
          .hasMessageContaining("UPDATE account SET balance = 0");
    }
  }
}
