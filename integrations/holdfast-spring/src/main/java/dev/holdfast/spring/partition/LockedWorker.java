package dev.holdfast.spring.partition;

import dev.holdfast.Lease;
import dev.holdfast.Partition;
import dev.holdfast.PartitionWorker;
import dev.holdfast.spring.held.LockScope;
import dev.holdfast.spring.held.LockedCall;
import java.util.Map;
import java.util.function.Function;

/**
 * Runs a worker as a call that reenters its partition's lease, which the client acquires and
 * releases. Thread-safe; runs on the worker's thread.
 *
 * @param calls describes the call for a lock's name
 */
public record LockedWorker(Function<String, LockedCall> calls, PartitionWorker worker)
    implements PartitionWorker {

  @Override
  public void run(Partition partition) throws Exception {
    Lease lease = partition.lease();
    LockedCall call = calls.apply(lease.name()).within(Map.of(lease.name(), lease), false, false);
    try (LockScope scope = new LockScope(call, /* acquired= */ null, /* release= */ null)) {
      Partition seen =
          call.fenced() == null ? partition : WorkerPartition.fenced(partition, scope::isRejected);
      scope.runWorker(worker, seen);
    }
  }
}
