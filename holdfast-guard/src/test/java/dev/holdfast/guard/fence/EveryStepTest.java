package dev.holdfast.guard.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.fence.call.FencedCall;
import dev.holdfast.guard.jdbc.PartlyCommittedException;
import dev.holdfast.guard.jdbc.RolledBackException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs each {@link CommitPath} once per step that it sends to the database, and interferes just
 * before that step. Everything happens on one thread, so each run is repeatable.
 */
class EveryStepTest extends FenceFixture {

  /** The step of the current run, or null if the run has ended before it. */
  private String step;

  /** The balance that the next holder has read, or null if there is no such holder yet. */
  private Integer readBySuccessor;

  static Stream<Arguments> paths() {
    return onEachSetup(Stream.concat(PlainPaths.all(), MethodPaths.all()));
  }

  static Stream<Arguments> plainPaths() {
    return onEachSetup(PlainPaths.all());
  }

  private static Stream<Arguments> onEachSetup(Stream<CommitPath> paths) {
    return paths.flatMap(path -> path.setups().stream().map(setup -> arguments(path, setup)));
  }

  @ParameterizedTest(name = "{0} on {1}")
  @MethodSource("paths")
  void nothingCommits_afterASuccessorHasRead(CommitPath path, Setup setup) throws Exception {
    List<Throwable> failures = runAtEveryStep(path, setup, this::takeOverUnlessKeptOut);

    assertThat(failures)
        .isNotEmpty()
        .allSatisfy(it ->
            assertThat(it)
                .isInstanceOfAny(RolledBackException.class, PartlyCommittedException.class));
  }

  /** The step that fails may be the very one that would have found the successor. */
  @ParameterizedTest(name = "{0} on {1}")
  @MethodSource("plainPaths")
  void failedStep_neverCountsAsPassed(CommitPath path, Setup setup) throws Exception {
    List<Throwable> failures =
        runAtEveryStep(
            path,
            setup,
            () -> {
              takeOverUnlessKeptOut();
              throw new SQLException("Injected", "58030");
            });

    assertThat(failures).isNotEmpty();
  }

  private void takeOverUnlessKeptOut() {
    if (!ledger.keepsSuccessorOut(lease)) {
      ledger.supersede(lease);
      readBySuccessor = ledger.balance();
    }
  }

  private List<Throwable> runAtEveryStep(CommitPath path, Setup setup, FencedCall.SqlAction event)
      throws Exception {
    start(setup);
    // An application's first call has more steps, which FreshReadsTest covers.
    plain(FenceFixture::read);
    method(FenceFixture::read);

    List<Throwable> failures = new ArrayList<>();
    for (int index = 0; index == 0 || step != null; index++) {
      nextHolder();
      interfereAt(index, event);
      Throwable failure = catchThrowable(() -> path.body().run(this));
      verify(
          path,
          failure,
          "before step %d (%s), which ended with %s".formatted(index, step, failure));
      if (failure != null) {
        failures.add(failure);
      }
    }
    return failures;
  }

  private void interfereAt(int index, FencedCall.SqlAction event) {
    step = null;
    readBySuccessor = null;
    AtomicInteger steps = new AtomicInteger();
    pool.breakpoint =
        next -> {
          if (steps.getAndIncrement() == index) {
            step = next;
            event.run();
          }
        };
  }

  private void verify(CommitPath path, Throwable failure, String run) throws SQLException {
    int balance = finalBalance();
    if (readBySuccessor != null) {
      assertThat(balance).as("successor %s", run).isEqualTo(readBySuccessor);
    }
    if (failure == null) {
      assertThat(balance).as(run).isEqualTo(path.deposits());
    } else {
      assertThat(step).as(run).isNotNull();
      assertThat(failure).as(run).isInstanceOfAny(SQLException.class, HoldfastException.class);
    }
    if (failure instanceof RolledBackException || failure instanceof LockNotAcquiredException) {
      assertThat(balance).as(run).isZero();
    }
    assertThat(pool.loans()).as("connections after interference %s", run).isZero();
  }
}
