package dev.holdfast.verification.chaos;

import dev.holdfast.testing.history.Primitive;
import dev.holdfast.verification.chaos.worker.PlantedBug;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * How a run goes.
 *
 * @param duration how long the workers work at least
 * @param seed of what happens to them, and of what they do
 * @param ttl TTL of their sessions
 * @param store what keeps the locks
 * @param processes how many worker processes
 * @param threads how many threads each
 * @param names how many locks
 * @param plantedBug the planted fault
 * @param pace mean idle time of a thread between two requests
 */
public record ChaosOptions(
    Duration duration,
    long seed,
    Duration ttl,
    ChaosStore store,
    int processes,
    int threads,
    int names,
    PlantedBug plantedBug,
    Duration pace) {

  /** What the workers acquire. */
  List<Primitive> primitives() {
    return Stream.of(Primitive.values()).filter(plantedBug::uses).filter(this::supports).toList();
  }

  private boolean supports(Primitive primitive) {
    return switch (primitive) {
      case LOCK -> true;
      case MULTI_LOCK -> names > 1;
      case WRITE_LOCK, READ_LOCK, SEMAPHORE -> store.hasQueues();
    };
  }

  /** Whether the run injects a fault, provided that it applies to the store. */
  boolean injects(FaultKind kind) {
    // Only another process can overtake a stopped one.
    if (kind == FaultKind.AIMED_PAUSE && processes == 1) {
      return false;
    }
    return switch (plantedBug) {
      case NONE -> true;
      case CLOSE_ON_TERM -> kind == FaultKind.TERM;
      case UNFENCED -> kind == FaultKind.AIMED_PAUSE;
      default -> false;
    };
  }
}
