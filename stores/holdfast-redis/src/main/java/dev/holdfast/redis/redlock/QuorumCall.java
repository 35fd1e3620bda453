package dev.holdfast.redis.redlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.spi.Serial;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One operation that is sent to the nodes in parallel. This class fans it out, runs the node
 * timeout and collects the failures; each subclass has its own rule for the outcome.
 *
 * <p>Confined to a serial executor, on which the call must be started. Replies and timeouts are
 * queued on it, so none is handled before the fan-out is complete.
 */
abstract sealed class QuorumCall permits QuorumAcquire, QuorumExtend, QuorumInspect, QuorumRelease {

  final RedlockContext redlock;
  final Serial serial;
  final String lockName;

  /** The reasons why nodes do not count towards the quorum. */
  final List<HoldfastException> failures = new ArrayList<>();

  /** The nodes that were sent a command and have not replied since. */
  final BitSet pending = new BitSet();

  private NodeTimeouts.@Nullable Timeout timeout;
  private boolean finished;

  QuorumCall(RedlockContext redlock, Serial serial, String lockName) {
    this.redlock = redlock;
    this.serial = serial;
    this.lockName = lockName;
  }

  /**
   * Finishes the call if the replies so far determine its outcome. Runs after each reply until the
   * call has finished.
   */
  abstract void decide();

  /** Called if the node timeout expires before the call has finished. */
  abstract void onTimeout();

  /** Starts the node timeout and visits each node. A node counts as failed if its action throws. */
  final void fanOut(Consumer<RedlockNode> action) {
    restartTimeout();
    for (RedlockNode node : redlock.nodes()) {
      try {
        action.accept(node);
      } catch (HoldfastException unavailable) {
        failures.add(unavailable);
      }
    }
  }

  /** Passes a command's reply or failure to the handler, even if the call has finished by then. */
  final <T> void expectReply(
      RedlockNode node,
      CompletionStage<T> command,
      BiConsumer<@Nullable T, @Nullable Throwable> handler) {
    pending.set(node.index());
    command.whenComplete((reply, failure) ->
        serial.run(() -> {
          pending.clear(node.index());
          handler.accept(reply, failure);
          unlessFinished(this::decide);
        }));
  }

  final void restartTimeout() {
    cancelTimeout();
    timeout = redlock.nodeTimeouts().start(serial, () -> unlessFinished(this::onTimeout));
  }

  private void cancelTimeout() {
    if (timeout != null) {
      timeout.cancel();
    }
  }

  private void unlessFinished(Runnable action) {
    if (!finished) {
      action.run();
    }
  }

  /**
   * Marks the call as finished and cancels its timeout. Must be called before the result is
   * delivered.
   */
  final void markFinished() {
    finished = true;
    cancelTimeout();
  }

  final boolean isFinished() {
    return finished;
  }

  final void addFailure(RedlockNode node, Throwable failure) {
    failures.add(redlock.nodeFailure(node, failure, lockName));
  }

  final void addFailure(String reason) {
    failures.add(redlock.unavailable(reason));
  }

  final HoldfastException noQuorum(int available) {
    return redlock.noQuorum(available, failures, lockName);
  }
}
