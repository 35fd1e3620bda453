package dev.holdfast.benchmarks;

import dev.holdfast.benchmarks.contestant.ContestantKind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * How to measure.
 *
 * @param cases which cases, in this order
 * @param contestants who takes part; empty for those of the case
 * @param slice how long one turn takes
 * @param rounds how many turns each has
 * @param warmUp how long each runs before it is measured; empty for until its JIT compiler is idle
 * @param locks how many locks are held in the many-locks case
 * @param sweepWait how long that case waits for their keys to be deleted
 * @param recoveryTtl the session TTL of a holder that is killed
 * @param jvmsMax the most processes that a contestant has in a case
 * @param redis the server program
 * @param jvmOptions further options for the measured processes
 * @param details whether to say where the time goes
 */
public record Settings(
    List<BenchCase> cases,
    List<ContestantKind> contestants,
    Duration slice,
    int rounds,
    Optional<Duration> warmUp,
    int locks,
    Duration sweepWait,
    Duration recoveryTtl,
    int jvmsMax,
    Path redis,
    List<String> jvmOptions,
    boolean details) {

  /** Copies the lists. */
  public Settings {
    cases = List.copyOf(cases);
    contestants = List.copyOf(contestants);
    jvmOptions = List.copyOf(jvmOptions);
  }

  /**
   * Who takes part in a case.
   *
   * @param benchCase the case
   * @return those asked for whom the case suits, or those of the case
   */
  public List<ContestantKind> contestantsOf(BenchCase benchCase) {
    if (contestants.isEmpty()) {
      return benchCase.contestants();
    }
    return contestants.stream().filter(kind -> kind.supports(benchCase)).distinct().toList();
  }

  /**
   * The servers that the cases need, except ZooKeeper, which runs from the class path.
   *
   * @return programs
   */
  public List<String> programs() {
    return cases.stream()
        .map(BenchCase::store)
        .filter(store -> store != BenchStore.ZOOKEEPER)
        .map(store -> store == BenchStore.ETCD ? "etcd" : redis.toString())
        .distinct()
        .toList();
  }
}
