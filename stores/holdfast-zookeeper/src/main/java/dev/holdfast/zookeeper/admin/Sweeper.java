package dev.holdfast.zookeeper.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.store.codec.KeyValueCodec;
import dev.holdfast.store.support.Futures;
import dev.holdfast.zookeeper.client.SessionCalls;
import dev.holdfast.zookeeper.latch.LatchRound;
import dev.holdfast.zookeeper.layout.NodePaths;
import dev.holdfast.zookeeper.queue.QueueReader;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;

/**
 * Deletes leftover persistent nodes: the minimum holds of closed clients, and ended latches.
 * ZooKeeper cannot expire them, and no later request may come to clean them up. Resource names are
 * spread over hash buckets (see {@link NodePaths#BUCKETS}). The sweeper visits one bucket per
 * minute, on the timer thread, while the client has a session. A failed deletion is retried in the
 * next pass.
 */
public final class Sweeper {
  private static final long INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  private final Scheduler scheduler;
  private final Supplier<Optional<SessionCalls>> session;
  private volatile Scheduler.Timer timer = () -> {};
  private volatile boolean closed;

  /** Creates a sweeper that uses any session that is open at the time of each sweep. */
  public Sweeper(Scheduler scheduler, Supplier<Optional<SessionCalls>> session) {
    this.scheduler = scheduler;
    this.session = session;
  }

  /** Starts at a random bucket, so that clients share the work. */
  public void start() {
    schedule(ThreadLocalRandom.current().nextInt(NodePaths.BUCKETS));
  }

  private void schedule(int bucket) {
    timer.cancel();
    if (!closed) {
      timer =
          scheduler.schedule(
              () -> {
                schedule(bucket + 1);
                var _ =
                    session
                        .get()
                        .map(calls -> sweep(calls, HexFormat.of().toHexDigits((byte) bucket)));
              },
              INTERVAL_NANOS);
    }
  }

  /** Sweeps one bucket, one resource at a time. */
  public static CompletableFuture<Void> sweep(SessionCalls calls, String bucket) {
    return Futures.forEach(
        List.of(ResourceKind.LOCK, ResourceKind.LATCH),
        kind ->
            calls
                .children(calls.paths().of(kind) + "/" + bucket, calls.deadline())
                .thenCompose(names -> {
                  CompletableFuture<Void> done = completedFuture(null);
                  for (String name : names) {
                    done =
                        done.thenCompose(previous ->
                            sweep(calls, new ResourceId(kind, KeyValueCodec.decode(name)))
                                .exceptionally(failure -> null));
                  }
                  return done;
                }));
  }

  private static CompletableFuture<Void> sweep(SessionCalls calls, ResourceId resource) {
    return resource.kind() == ResourceKind.LOCK
        ? new QueueReader(calls, resource, calls.deadline()).deleteExpiredMinimumHolds()
        : LatchRound.read(calls, resource, calls.deadline())
            .thenCompose(round ->
                round.isPresent() ? round.get().deleteIfExpired(calls) : completedFuture(null));
  }

  /** Stops sweeping. */
  public void close() {
    closed = true;
    timer.cancel();
  }
}
