package dev.holdfast.verification.chaos;

import java.time.Duration;
import java.util.List;
import java.util.Random;

/**
 * The randomly chosen parameters of one fault.
 *
 * @param kind the kind of fault
 * @param slot the target worker, if the fault has one
 * @param lock the target lock, if the fault has one
 * @param duration the base duration of the fault, up to half a TTL
 * @param random the source of any further random choices
 */
record FaultParameters(
    FaultKind kind, WorkerSlot slot, String lock, Duration duration, Random random) {

  <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  IllegalArgumentException unsupported() {
    return new IllegalArgumentException("Unsupported fault " + kind);
  }
}
