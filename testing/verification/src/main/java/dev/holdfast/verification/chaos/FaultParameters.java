package dev.holdfast.verification.chaos;

import java.time.Duration;
import java.util.List;
import java.util.Random;

/**
 * The randomly chosen parameters of one fault.
 *
 * @param kind the kind of fault
 * @param slot runs the target worker process; ignored by faults that target no worker
 * @param lock the name of the target lock; ignored by faults that target no lock
 * @param duration the base duration of the fault, up to half a session TTL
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
