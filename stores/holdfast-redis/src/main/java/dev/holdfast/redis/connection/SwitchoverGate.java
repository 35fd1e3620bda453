package dev.holdfast.redis.connection;

import dev.holdfast.redis.driver.DriverSocket.ReplyHandler;
import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.error.TooFewReplicasException;
import dev.holdfast.redis.script.Script;
import dev.holdfast.redis.topology.ClusterRedirect;
import dev.holdfast.redis.topology.Switchover;
import dev.holdfast.store.support.Futures;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Takes one shard connection through a {@link Switchover}. While the server is suspended, script
 * calls, replies and messages wait here. They continue in order if the server stays the primary,
 * and otherwise fail with the connection, so that the calls are repeated on the new primary. The
 * client's limit on calls in flight and the suspension's time limit bound the queue. Renewals
 * bypass it if they {@linkplain RenewalSlack cannot wait}.
 *
 * <p>Thread-safe: any thread may add to the queue, and {@code draining} lets one at a time run it.
 */
final class SwitchoverGate {

  private final ShardConnection connection;
  private final Switchover switchover;
  private final Queue<Runnable> heldBack = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean draining = new AtomicBoolean();
  private final AtomicLong migrationReplies = new AtomicLong();

  SwitchoverGate(ShardConnection connection, Switchover switchover) {
    this.connection = connection;
    this.switchover = switchover;
  }

  /** Sends a call and passes on its reply, each as soon as the server is not suspended. */
  <T> CompletionStage<T> call(Script script, Supplier<CompletionStage<T>> send) {
    CompletableFuture<T> result = new CompletableFuture<>();
    if (isOpen()) {
      forwardReply(script, send.get(), result);
    } else {
      holdBack(() -> forwardReply(script, send.get(), result));
    }
    return result;
  }

  private <T> void forwardReply(
      Script script, CompletionStage<T> reply, CompletableFuture<T> result) {
    ReplyHandler<T> handler = ReplyHandler.completing(result);
    reply.whenComplete((value, failure) -> {
      // Only its own reply can show that a release found the lock still held.
      if (failure != null || script == Script.RELEASE_LOCK || isOpen()) {
        handler.accept(value, failure);
      } else {
        holdBack(() -> handler.accept(value, connection.failureCause()));
      }
    });
  }

  /** Delivers a message, which may be a grant, unless its server is replaced first. */
  void deliver(Runnable message) {
    if (isOpen()) {
      message.run();
    } else {
      holdBack(() -> {
        if (!connection.isDown()) {
          message.run();
        }
      });
    }
  }

  boolean isOpen() {
    return heldBack.isEmpty() && !switchover.isSuspended(connection.server());
  }

  private void holdBack(Runnable action) {
    heldBack.add(action);
    drain();
  }

  /** Runs the queue if the suspension has ended or the connection has failed. */
  void drain() {
    while (canDrain() && draining.compareAndSet(false, true)) {
      try {
        if (canDrain()) {
          runFirst();
        }
      } finally {
        draining.set(false);
      }
    }
  }

  /** Removes the action only afterwards, so that no other thread overtakes it. */
  private void runFirst() {
    try {
      heldBack.element().run();
    } finally {
      heldBack.remove();
    }
  }

  private boolean canDrain() {
    return !heldBack.isEmpty()
        && (connection.isDown() || !switchover.isSuspended(connection.server()));
  }

  /** Records a switchover if the error shows that the server is handing the shard over. */
  void onError(Throwable error) {
    Optional<ClusterRedirect> redirect = ClusterRedirect.of(error, connection.server());
    if (RedisErrors.isSlotMigrating(error)
        || (redirect.isPresent() && !redirect.get().permanent())) {
      // Only the first reply counts, so that callers fail fast if the migration is stuck.
      if (migrationReplies.getAndIncrement() == 0) {
        switchover.observe();
      }
    } else if (redirect.isPresent()
        || RedisErrors.isReplicaError(error)
        || RedisErrors.serverError(error).orElse("").startsWith("UNBLOCKED")) {
      switchover.observe();
    }
  }

  void onReplaced() {
    switchover.observe();
  }

  long migrationReplies() {
    return migrationReplies.get();
  }

  /** Makes a lack of replicas temporary while they reconnect to a new primary. */
  Throwable onReplicationFailure(Throwable failure) {
    onError(failure);
    Throwable cause = Futures.cause(failure);
    return cause instanceof TooFewReplicasException
            && switchover.isRecent()
            && connection.node().serverInfo().wasPromoted()
        ? new ConnectionDownException("after a change of primary, " + cause.getMessage())
        : failure;
  }
}
