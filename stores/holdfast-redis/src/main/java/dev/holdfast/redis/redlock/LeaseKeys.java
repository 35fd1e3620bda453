package dev.holdfast.redis.redlock;

import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.Serial;
import java.time.Duration;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Extends, restores and releases the keys of one lease, one key per Redlock node. It covers every
 * key that one acquisition attempt (round) has set or may have set.
 *
 * <p>A key that a node has lost is restored after a successful renewal. The restoring command may
 * arrive after another client has acquired and released the lock. The restored key is therefore
 * <i>unverified</i>, and does not count towards a quorum until a later extension has reached a
 * quorum on the other nodes.
 *
 * <p>Confined to its request's serial executor.
 */
final class LeaseKeys {

  /** Time for the losers of a split vote to release their keys. */
  private static final Duration REPAIR_DELAY = Duration.ofMillis(200);

  private final RedlockContext redlock;
  private final Serial serial;
  private final String lockName;
  private final LeaseValidity validity;
  private final PendingDeletions deletions;
  private final QuorumAcquire round;
  private final SerialTimer repairTimer;
  private final BitSet mayHaveKey = new BitSet();
  private final BitSet unverifiedNodes = new BitSet();
  // At most one restoration per node is in flight, so none can arrive after its verification.
  private final BitSet restoringNodes = new BitSet();
  private KeyCommands commands;
  // The commands with the last minimum hold that a quorum confirmed. The release reverts to these,
  // so that an unconfirmed minimum hold does not keep the lock held.
  private KeyCommands confirmedCommands;
  private boolean released;

  /**
   * Takes over the keys of a finished round.
   *
   * @param validity updated after each successful extension
   */
  LeaseKeys(
      RedlockContext redlock,
      Serial serial,
      String lockName,
      LeaseValidity validity,
      PendingDeletions deletions,
      QuorumAcquire finishedRound) {
    this.redlock = redlock;
    this.serial = serial;
    this.lockName = lockName;
    this.validity = validity;
    this.deletions = deletions;
    this.round = finishedRound;
    this.commands =
        new KeyCommands(redlock, redlock.key(lockName), finishedRound, validity.ttlMillis());
    this.confirmedCommands = commands;
    this.repairTimer = new SerialTimer(redlock, serial);
    redlock
        .nodes()
        .forEach(node -> mayHaveKey.set(node.index(), finishedRound.mayHaveKey(node.index())));
  }

  String value() {
    return round.value();
  }

  /** The counter value from which the lease's fencing token is derived, if the round was won. */
  long sequence() {
    return round.sequence();
  }

  /** Sets the expiry of the keys; if a quorum still had them, restores those that are missing. */
  void extend(Consumer<QuorumExtend.Result> onResult) {
    extend(onResult, this::restore);
  }

  private void extend(
      Consumer<QuorumExtend.Result> onResult, BiConsumer<RedlockNode, ShardConnection> restore) {
    long millis = validity.extensionMillis();
    long startNanos = redlock.now();
    new QuorumExtend(
            redlock,
            serial,
            lockName,
            unverifiedNodes::get,
            restore,
            result -> {
              if (result instanceof QuorumExtend.Result.Extended) {
                validity.recordWriteIfNewer(startNanos, millis);
              }
              onResult.accept(result);
            })
        .start(commands, millis);
  }

  /**
   * Replaces the minimum hold, the time for which the keys remain even after the release, by
   * sending an extension that includes it.
   */
  void holdAtLeast(Duration minimum, Consumer<QuorumExtend.Result> onResult) {
    KeyCommands proposed = commands.withMinimumHold(minimum, validity.ttlMillis());
    commands = proposed;
    if (minimum.isZero()) {
      // A zero duration cancels the minimum hold. If the extension fails, the release cancels it
      // instead.
      confirmedCommands = proposed;
    }
    if (!isLive()) {
      onResult.accept(new QuorumExtend.Result.Lost());
      return;
    }
    extend(result -> {
      if (!released
          && result instanceof QuorumExtend.Result.Extended
          && proposed.minimumHoldVersion() > confirmedCommands.minimumHoldVersion()) {
        confirmedCommands = proposed;
      }
      onResult.accept(released ? new QuorumExtend.Result.Lost() : result);
    });
  }

  /** Makes the lease time last at least this long from now, and stores it as the keys' expiry. */
  void extendLeaseTime(Duration leaseTime, Consumer<QuorumExtend.Result> onResult) {
    if (released || validity.isLeaseTimeOver()) {
      onResult.accept(new QuorumExtend.Result.Lost());
      return;
    }
    validity.extendLeaseTime(leaseTime);
    commands = commands.withNextVersion();
    extend(onResult);
  }

  /**
   * Schedules an early extension, which sets the key on the nodes where competing clients had won.
   * Otherwise the lease could depend on a bare majority until the next renewal.
   */
  void scheduleRepair() {
    if (redlock.nodes().size() > redlock.quorum()) {
      repairTimer.set(
          REPAIR_DELAY,
          () -> {
            if (round.wasContested() && isLive()) {
              // The result is ignored; the next renewal reports any loss.
              extend(result -> {});
            }
          });
    }
  }

  private boolean isLive() {
    return !released && validity.isValid() && !validity.isLeaseTimeOver();
  }

  private void restore(RedlockNode node, ShardConnection connection) {
    int index = node.index();
    if (!isLive() || restoringNodes.get(index)) {
      return;
    }
    mayHaveKey.set(index);
    unverifiedNodes.set(index);
    restoringNodes.set(index);
    node.track(commands.extend(connection, validity.extensionMillis(), /* restore= */ true))
        .whenComplete((reply, failure) -> serial.run(() -> verify(index, failure == null)));
  }

  /**
   * Verifies a restored key with another extension. If that fails, the next successful renewal
   * restores the key again.
   */
  private void verify(int index, boolean replied) {
    if (released) {
      // The release may have overtaken the restoration, so delete the restored key.
      var _ = deletions.delete(redlock.nodes().get(index), round, commands::release);
    }
    if (!replied || !isLive()) {
      restoringNodes.clear(index);
      return;
    }
    extend(
        result -> {
          restoringNodes.clear(index);
          if (result instanceof QuorumExtend.Result.Extended) {
            unverifiedNodes.clear(index);
          }
        },
        (node, connection) -> {});
  }

  /** Deletes all keys without waiting for confirmation. */
  void releaseInBackground() {
    released = true;
    for (RedlockNode node : redlock.nodes()) {
      if (mayHaveKey.get(node.index())) {
        var _ = deletions.delete(node, round, commands::release);
      }
    }
  }

  /** Deletes all keys; completes when {@link QuorumRelease} has confirmed the release. */
  CompletableFuture<ReleaseAnswer> release() {
    released = true;
    repairTimer.cancel();
    commands = commands.revertedTo(confirmedCommands);
    return new QuorumRelease(redlock, serial, lockName, unverifiedNodes::get)
        .start(mayHaveKey, node -> deletions.delete(node, round, commands::release));
  }
}
