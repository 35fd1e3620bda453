package dev.holdfast.verification.chaos;

import java.time.Duration;
import java.util.List;
import java.util.Random;

/**
 * The random choices for one fault.
 *
 * @param kind its kind
 * @param slot the worker that it concerns, if it concerns one
 * @param lock the lock that it concerns, if it concerns one
 * @param duration a duration of up to half a TTL
 * @param random for further choices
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
