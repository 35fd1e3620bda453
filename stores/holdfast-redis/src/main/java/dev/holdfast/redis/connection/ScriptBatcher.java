package dev.holdfast.redis.connection;

import dev.holdfast.redis.driver.DriverSocket;
import dev.holdfast.redis.error.ScriptFailedException;
import dev.holdfast.redis.script.LockCallBatch;
import dev.holdfast.redis.script.Script;
import dev.holdfast.redis.script.ScriptRunner;
import dev.holdfast.store.support.CallBurst;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Sends the script calls of a shard connection in order. The network thread drains a queue of
 * calls, and combines consecutive acquires and releases, extensions or checks into one batch. No
 * call waits for a timer or an earlier reply; those of a {@link CallBurst} wait for its end.
 *
 * <p>Any thread may add to the queue; {@code drainScheduled} ensures that only one drain runs at a
 * time. The drain runs on the connection's event loop, which has to perform every write anyway.
 */
final class ScriptBatcher implements ScriptRunner {
  /** Below this size, a batch costs the server more than separate calls. */
  private static final int BATCH_MIN = 4;

  /** Lets the event loop flush and read while a long backlog is sent. */
  private static final int CALLS_PER_DRAIN_MAX = 4 * LockCallBatch.MAX_OPERATIONS;

  private final ScriptRunner unbatchedRunner;
  private final Executor eventLoop;
  private final Queue<QueuedCall> queue = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean drainScheduled = new AtomicBoolean();
  // One instance, so that a burst runs it once.
  private final Runnable flush = this::scheduleDrain;

  // False until the first batchable call. Until then the queue is empty, so calls can bypass it
  // without being reordered.
  private volatile boolean queueInUse;

  private interface QueuedCall {
    void sendUnbatched(ScriptRunner runner);
  }

  // Records are never compared, so array identity does not matter.
  @SuppressWarnings("ArrayRecordComponent")
  private record StringCall(
      Script script, String[] keys, String[] arguments, CompletableFuture<String> reply)
      implements QueuedCall {
    @Nullable Script batchScript() {
      return LockCallBatch.scriptFor(script, arguments);
    }

    @Override
    public void sendUnbatched(ScriptRunner runner) {
      runner
          .run(script, keys, arguments)
          .whenComplete(DriverSocket.ReplyHandler.completing(reply)::accept);
    }
  }

  /**
   * Creates a batcher. {@code unbatchedRunner} must report failures through its stages, and never
   * throw.
   */
  ScriptBatcher(ScriptRunner unbatchedRunner, Executor eventLoop) {
    this.unbatchedRunner = unbatchedRunner;
    this.eventLoop = eventLoop;
  }

  @Override
  public CompletionStage<String> run(Script script, String[] keys, String... arguments) {
    if (!queueInUse) {
      if (LockCallBatch.scriptFor(script, arguments) == null) {
        return unbatchedRunner.run(script, keys, arguments);
      }
      queueInUse = true;
    }
    StringCall call = new StringCall(script, keys, arguments, new CompletableFuture<>());
    queue.add(call);
    CallBurst.flush(flush);
    return call.reply();
  }

  @Override
  public CompletionStage<List<String>> runForList(
      Script script, String[] keys, String... arguments) {
    if (!queueInUse) {
      return unbatchedRunner.runForList(script, keys, arguments);
    }
    CompletableFuture<List<String>> reply = new CompletableFuture<>();
    queue.add(runner ->
        runner
            .runForList(script, keys, arguments)
            .whenComplete(DriverSocket.ReplyHandler.completing(reply)::accept));
    scheduleDrain();
    return reply;
  }

  private void scheduleDrain() {
    while (!drainScheduled.get() && !queue.isEmpty() && drainScheduled.compareAndSet(false, true)) {
      try {
        eventLoop.execute(() -> {
          drain();
          scheduleDrain();
        });
        return;
      } catch (RejectedExecutionException closed) {
        // The event loop has shut down and the connection is closed, so draining here only fails
        // the queued calls.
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

  /**
   * Sends the first queued call, together with the following calls that fit in its batch. Returns
   * the number of calls sent.
   */
  private int sendNext() {
    QueuedCall head = queue.remove();
    if (queue.isEmpty() || !(head instanceof StringCall first) || first.batchScript() == null) {
      head.sendUnbatched(unbatchedRunner);
      return 1;
    }
    Script batchScript = Objects.requireNonNull(first.batchScript());
    List<StringCall> calls = new ArrayList<>();
    calls.add(first);
    while (calls.size() < LockCallBatch.MAX_OPERATIONS
        && queue.peek() instanceof StringCall next
        && next.batchScript() == batchScript
        && LockCallBatch.haveSameSession(first.arguments(), next.arguments())) {
      queue.remove();
      calls.add(next);
    }
    if (calls.size() < BATCH_MIN) {
      calls.forEach(call -> call.sendUnbatched(unbatchedRunner));
    } else {
      LockCallBatch batch = new LockCallBatch(batchScript);
      calls.forEach(call -> batch.add(call.keys(), call.arguments()));
      batch
          .call(unbatchedRunner)
          .whenComplete((replies, failure) -> {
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
   * Completes the calls of a batch. A call without a reply is resent unbatched, so that it receives
   * its own error or redirect. This is safe because the call is idempotent and the server has
   * finished the batch.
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
