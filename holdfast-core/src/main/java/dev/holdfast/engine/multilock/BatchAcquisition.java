package dev.holdfast.engine.multilock;

import dev.holdfast.AcquireOutcome;
import dev.holdfast.HoldfastException;
import dev.holdfast.engine.lease.LeaseServices;
import dev.holdfast.engine.lease.PendingAcquisition;
import dev.holdfast.engine.lease.Rollback;
import dev.holdfast.engine.lock.EngineLock;
import dev.holdfast.engine.multilock.MultiAcquisition.Wanted;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.BatchRequest;
import dev.holdfast.engine.queue.LocalQueue;
import dev.holdfast.engine.queue.Waiter;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.ResourceId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Requests several members of one shard in one call, without waiting. They share only that first
 * call; retries and session loss are handled per member.
 */
final class BatchAcquisition {

  /**
   * How it ended.
   *
   * @param granted the attempts that were granted before the first that was not, in order
   * @param stoppedAt the member that was not granted; null if all were
   * @param failure why, if it failed; null if it was not free
   */
  record End(
      List<PendingAcquisition> granted,
      @Nullable Wanted stoppedAt,
      @Nullable HoldfastException failure) {}

  private final List<Wanted> run;
  private final boolean patient;
  private final Rollback rollback;
  private final BatchRequest batch;
  private final List<PendingAcquisition> attempts = new ArrayList<>();

  /**
   * The longest prefix that fits one batch: exclusive locks of one client and shard. It stops at a
   * member that may be obtained by local handoff.
   */
  static List<Wanted> run(List<Wanted> inOrder) {
    LeaseServices client = inOrder.get(0).member().client();
    LockStore store = client.context().store();
    if (!store.takesTogether()) {
      return inOrder.subList(0, 1);
    }
    int shard = store.shardOf(inOrder.get(0).member().resource());
    int size = 0;
    while (size < inOrder.size()) {
      Wanted one = inOrder.get(size);
      ResourceId resource = one.member().resource();
      if (one.member().client() != client
          || store.shardOf(resource) != shard
          || one.spec().units() != Request.ALL
          || (one.spec().mayWait() && busyHere(client.queue(resource)))) {
        break;
      }
      size++;
    }
    return inOrder.subList(0, Math.max(1, size));
  }

  private static boolean busyHere(@Nullable LocalQueue queue) {
    return queue != null && queue.busy();
  }

  /** If {@code patient}, the caller will wait for a busy member, so earlier grants are kept. */
  BatchAcquisition(List<Wanted> run, boolean patient, Rollback rollback) {
    this.rollback = rollback;
    this.run = run;
    this.patient = patient;
    this.batch = new BatchRequest(run.size(), !patient);
    for (int i = 0; i < run.size(); i++) {
      EngineLock member = run.get(i).member();
      AcquireSpec spec = run.get(i).spec().batch(batch.part(i));
      attempts.add(new PendingAcquisition(member.client(), member.resource(), spec));
    }
  }

  /**
   * Begins.
   *
   * @return completes when every attempt has ended
   * @throws dev.holdfast.ClientClosedException if the client is closed
   */
  CompletableFuture<End> start() {
    List<CompletableFuture<Waiter>> ends = new ArrayList<>();
    try {
      for (PendingAcquisition attempt : attempts) {
        ends.add(attempt.start());
      }
    } finally {
      // If the client closed midway, the batch must not wait for the remaining members.
      for (int i = ends.size(); i < attempts.size(); i++) {
        batch.part(i).leave();
      }
    }
    return CompletableFuture.allOf(ends.toArray(CompletableFuture[]::new))
        .thenApply(all -> end(ends.stream().map(CompletableFuture::join).toList()));
  }

  void withdraw() {
    attempts.forEach(PendingAcquisition::withdraw);
  }

  private End end(List<Waiter> waiters) {
    int count = 0;
    while (count < waiters.size() && waiters.get(count).state() == Waiter.State.GIVEN) {
      count++;
    }
    // Only after faults is anything granted behind the first that was not.
    for (int i = waiters.size() - 1; i > count; i--) {
      if (waiters.get(i).state() == Waiter.State.GIVEN) {
        rollback.add(attempts.get(i));
      }
    }
    List<PendingAcquisition> granted = List.copyOf(attempts.subList(0, count));
    if (count == waiters.size()) {
      return new End(granted, null, null);
    }
    int stoppedAt = Math.max(count, batch.stoppedAt());
    HoldfastException failure = waiters.get(count).failure();
    if (!patient) {
      attempts
          .get(stoppedAt)
          .report(failure == null ? AcquireOutcome.NOT_ACQUIRED : AcquireOutcome.FAILED);
    }
    return new End(granted, run.get(stoppedAt), failure);
  }
}
