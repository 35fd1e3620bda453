package dev.holdfast.verification.chaos;

import java.time.Duration;
import java.util.List;
import java.util.Random;

/**
 * The random choices for one fault.
 *
 * @param mischief its kind
 * @param post the worker that it concerns, if it concerns one
 * @param lock the lock that it concerns, if it concerns one
 * @param time a duration of up to half a TTL
 * @param random for further choices
 */
record Draw(Mischief mischief, Post post, String lock, Duration time, Random random) {

  <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  IllegalArgumentException unsupported() {
    return new IllegalArgumentException("Unsupported fault " + mischief);
  }
}
