package dev.holdfast.verification.chaos;

import dev.holdfast.testing.history.Primitive;
import dev.holdfast.verification.chaos.worker.Plant;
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
 * @param plant the planted fault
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
    Plant plant,
    Duration pace) {

  /** What the workers acquire. */
  List<Primitive> primitives() {
    return Stream.of(Primitive.values()).filter(plant::uses).filter(this::supports).toList();
  }

  private boolean supports(Primitive primitive) {
    return switch (primitive) {
      case LOCK -> true;
      case MULTI_LOCK -> names > 1;
      case WRITE_LOCK, READ_LOCK, SEMAPHORE -> store.hasQueues();
    };
  }

  /** Whether the run injects a fault, provided that it applies to the store. */
  boolean injects(Mischief mischief) {
    // Only another process can overtake a stopped one.
    if (mischief == Mischief.AIMED_PAUSE && processes == 1) {
      return false;
    }
    return switch (plant) {
      case NONE -> true;
      case CLOSE_ON_TERM -> mischief == Mischief.TERM;
      case UNFENCED -> mischief == Mischief.AIMED_PAUSE;
      default -> false;
    };
  }
}
