package dev.holdfast.spring.partition;

import dev.holdfast.PartitionStatus;
import dev.holdfast.Partitions;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A member that has not joined its group, and so has nothing to close. */
public record IdleMember(String name, int count) implements Partitions {

  @Override
  public PartitionStatus status() {
    return new PartitionStatus(name, count, /* members= */ 0, List.of(), List.of());
  }

  @Override
  public void close() {}

  @Override
  public CompletableFuture<Void> closeAsync() {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public String toString() {
    return "Partitions[" + name + "]";
  }
}
