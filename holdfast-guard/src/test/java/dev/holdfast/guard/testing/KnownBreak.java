package dev.holdfast.guard.testing;

import dev.holdfast.guard.testing.Examiner.Result;
import dev.holdfast.guard.testing.Limits.Limit;
import dev.holdfast.guard.testing.Traits.Trait;
import dev.holdfast.testing.Release;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The known breaks of docs/upgrading.md that generated programs can show. */
enum KnownBreak {
  OPEN_TRANSACTION_OF_HIDDEN_POOL(Release.V0_5, Limit.KEPT_SNAPSHOT_CONFLICT),
  SCRIPT_THAT_ENDS_ITS_TRANSACTION(Release.V0_5, Limit.UNCHECKABLE_SCRIPT, "MYSQL/MEMORY/11/3"),
  LATE_COMMIT_OF_WRAPPER(Release.V0_5, Limit.COMMIT_HELD_BACK, "MYSQL/SQL/16/12");

  static final long SEED_OF_EXAMPLES = 1;

  private final Release lastCorrect;
  private final Limit limit;
  private final String example;

  KnownBreak(Release lastCorrect, Limit limit) {
    this(lastCorrect, limit, "");
  }

  KnownBreak(Release lastCorrect, Limit limit, String example) {
    this.lastCorrect = lastCorrect;
    this.limit = limit;
    this.example = example;
  }

  /** The numbers of the case's programs that are examples. */
  static IntStream examplesIn(Case subject) {
    String prefix = subject.path() + "/";
    return Stream.of(values())
        .filter(it -> it.example.startsWith(prefix))
        .mapToInt(it -> Integer.parseInt(it.example.substring(prefix.length())));
  }

  /** Whether this program must show the break in a comparison with the release. */
  boolean isExpected(Release release, Result result) {
    return Case.SEED == SEED_OF_EXAMPLES && release == lastCorrect && result.path().equals(example);
  }

  /** Whether this is why a program fails that was correct on the release. */
  boolean explains(Release release, Result failed) {
    Traits traits = Case.of(failed.path()).traits();
    boolean hidesPool = traits.has(Trait.AUTO_COMMIT_OFF) && !traits.has(Trait.POOL_IS_BEAN);
    return lastCorrect.isAtLeast(release)
        && failed.limit() == limit
        && (this != OPEN_TRANSACTION_OF_HIDDEN_POOL || hidesPool);
  }
}
