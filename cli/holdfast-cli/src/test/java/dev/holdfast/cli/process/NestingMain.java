package dev.holdfast.cli.process;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * Nests locks, in threads that all have the same name. The arguments are the store's address and
 * the client's name. Each line of input is a command:
 *
 * <ul>
 *   <li>{@code nest A B} locks A, and after {@code go} also B;
 *   <li>{@code ordered} keeps nesting three locks in one order.
 * </ul>
 */
final class NestingMain {
  private NestingMain() {}

  public static void main(String[] arguments) throws IOException {
    LockClient client = LockClient.builder(arguments[0]).clientName(arguments[1]).connect();
    CompletableFuture<Void> go = new CompletableFuture<>();
    BufferedReader input =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] words = line.split(" ", -1);
      switch (words[0]) {
        case "nest" ->
            new Thread(() -> nest(client.lock(words[1]), go, client.lock(words[2])), "worker")
                .start();
        case "ordered" ->
            IntStream.range(0, 3)
                .forEach(first -> new Thread(() -> workInOrder(client, first), "worker").start());
        default -> go.complete(null);
      }
    }
  }

  private static void nest(
      DistributedLock outer, CompletableFuture<Void> go, DistributedLock inner) {
    locked(
        outer,
        () -> {
          System.out.println("holding");
          go.join();
          locked(inner, () -> System.out.println("got " + inner.name()));
        });
  }

  private static void workInOrder(LockClient client, int first) {
    for (int round = 1; ; round++) {
      // An occasional slow section makes the nested waits long enough to be reported.
      long millis = first == 2 && round % 10 == 2 ? 3_500 : 10;
      lockFrom(client, first, () -> LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis)));
      System.out.println("worked " + millis);
    }
  }

  private static void lockFrom(LockClient client, int index, Runnable work) {
    locked(
        client.lock("ordered:" + index),
        index == 2 ? work : () -> lockFrom(client, index + 1, work));
  }

  private static void locked(DistributedLock lock, Runnable work) {
    lock.lock();
    try {
      work.run();
    } finally {
      lock.unlock();
    }
  }
}
