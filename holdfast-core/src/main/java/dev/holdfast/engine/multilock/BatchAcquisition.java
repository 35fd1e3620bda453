package dev.holdfast.engine.multilock;

import dev.holdfast.AcquireOutcome;
import dev.holdfast.HoldfastException;
import dev.holdfast.engine.lease.LeaseServices;
import dev.holdfast.engine.lease.PendingAcquisition;
import dev.holdfast.engine.lease.Rollback;
import dev.holdfast.engine.lock.EngineLock;
import dev.holdfast.engine.multilock.MultiAcquisition.MemberRequest;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.BatchRequest;
import dev.holdfast.engine.queue.LocalQueue;
import dev.holdfast.engine.queue.Waiter;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.support.Futures;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Requests several members (constituent locks) of a multi-lock in one store call, without waiting.
 * They must be in one shard. They share only that first call; retries and session loss are handled
 * per member.
 */
final class BatchAcquisition {

  /**
   * The result of a batch.
   *
   * @param granted the granted attempts up to the first failure, in order
   * @param failedMember the member that was not granted; null if all were
   * @param failure the cause, if that member failed; null if it was busy
   */
  record Result(
      List<PendingAcquisition> granted,
      @Nullable MemberRequest failedMember,
      @Nullable HoldfastException failure) {}

  /** The limit of {@link dev.holdfast.spi.StoreSession#requestTogether}. */
  static final int SIZE_MAX = 128;

  private final List<MemberRequest> members;
  private final boolean callerWaits;
  private final Rollback rollback;
  private final BatchRequest batch;
  private final List<PendingAcquisition> attempts = new ArrayList<>();

  /**
   * Returns the leading members that one call can request: exclusive locks of one client and shard.
   * The list ends before a member that this client is already using, because that member may be
   * handed off between threads without a store call. Returns only the first member if the store
   * cannot acquire several locks in one call.
   *
   * @param inOrder at most {@link #SIZE_MAX} members
   */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  static List<MemberRequest> batchablePrefix(List<MemberRequest> inOrder) {
    LeaseServices client = inOrder.get(0).member().client();
    LockStore store = client.context().store();
    boolean supportsBatches = store.takesTogether();
    if (!supportsBatches) {
      return inOrder.subList(0, 1);
    }
    int shard = store.shardOf(inOrder.get(0).member().resource());
    int size = 0;
    while (size < inOrder.size()) {
      MemberRequest candidate = inOrder.get(size);
      ResourceId resource = candidate.member().resource();
      if (candidate.member().client() != client
          || store.shardOf(resource) != shard
          || candidate.spec().units() != Request.ALL
          || (candidate.spec().mayWait() && isBusyLocally(client.queue(resource)))) {
        break;
      }
      size++;
    }
    return inOrder.subList(0, Math.max(1, size));
  }

  private static boolean isBusyLocally(@Nullable LocalQueue queue) {
    return queue != null && queue.busy();
  }

  /** If {@code callerWaits}, the caller will wait for a busy member, so earlier grants are kept. */
  BatchAcquisition(List<MemberRequest> members, boolean callerWaits, Rollback rollback) {
    this.rollback = rollback;
    this.members = members;
    this.callerWaits = callerWaits;
    this.batch = new BatchRequest(members.size(), !callerWaits);
    for (int i = 0; i < members.size(); i++) {
      EngineLock member = members.get(i).member();
      AcquireSpec spec = members.get(i).spec().inBatch(batch.part(i));
      attempts.add(new PendingAcquisition(member.client(), member.resource(), spec));
    }
  }

  /**
   * Starts all attempts.
   *
   * @return completes when every attempt has ended
   * @throws dev.holdfast.ClientClosedException if the client is closed
   */
  CompletableFuture<Result> start() {
    List<CompletableFuture<Waiter>> completions = new ArrayList<>();
    try {
      for (PendingAcquisition attempt : attempts) {
        completions.add(attempt.start());
      }
    } finally {
      // If the client closed midway, the batch must not wait for the remaining members.
      for (int i = completions.size(); i < attempts.size(); i++) {
        batch.part(i).leave();
      }
    }
    return CompletableFuture.allOf(completions.toArray(CompletableFuture[]::new))
        .thenApply(all -> toResult(completions.stream().map(Futures::resultOf).toList()));
  }

  void withdraw() {
    attempts.forEach(PendingAcquisition::withdraw);
  }

  private Result toResult(List<Waiter> waiters) {
    int grantedCount = 0;
    while (grantedCount < waiters.size()
        && waiters.get(grantedCount).state() == Waiter.State.GRANTED) {
      grantedCount++;
    }
    // The store stops at the first member that it cannot grant, but a later member can still be
    // granted if the batch failed and its members were retried individually. Release such grants.
    for (int i = waiters.size() - 1; i > grantedCount; i--) {
      if (waiters.get(i).state() == Waiter.State.GRANTED) {
        rollback.add(attempts.get(i));
      }
    }
    List<PendingAcquisition> granted = List.copyOf(attempts.subList(0, grantedCount));
    if (grantedCount == waiters.size()) {
      return new Result(granted, null, null);
    }
    int failedIndex = Math.max(grantedCount, batch.refusedIndex());
    HoldfastException failure = waiters.get(grantedCount).failure();
    if (!callerWaits) {
      attempts
          .get(failedIndex)
          .report(failure == null ? AcquireOutcome.NOT_ACQUIRED : AcquireOutcome.FAILED);
    }
    return new Result(granted, members.get(failedIndex), failure);
  }
}
