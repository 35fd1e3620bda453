package dev.holdfast.verification.compat;

import dev.holdfast.LockClient;
import java.time.Duration;

/**
 * A child process that acquires two locks, one with a very short and one with a very long minimum
 * hold ({@code atLeast}), and then blocks until it is killed.
 */
public final class JobProcess {

  static final Duration TTL = Duration.ofSeconds(5);
  static final String SHORT_MINIMUM_HOLD_SUFFIX = "-short";

  private JobProcess() {}

  /**
   * Prints {@code ready} when it holds both locks.
   *
   * @param arguments the store's address, a lock name and a {@link Version}
   */
  public static void main(String[] arguments) throws Exception {
    LockClient client = Version.valueOf(arguments[2]).connect(arguments[0]);
    client.lock(arguments[1] + SHORT_MINIMUM_HOLD_SUFFIX).atLeast(Duration.ofMillis(1)).lock();
    client.lock(arguments[1]).atLeast(Duration.ofDays(400)).lock();
    System.out.println("ready");
    Thread.currentThread().join();
  }
}
