package dev.holdfast.engine.multilock;

import dev.holdfast.LockLostException;
import java.util.ArrayList;
import java.util.List;

/** Combines the outcomes of concurrent releases. */
final class MultiRelease {

  private MultiRelease() {}

  /** Awaits all, then throws a loss or else the first failure, with the others suppressed. */
  static void report(List<Runnable> outcomes) {
    List<RuntimeException> failures = new ArrayList<>();
    for (Runnable outcome : outcomes) {
      try {
        outcome.run();
      } catch (RuntimeException failure) {
        failures.add(failure);
      }
    }
    if (failures.isEmpty()) {
      return;
    }
    RuntimeException worst =
        failures.stream()
            .filter(LockLostException.class::isInstance)
            .findFirst()
            .orElse(failures.get(0));
    failures.stream().filter(failure -> failure != worst).forEach(worst::addSuppressed);
    throw worst;
  }
}
