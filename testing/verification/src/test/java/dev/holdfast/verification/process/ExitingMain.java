package dev.holdfast.verification.process;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;

/** A process that uses the locks {@code owned} and {@code handle} when its JVM shuts down. */
public final class ExitingMain {

  enum Program {
    WORKS,
    WAITS,
    CALLS_EXIT,
    RETURNS,
    PASSES_HANDLE_AND_EXITS
  }

  private ExitingMain() {}

  /** The arguments are the store's address, the TTL, the grace period and a {@link Program}. */
  public static void main(String[] arguments) throws InterruptedException {
    LockClient client =
        LockClient.builder(arguments[0])
            .sessionTtl(Duration.parse(arguments[1]))
            .shutdownGrace(Duration.parse(arguments[2]))
            .connect();
    Program program = Program.valueOf(arguments[3]);
    Lease handle = client.lock("handle").acquire();
    handle.onLost(() -> System.out.println("lost"));
    if (program == Program.WAITS) {
      handle.close();
      System.out.println("ready");
    }
    client.lock("owned").lock();
    onExit(() -> System.out.println("exiting"));
    if (program == Program.WORKS) {
      onExit(client::close);
    }
    System.out.println("ready");
    switch (program) {
      case WORKS -> {
        work(client, handle);
        client.lock("owned").unlock();
      }
      case PASSES_HANDLE_AND_EXITS -> {
        onExit(() -> work(client, handle));
        System.exit(0);
      }
      case CALLS_EXIT -> System.exit(0);
      case WAITS, RETURNS -> {}
    }
  }

  private static void onExit(Runnable hook) {
    Runtime.getRuntime().addShutdownHook(new Thread(hook));
  }

  /** Works until there is input, and needs one more lock to finish. */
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
