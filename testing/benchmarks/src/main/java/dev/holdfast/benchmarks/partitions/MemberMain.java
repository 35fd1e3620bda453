package dev.holdfast.benchmarks.partitions;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.holdfast.LockClient;
import dev.holdfast.Partition;
import dev.holdfast.Partitions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;

/**
 * The process of one member, which {@link MemberProcess} controls. Its workers report when they
 * begin and end, by {@link System#nanoTime}, which all processes of a Linux machine share.
 */
public final class MemberMain {

  static final int PARTITIONS = 64;
  private static final long STEP_MILLIS = 20;
  private static final LongAdder STEPS = new LongAdder();

  private MemberMain() {}

  /**
   * Joins when it reads a capacity, answers {@code steps}, and leaves at any other line.
   *
   * @param arguments the store's address
   * @throws IOException if the input fails
   */
  public static void main(String[] arguments) throws IOException {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    try (LockClient locks = LockClient.connect(arguments[0])) {
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        Semaphore capacity = new Semaphore(Integer.parseInt(line), /* fair= */ true);
        Partitions member =
            locks.partitions("work", PARTITIONS).start(partition -> work(partition, capacity));
        while ("steps".equals(input.readLine())) {
          System.out.println("steps " + STEPS.sum());
        }
        member.close();
        System.out.println("left");
      }
    }
  }

  private static void work(Partition partition, Semaphore capacity) throws InterruptedException {
    System.out.println("began " + partition.index() + " " + System.nanoTime());
    while (partition.isActive()) {
      capacity.acquire();
      try {
        Thread.sleep(STEP_MILLIS);
      } finally {
        capacity.release();
      }
      STEPS.increment();
    }
    System.out.println("ended " + partition.index() + " " + System.nanoTime());
  }
}
