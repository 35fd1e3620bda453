package dev.holdfast.verification.process;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;

/**
 * A child process that holds or awaits two locks when its JVM shuts down. The lock named {@code
 * owned} is acquired with {@code lock()} and belongs to the main thread. The lock named {@code
 * handle} is acquired as a {@code Lease}, which any thread may close.
 */
public final class ExitingMain {

  enum Scenario {
    KEEPS_WORKING,
    WAITS_FOR_LOCK,
    CALLS_EXIT,
    RETURNS,
    PASSES_HANDLE_AND_EXITS
  }

  private ExitingMain() {}

  /**
   * The arguments are the store's address, the session TTL, the shutdown timeout and a {@link
   * Scenario}.
   */
  public static void main(String[] arguments) throws InterruptedException {
    LockClient client =
        LockClient.builder(arguments[0])
            .sessionTtl(Duration.parse(arguments[1]))
            .shutdownGrace(Duration.parse(arguments[2]))
            .connect();
    Scenario scenario = Scenario.valueOf(arguments[3]);
    Lease handle = client.lock("handle").acquire();
    handle.onLost(() -> System.out.println("lost"));
    if (scenario == Scenario.WAITS_FOR_LOCK) {
      handle.close();
      System.out.println("ready");
    }
    client.lock("owned").lock();
    onExit(() -> System.out.println("exiting"));
    if (scenario == Scenario.KEEPS_WORKING) {
      onExit(client::close);
    }
    System.out.println("ready");
    switch (scenario) {
      case KEEPS_WORKING -> {
        work(client, handle);
        client.lock("owned").unlock();
      }
      case PASSES_HANDLE_AND_EXITS -> {
        onExit(() -> work(client, handle));
        System.exit(0);
      }
      case CALLS_EXIT -> System.exit(0);
      case WAITS_FOR_LOCK, RETURNS -> {}
    }
  }

  private static void onExit(Runnable hook) {
    Runtime.getRuntime().addShutdownHook(new Thread(hook));
  }

  /**
   * Simulates work by blocking until there is input. Then acquires a nested lock and closes the
   * handle.
   */
  private static void work(LockClient client, Lease handle) {
    try (handle) {
      if (System.in.read() >= 0 && client.lock("nested").tryLock()) {
        System.out.println("nested");
        client.lock("nested").unlock();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
