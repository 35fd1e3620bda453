package dev.holdfast.verification.compat;

import dev.holdfast.LockClient;
import java.time.Duration;

/** Starts two jobs with minimum hold times, and works until it is killed. */
public final class JobProcess {

  static final Duration TTL = Duration.ofSeconds(5);
  static final String OUTLASTED = "-outlasted";

  private JobProcess() {}

  /**
   * Prints {@code ready} when it holds both locks.
   *
   * @param arguments the store's address and a lock name
   */
  public static void main(String[] arguments) throws Exception {
    LockClient client = LockClient.connect(arguments[0]);
    client.lock(arguments[1] + OUTLASTED).atLeast(Duration.ofMillis(1)).lock();
    client.lock(arguments[1]).atLeast(Duration.ofDays(400)).lock();
    System.out.println("ready");
    Thread.currentThread().join();
  }
}
