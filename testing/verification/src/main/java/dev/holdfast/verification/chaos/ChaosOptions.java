package dev.holdfast.verification.chaos;

import dev.holdfast.spi.DurationText;
import dev.holdfast.testing.history.Primitive;
import dev.holdfast.verification.chaos.worker.PlantedBug;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The configuration of a chaos run, in which worker processes contend for locks while faults are
 * injected.
 *
 * @param duration the minimum duration of the workload
 * @param seed seeds the faults and the workers' operations
 * @param ttl the session TTL
 * @param store the store under test
 * @param processes the number of worker processes
 * @param threads the number of threads per process
 * @param lockCount the number of locks
 * @param plantedBug the deliberate bug, if any
 * @param meanIdleTime a thread's mean idle time between two requests
 * @param asyncRelease whether workers release asynchronously
 * @param lockCache how long workers cache locks; zero if they do not
 * @param dataLoss whether Redis also loses data, in empty restarts or lossy failovers
 */
public record ChaosOptions(
    Duration duration,
    long seed,
    Duration ttl,
    ChaosStore store,
    int processes,
    int threads,
    int lockCount,
    PlantedBug plantedBug,
    Duration meanIdleTime,
    boolean asyncRelease,
    Duration lockCache,
    boolean dataLoss) {

  /** The default TTL with data loss. A holder needs 3 s of validity left after a failover. */
  static final Duration DATA_LOSS_TTL = Duration.ofSeconds(15);

  boolean usesLongestTtl() {
    return dataLoss && plantedBug != PlantedBug.NO_LONGEST_TTL;
  }

  /** The option that fits the pause to the run's TTL. The short TTLs of other runs survive none. */
  String longestTtlOption() {
    return usesLongestTtl()
        ? "&longestTtl=" + DurationText.of(ttl)
        : store.reclaimsLeases() ? "&longestTtl=0s" : "";
  }

  boolean usesAsyncReleaseOrLockCache() {
    return asyncRelease || usesLockCache();
  }

  boolean usesLockCache() {
    return !lockCache.isZero();
  }

  /**
   * The address options for asynchronous release and lock caching. Processes are numbered from 1.
   * If there are several, the last one keeps the defaults, so that both kinds of client compete.
   */
  String releaseOptions(int process) {
    if (process > 1 && process == processes) {
      return "";
    }
    return (asyncRelease ? "&release=async" : "")
        + (usesLockCache() ? "&lockCache=" + DurationText.of(lockCache) : "");
  }

  /** The primitives that the workers acquire. */
  List<Primitive> primitives() {
    return Stream.of(Primitive.values()).filter(plantedBug::uses).filter(this::supports).toList();
  }

  private boolean supports(Primitive primitive) {
    return switch (primitive) {
      case LOCK -> true;
      case MULTI_LOCK -> lockCount > 1;
      case WRITE_LOCK, READ_LOCK, SEMAPHORE -> store.hasQueues();
    };
  }

  /** Whether these options allow the given fault. The store must support it too. */
  boolean injects(FaultKind kind) {
    // This fault pauses a holder until another process has acquired its lock, so it needs at least
    // two processes.
    if (kind == FaultKind.PAUSE_BEFORE_WRITE && processes == 1) {
      return false;
    }
    // A run with a deliberate bug injects only the faults that are needed to expose it.
    return switch (plantedBug) {
      case NONE -> true;
      case CLOSE_ON_TERM -> kind == FaultKind.TERM;
      case UNFENCED -> kind == FaultKind.PAUSE_BEFORE_WRITE;
      case NO_LONGEST_TTL -> kind.losesLeases();
      default -> false;
    };
  }
}
