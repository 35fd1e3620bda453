package dev.holdfast.guard.testing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.guard.testing.Examiner.Result;
import dev.holdfast.guard.testing.Oracle.Verdict;
import dev.holdfast.testing.Release;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Judges today's results by the programs that are correct on a release. */
record ReleaseComparison(Release release, List<Result> today) {

  /**
   * The cases to run on the release. A program that gives another result than unfenced has already
   * failed its case, so only those with a refusal or one of the {@link Limits} matter. They may
   * have no correct program, so a bare pool is added as a control.
   */
  List<Case> cases() {
    List<Case> failing = casesOf(today.stream().filter(it -> it.failed() || isExample(it)));
    if (failing.isEmpty()) {
      return failing;
    }
    List<Case> all = casesOf(today.stream());
    List<Case> control =
        all.stream().filter(it -> it.index() % Traits.FAMILIES == 0).limit(1).toList();
    return all.stream().filter(it -> failing.contains(it) || control.contains(it)).toList();
  }

  private static List<Case> casesOf(Stream<Result> results) {
    return results.map(it -> Case.of(it.path())).distinct().toList();
  }

  private boolean isExample(Result result) {
    return Stream.of(KnownBreak.values()).anyMatch(it -> it.isExpected(release, result));
  }

  /** A release on which little works proves nothing. 0.5 has many faults of its own. */
  void assertNotVacuous(List<String> correctThere) {
    List<Case> cases = cases();
    List<String> correctToday =
        today.stream()
            .filter(it -> it.verdict() == Verdict.EQUAL && cases.contains(Case.of(it.path())))
            .map(Result::program)
            .distinct()
            .toList();
    long shared = correctToday.stream().filter(correctThere::contains).count();
    String share =
        "%d of today's %d correct programs are correct on %s"
            .formatted(shared, correctToday.size(), release);
    System.out.println(share);
    int tooFew = correctToday.size() / (release == Release.V0_5 ? 4 : 2);
    assertThat(shared).as(share).isGreaterThan(tooFew);
  }

  /** Requires a known break for each program that fails only today, and each expected break. */
  void assertOnlyKnownBreaks(List<String> correctThere) {
    List<Result> unexplained = new ArrayList<>(today);
    unexplained.removeIf(it -> !it.failed() || !correctThere.contains(it.program()));
    for (KnownBreak known : KnownBreak.values()) {
      List<Result> explained =
          unexplained.stream().filter(it -> known.explains(release, it)).toList();
      unexplained.removeAll(explained);
      List<String> paths = explained.stream().map(Result::path).distinct().toList();
      if (!paths.isEmpty()) {
        System.out.printf("Known break after %s, %s: %s%n", release, known, paths);
      }
      assertThat(today.stream().filter(it -> known.isExpected(release, it)).map(Result::path))
          .as("expected to be correct on %s, and to show %s now", release, known)
          .isSubsetOf(paths);
    }
    assertThat(unexplained)
        .as("correct on %s, and failing now; %s", release, Case.replay("PATH"))
        .isEmpty();
  }
}
