package dev.holdfast.redis.flow;

import dev.holdfast.spi.Serial;
import dev.holdfast.store.support.Futures;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Runs a bounded number of asynchronous tasks at a time, in FIFO order. At most one task per key
 * waits, so the keys bound the queue.
 *
 * <p>Thread-safe; the fields are confined to the serial executor. A task starts on a thread that
 * submits one or completes one, and must not block. It handles its own failures.
 */
public final class Window<K> {

  private final int size;
  private final Serial serial = new Serial();
  private final Map<K, Supplier<? extends CompletionStage<?>>> waiting = new LinkedHashMap<>();
  private int running;

  /** Creates a window for {@code size} tasks. */
  public Window(int size) {
    this.size = size;
  }

  /** Queues a task. It replaces the key's waiting task, and takes its place. */
  public void submit(K key, Supplier<? extends CompletionStage<?>> task) {
    serial.run(
        () -> {
          waiting.put(key, task);
          startNext();
        });
  }

  /** Drops the key's task unless it has started. */
  public void cancel(K key) {
    serial.run(() -> waiting.remove(key));
  }

  private void startNext() {
    if (running == size || waiting.isEmpty()) {
      return;
    }
    Iterator<Supplier<? extends CompletionStage<?>>> oldest = waiting.values().iterator();
    Supplier<? extends CompletionStage<?>> task = oldest.next();
    oldest.remove();
    running++;
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    Futures.pass(() -> task.get().thenApply(result -> true), done);
    var unused = done.whenComplete((result, failure) -> serial.run(this::finished));
  }

  private void finished() {
    running--;
    startNext();
  }
}
