package dev.holdfast.redis.topology;

import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.server.ServerInfo;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreContext;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Confirms that a primary has not been replaced. One that is cut off finds that out late in a
 * Cluster, and never under Sentinel. Until then, it would open and renew sessions.
 *
 * <p>Either of two proofs is enough, so neither dead replicas nor dead witnesses alone cost a
 * lease: every replica has acknowledged the server's last write, or the {@link Witnesses} name it.
 * One replica would not do, because another may have been promoted.
 *
 * <p>Has no mutable state, and runs on network threads and the timer.
 */
public final class PrimaryConfirmation {

  /** Replicas acknowledge once a second. */
  private static final long REPLICAS_WAIT_NANOS = Duration.ofMillis(1_500).toNanos();

  private static final long POLL_MIN_NANOS = Duration.ofMillis(100).toNanos();

  private final Witnesses witnesses;
  private final RedisErrors errors;
  private final StoreContext context;

  public PrimaryConfirmation(Witnesses witnesses, RedisErrors errors, StoreContext context) {
    this.witnesses = witnesses;
    this.errors = errors;
    this.context = context;
  }

  /** See {@link PrimaryLocator#confirm}. */
  public CompletionStage<Void> confirm(
      Endpoint server, Supplier<CompletionStage<ServerInfo>> replication, Duration patience) {
    return replication
        .get()
        .thenCompose(info -> new Attempt(server, replication, info, patience).start());
  }

  private CompletionStage<Void> delay(long nanos) {
    CompletableFuture<Void> due = new CompletableFuture<>();
    var _ = context.scheduler().schedule(() -> due.complete(null), nanos);
    return due;
  }

  private final class Attempt {
    private final Endpoint server;
    private final Supplier<CompletionStage<ServerInfo>> replication;
    private final ServerInfo afterWrite;
    private final long patienceNanos;
    private final long startNanos = context.time().nanos();
    private final CompletableFuture<Void> result = new CompletableFuture<>();

    Attempt(
        Endpoint server,
        Supplier<CompletionStage<ServerInfo>> replication,
        ServerInfo afterWrite,
        Duration patience) {
      this.server = server;
      this.replication = replication;
      this.afterWrite = afterWrite;
      this.patienceNanos = Math.min(patience.toNanos(), REPLICAS_WAIT_NANOS);
    }

    CompletionStage<Void> start() {
      CompletionStage<Boolean> byReplicas =
          awaitReplicas(afterWrite, startNanos).thenApply(this::record);
      // Asking costs a connection to each witness, but also updates the number of replicas.
      CompletionStage<Boolean> byWitnesses =
          afterWrite.replicas() != witnesses.replicasOf(server)
              ? witnesses.confirm(server)
              : delay(patienceNanos)
                  .thenCompose(due -> result.isDone() ? no() : witnesses.confirm(server));
      byWitnesses
          .thenApply(this::record)
          .thenAcceptBoth(
              byReplicas,
              (first, second) -> {
                if (!first && !second) {
                  String problem = "may have been replaced: neither all its replicas nor ";
                  result.completeExceptionally(
                      errors
                          .forServer(server)
                          .unavailable(problem + witnesses.describeMissingVotes(), "", null));
                }
              });
      return result;
    }

    private boolean record(boolean confirmed) {
      if (confirmed) {
        result.complete(null);
      }
      return confirmed;
    }

    /** The last reading is requested after the wait, so that a slow link does not shorten it. */
    private CompletionStage<Boolean> awaitReplicas(ServerInfo info, long requestedNanos) {
      int expected = Math.max(witnesses.replicasOf(server), afterWrite.replicas());
      if (!info.replica() && info.replicasAt(afterWrite.replicationOffset()) >= expected) {
        return CompletableFuture.completedFuture(true);
      }
      return requestedNanos - startNanos >= REPLICAS_WAIT_NANOS
          ? no()
          : delay(Math.max(POLL_MIN_NANOS, patienceNanos / 4)).thenCompose(due -> poll());
    }

    private CompletionStage<Boolean> poll() {
      long nowNanos = context.time().nanos();
      return result.isDone()
          ? no()
          : replication
              .get()
              .thenCompose(info -> awaitReplicas(info, nowNanos))
              .exceptionally(failure -> false);
    }

    private static CompletionStage<Boolean> no() {
      return CompletableFuture.completedFuture(false);
    }
  }
}
