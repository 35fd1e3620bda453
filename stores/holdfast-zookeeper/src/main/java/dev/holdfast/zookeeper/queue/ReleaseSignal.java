package dev.holdfast.zookeeper.queue;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.spi.Request;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import dev.holdfast.zookeeper.client.CallException;
import dev.holdfast.zookeeper.client.MultiResult;
import dev.holdfast.zookeeper.client.SessionCalls;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;

/**
 * Lets a waiter acquire without listing the queue again. The deletion of its predecessor does not
 * prove that the lock is free, because the predecessor may have been a cancelled waiter. An
 * exclusive holder therefore also creates and deletes a marker node in the transaction that
 * releases the lock. Without this signal, the waiter lists the queue as usual.
 *
 * @param predecessor the path of the entry directly ahead of the waiter
 * @param waiter the entry that becomes the holder once the marker has been created
 */
record ReleaseSignal(String predecessor, QueueEntry waiter) {
  private static final String SUFFIX = "~released";

  /**
   * Deletes a granted exclusive entry and signals the release; false if nothing was changed. The
   * delete requires version 0, which proves that the entry has no minimum hold that would stay in
   * the queue.
   */
  static CompletableFuture<Boolean> send(
      SessionCalls calls, QueueEntry holder, long deadlineNanos) {
    String marker = holder.key() + SUFFIX;
    // The marker is created first, so that the waiter receives its event before the deletion event,
    // which would trigger a listing.
    List<Op> ops =
        List.of(
            calls.create(marker, "", CreateMode.EPHEMERAL),
            Op.delete(marker, SessionCalls.ANY_VERSION),
            Op.delete(holder.key(), 0));
    return calls
        .multi(ops, deadlineNanos)
        .thenApply(MultiResult::ok)
        .exceptionallyCompose(failure ->
            CallException.isDenied(failure) ? completedFuture(false) : failedFuture(failure));
  }

  String markerPath() {
    return predecessor + SUFFIX;
  }

  /**
   * The queue once the signal has arrived: the waiter is the only holder, and the entries behind it
   * are unknown.
   */
  QueueSnapshot queueAfterRelease() {
    return new QueueSnapshot(Request.ALL, Optional.empty(), List.of(waiter), List.of(), 0, true, 0);
  }
}
