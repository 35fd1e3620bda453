package dev.holdfast.spring.partition;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.Partition;
import dev.holdfast.PartitionWorker;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.fence.FencedLease;
import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.spring.intercept.ThreadScope;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Runs a worker as a call that reenters its partition's lease, which the client acquires and
 * releases. Thread-safe; runs on the worker's thread.
 */
public record LockedWorker(LockedMethod method, Supplier<LockClient> client, PartitionWorker worker)
    implements PartitionWorker {

  /** As for {@code lock()}, only {@code holdfast.fencing.max-wait} limits the fence's waits. */
  private static final Duration WAIT = ChronoUnit.FOREVER.getDuration();

  @Override
  @SuppressWarnings("try") // Nested calls find the scope through the thread.
  public void run(Partition partition) throws Exception {
    Lease lease = partition.lease();
    var call =
        new LockedCall(
            method, client.get(), List.of(lease.name()), Map.of(lease.name(), lease), WAIT, false);
    FencedMethod fenced = method.fenced();
    try (ThreadScope scope = new ThreadScope(call, /* acquired= */ null)) {
      if (fenced == null) {
        worker.run(partition);
      } else {
        var fence = new FencedLease(fenced, lease, call.client().store(), true, WAIT);
        fence.enclose(
            () -> worker.run(WorkerPartition.fenced(partition, FencedLease::isThreadRejected)));
      }
    }
  }
}
