package dev.holdfast.redis.redlock;

import dev.holdfast.redis.script.PlainLockScripts;
import dev.holdfast.redis.script.PlainLockScripts.AcquireReply;
import dev.holdfast.redis.script.PlainLockScripts.ReleaseReply;
import dev.holdfast.spi.Serial;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Tracks the key deletions that a lock request has in flight, over all its acquisition attempts
 * (rounds). A failed round may have set the key on some nodes; "not acquired" is reported only
 * after those keys are deleted.
 *
 * <p>Confined to its request's serial executor.
 */
final class PendingDeletions {

  private final RedlockContext redlock;
  private final Serial serial;
  private final List<Runnable> onDrainedTasks = new ArrayList<>();
  private int inFlight;

  PendingDeletions(RedlockContext redlock, Serial serial) {
    this.redlock = redlock;
    this.serial = serial;
  }

  /** Deletes the key on a node if it still has the value that the given round set. */
  CompletionStage<ReleaseReply> delete(
      RedlockNode node, QuorumAcquire round, RedlockNode.ReleaseCommand release) {
    inFlight++;
    CompletionStage<ReleaseReply> deleted = deleteAfterAcquire(node, round, release);
    deleted.whenComplete((reply, failure) -> serial.run(this::onReply));
    return deleted;
  }

  /**
   * Repeats the deletion if it may have overtaken the acquire that it undoes. Commands can be
   * reordered in two ways: a script is resent after {@code NOSCRIPT}, or Netty writes a command
   * from its event loop ahead of those queued by other threads.
   */
  private CompletionStage<ReleaseReply> deleteAfterAcquire(
      RedlockNode node, QuorumAcquire round, RedlockNode.ReleaseCommand release) {
    String value = round.value();
    CompletionStage<AcquireReply> acquireInFlight = round.inFlight(node);
    CompletionStage<ReleaseReply> firstDeletion = node.release(release, value);
    if (acquireInFlight == null) {
      return firstDeletion;
    }
    return acquireInFlight
        .handle((reply, failure) -> reply instanceof PlainLockScripts.Held)
        .thenCombine(firstDeletion, (refused, reply) -> refused || reply == ReleaseReply.FREED)
        .thenCompose(keyAbsent -> keyAbsent ? firstDeletion : node.release(release, value));
  }

  private void onReply() {
    if (--inFlight == 0) {
      runDrainedTasks();
    }
  }

  /** Runs a task once no deletion is in flight, at the latest after {@code nodeTimeout}. */
  void whenDrained(Runnable task) {
    if (inFlight == 0) {
      task.run();
      return;
    }
    NodeTimeouts.Timeout timeout = redlock.nodeTimeouts().start(serial, this::runDrainedTasks);
    onDrainedTasks.add(timeout::cancel);
    onDrainedTasks.add(task);
  }

  private void runDrainedTasks() {
    List<Runnable> tasks = List.copyOf(onDrainedTasks);
    onDrainedTasks.clear();
    tasks.forEach(Runnable::run);
  }
}
