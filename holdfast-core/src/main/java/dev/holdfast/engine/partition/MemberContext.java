package dev.holdfast.engine.partition;

import dev.holdfast.Lease;
import dev.holdfast.LossReason;
import dev.holdfast.PartitionWorker;
import dev.holdfast.engine.lease.LeaseServices;
import dev.holdfast.engine.time.TimerSlot;
import dev.holdfast.store.codec.MemberNote;
import dev.holdfast.store.support.Blocking;
import dev.holdfast.store.support.ClientThreads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * What the parts of one member share. Immutable.
 *
 * @param classLoader the context class loader of the thread that started the member
 */
record MemberContext(
    LeaseServices client,
    ClientThreads threads,
    String group,
    MemberNote note,
    Duration stopTimeout,
    PartitionWorker worker,
    @Nullable ClassLoader classLoader) {

  int count() {
    return note.count();
  }

  long nanos() {
    return client.nanos();
  }

  /** Runs tasks one after another, and drops them once the client is closed. */
  Executor loop() {
    return task -> {
      var _ = client.context().waitTimer().schedule(task, 0);
    };
  }

  /** A timer whose tasks run on the loop. */
  TimerSlot newTimer() {
    return new TimerSlot(client.context().waitTimer());
  }

  /** For a loss callback: the client releases a revoked lease when its callbacks have returned. */
  void delayRevocation(Lease lease, CompletableFuture<?> workEnded) {
    if (isRevoked(lease)) {
      Blocking.await(workEnded, client.sessionTtl().toNanos() / 2, client.context().time());
    }
  }

  static boolean isRevoked(Lease lease) {
    return lease.lossReason().orElse(null) == LossReason.REVOKED;
  }

  /** Reports a problem of this member. Never blocks. */
  void warn(String text, @Nullable Throwable trace) {
    client.context().logs().member().warn(() -> prefix() + text, trace);
  }

  /** Reports an exception of a worker. Never blocks. */
  void warnOfFailure(String text, Throwable failure) {
    client.context().logs().worker().warn(() -> prefix() + text, failure);
  }

  private String prefix() {
    return "Partitions '" + group + "': ";
  }
}
