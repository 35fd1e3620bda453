package dev.holdfast.redis.connection;

import dev.holdfast.redis.driver.DriverChannel;
import dev.holdfast.redis.error.ScriptFailedException;
import dev.holdfast.redis.script.BatchLocks;
import dev.holdfast.redis.script.Script;
import dev.holdfast.redis.script.ScriptRunner;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Sends the script calls of a shard connection in order, and batches the acquires and releases that
 * are queued when the network thread reaches them. Nothing waits for a timer or an earlier reply.
 *
 * <p>Any thread adds to the queue; {@code drainScheduled} admits one drain at a time. The drain
 * runs on the connection's event loop, to which every write has to be passed anyway.
 */
final class ScriptBatcher implements ScriptRunner {
  /** Fewer calls cost the server more as a batch than on their own. */
  private static final int BATCH_MIN = 4;

  /** Lets the event loop flush and read while a long backlog is sent. */
  private static final int CALLS_PER_DRAIN_MAX = 4 * BatchLocks.MAX_OPERATIONS;

  private final ScriptRunner unbatchedRunner;
  private final Executor eventLoop;
  private final Queue<QueuedCall> queue = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean drainScheduled = new AtomicBoolean();

  // Until the first call that can be batched, there is no order to keep and the queue is bypassed.
  private volatile boolean queueInUse;

  private interface QueuedCall {
    void sendUnbatched(ScriptRunner runner);
  }

  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  private record StringCall(
      Script script, String[] keys, String[] arguments, CompletableFuture<String> reply)
      implements QueuedCall {
    @Override
    public void sendUnbatched(ScriptRunner runner) {
      runner
          .run(script, keys, arguments)
          .whenComplete(DriverChannel.ReplyHandler.completing(reply)::accept);
    }
  }

  /** The runner must report failures through its stages, and never throw. */
  ScriptBatcher(ScriptRunner unbatchedRunner, Executor eventLoop) {
    this.unbatchedRunner = unbatchedRunner;
    this.eventLoop = eventLoop;
  }

  @Override
  public CompletionStage<String> run(Script script, String[] keys, String... arguments) {
    if (!queueInUse) {
      if (!BatchLocks.supports(script)) {
        return unbatchedRunner.run(script, keys, arguments);
      }
      queueInUse = true;
    }
    StringCall call = new StringCall(script, keys, arguments, new CompletableFuture<>());
    queue.add(call);
    scheduleDrain();
    return call.reply();
  }

  @Override
  public CompletionStage<List<String>> list(Script script, String[] keys, String... arguments) {
    if (!queueInUse) {
      return unbatchedRunner.list(script, keys, arguments);
    }
    CompletableFuture<List<String>> reply = new CompletableFuture<>();
    queue.add(
        runner ->
            runner
                .list(script, keys, arguments)
                .whenComplete(DriverChannel.ReplyHandler.completing(reply)::accept));
    scheduleDrain();
    return reply;
  }

  private void scheduleDrain() {
    while (!drainScheduled.get() && !queue.isEmpty() && drainScheduled.compareAndSet(false, true)) {
      try {
        eventLoop.execute(
            () -> {
              drain();
              scheduleDrain();
            });
        return;
      } catch (RejectedExecutionException closed) {
        // The connection has ended with its event loop, so this only fails the calls.
        drain();
      }
    }
  }

  private void drain() {
    try {
      for (int sent = 0; sent < CALLS_PER_DRAIN_MAX && !queue.isEmpty(); ) {
        sent += sendNext();
      }
    } finally {
      drainScheduled.set(false);
    }
  }

  /** Sends the first call and those that can join it. Returns their number. */
  private int sendNext() {
    QueuedCall head = queue.remove();
    if (queue.isEmpty()
        || !(head instanceof StringCall first)
        || !BatchLocks.supports(first.script())) {
      head.sendUnbatched(unbatchedRunner);
      return 1;
    }
    List<StringCall> calls = new ArrayList<>();
    calls.add(first);
    while (calls.size() < BatchLocks.MAX_OPERATIONS
        && queue.peek() instanceof StringCall next
        && BatchLocks.supports(next.script())
        && BatchLocks.sameCaller(first.arguments(), next.arguments())) {
      queue.remove();
      calls.add(next);
    }
    if (calls.size() < BATCH_MIN) {
      calls.forEach(call -> call.sendUnbatched(unbatchedRunner));
    } else {
      BatchLocks batch = new BatchLocks();
      calls.forEach(call -> batch.add(call.keys(), call.arguments()));
      batch
          .call(unbatchedRunner)
          .whenComplete(
              (replies, failure) -> {
                if (failure == null) {
                  completeOrResend(calls, replies);
                } else if (failure instanceof ScriptFailedException) {
                  completeOrResend(calls, List.of());
                } else {
                  calls.forEach(call -> call.reply().completeExceptionally(failure));
                }
              });
    }
    return calls.size();
  }

  /**
   * A call without a reply is repeated alone, so that it gets its own error or redirect. That is
   * safe: it is idempotent, and the server has finished the batch.
   */
  private void completeOrResend(List<StringCall> calls, List<String> replies) {
    for (int i = 0; i < calls.size(); i++) {
      if (i < replies.size() && !replies.get(i).isEmpty()) {
        calls.get(i).reply().complete(replies.get(i));
      } else {
        calls.get(i).sendUnbatched(unbatchedRunner);
      }
    }
  }
}
