package dev.holdfast.verification.compat;

import dev.holdfast.LockClient;
import dev.holdfast.Partition;
import dev.holdfast.Partitions;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/** A member of a partition group, with its own client, behind an interface of JDK types. */
public interface GroupMember extends AutoCloseable {

  /**
   * Joins a group. Each worker passes its partition and token to {@code begin}, waits until it must
   * stop, and runs the result as its last step.
   */
  void join(String group, int count, BiFunction<Integer, Long, Runnable> begin);

  /** Leaves the group, and keeps the client open. */
  CompletableFuture<Void> leave();

  @Override
  void close();

  /** Links against the version whose class loader loads it. Confined to the test's thread. */
  final class Linked implements GroupMember {
    private final LockClient client;
    private Partitions member;

    public Linked(String storeUri) {
      client = LockClient.connect(storeUri);
    }

    @Override
    public void join(String group, int count, BiFunction<Integer, Long, Runnable> begin) {
      member =
          client
              .partitions(group, count)
              .stopTimeout(Duration.ofMinutes(10))
              .start(partition -> work(partition, begin));
    }

    private static void work(Partition partition, BiFunction<Integer, Long, Runnable> begin)
        throws InterruptedException {
      Runnable lastStep = begin.apply(partition.index(), partition.lease().fencingToken());
      try {
        while (partition.isActive()) {
          partition.sleep(Duration.ofMinutes(10));
        }
      } finally {
        lastStep.run();
      }
    }

    @Override
    public CompletableFuture<Void> leave() {
      return member.closeAsync();
    }

    @Override
    public void close() {
      client.close();
    }
  }
}
