package dev.holdfast.redis.replication;

import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.error.TooFewReplicasException;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.server.ServerInfo;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.TimeSource;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Waits until enough replicas have the writes to a server, for all shards on one node connection.
 *
 * <p>{@code WAIT} covers only the last write of its own connection, and blocks the commands behind
 * it. It therefore runs on a separate connection, after a dummy write called the marker.
 * Replication is ordered, so a replica with the marker has every earlier write of any connection.
 * The marker must be a write: newer servers track a connection's last write rather than its last
 * command, so without a write {@code WAIT} would succeed trivially.
 *
 * <p>Pending confirmations are batched into rounds of one {@code WAIT} each. One round is in flight
 * at a time, and new confirmations join the next. A round ends at the latest when its oldest
 * confirmation times out. The other confirmations continue in the next round, so each completes
 * within the timeout plus a round trip.
 *
 * <p>{@code WAIT} blocks even when too few replicas are connected, so each round also queries their
 * number. Normally that query is pipelined with {@code WAIT}. If too few are connected, the
 * connection is closed to abandon the blocked {@code WAIT}. Until a round succeeds again, {@code
 * WAIT} is then sent only after the query reports enough replicas.
 *
 * <p>The state is one immutable record in an atomic reference. Only the round in flight accesses
 * the other mutable fields.
 */
public final class ReplicationWaiter {

  private static final Logger LOGGER = System.getLogger(ReplicationWaiter.class.getName());

  /** A confirmation with less time left than this counts as timed out. */
  private static final long MIN_REMAINING_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private record PendingConfirmation(
      ReplicaWaitConnection.Marker marker, long sinceNanos, CompletableFuture<Void> result) {

    PendingConfirmation restartedAt(long nanos) {
      return new PendingConfirmation(marker, nanos, result);
    }
  }

  /** How many replicas are connected, and how many have confirmed the marker. */
  private record ReplicaCount(int connected, long confirmed) {}

  /**
   * The pending confirmations and the connection.
   *
   * @param queued the confirmations of the next round
   * @param inFlight the confirmations of the round in flight; empty if there is none
   * @param connection the {@code WAIT} connection; null if there is none
   * @param closeCause why this instance was closed; null until then
   */
  private record State(
      List<PendingConfirmation> queued,
      List<PendingConfirmation> inFlight,
      @Nullable ReplicaWaitConnection connection,
      @Nullable Throwable closeCause) {

    State withQueued(PendingConfirmation pending) {
      return closeCause == null
          ? new State(concat(queued, List.of(pending)), inFlight, connection, null)
          : this;
    }

    State startingRound() {
      return inFlight.isEmpty() ? new State(List.of(), queued, connection, closeCause) : this;
    }

    State finishingRound(List<PendingConfirmation> retries) {
      return new State(
          closeCause == null ? concat(retries, queued) : List.of(),
          List.of(),
          connection,
          closeCause);
    }

    State withConnection(@Nullable ReplicaWaitConnection next) {
      return new State(queued, inFlight, closeCause == null ? next : null, closeCause);
    }

    State close(Throwable cause) {
      return closeCause == null ? new State(List.of(), inFlight, null, cause) : this;
    }

    private static List<PendingConfirmation> concat(
        List<PendingConfirmation> first, List<PendingConfirmation> second) {
      return Stream.concat(first.stream(), second.stream()).toList();
    }
  }

  private final int requiredReplicas;
  private final Duration timeout;
  private final TimeSource time;
  private final Supplier<CompletionStage<ReplicaWaitConnection>> connector;

  private final AtomicReference<State> state =
      new AtomicReference<>(new State(List.of(), List.of(), null, null));

  // Volatile, because successive rounds may run on different threads.
  private volatile boolean checkReplicasFirst = true;
  private volatile boolean warned;

  /**
   * Does not connect yet.
   *
   * @param connector opens a connection to the same server process
   */
  public ReplicationWaiter(
      RedisOptions options,
      TimeSource time,
      Supplier<CompletionStage<ReplicaWaitConnection>> connector) {
    this.requiredReplicas = options.minReplicas();
    this.timeout = options.minReplicasTimeout();
    this.time = time;
    this.connector = connector;
  }

  /** Completes when enough replicas have every write that the server has acknowledged so far. */
  public CompletableFuture<Void> awaitReplication(ReplicaWaitConnection.Marker marker) {
    PendingConfirmation pending =
        new PendingConfirmation(marker, time.nanos(), new CompletableFuture<>());
    Throwable closeCause = state.updateAndGet(current -> current.withQueued(pending)).closeCause();
    if (closeCause != null) {
      return CompletableFuture.failedFuture(closeCause);
    }
    startRound();
    return pending.result();
  }

  /** Starts a round for all queued confirmations, unless a round is in flight. */
  private void startRound() {
    State before = state.getAndUpdate(State::startingRound);
    if (!before.inFlight().isEmpty() || before.queued().isEmpty()) {
      return;
    }
    ReplicaWaitConnection connection = before.connection();
    if (connection != null && !connection.isDown()) {
      sendRound(connection, before.queued());
    } else {
      connectAndSend(before.queued());
    }
  }

  private void connectAndSend(List<PendingConfirmation> confirmations) {
    connector
        .get()
        .whenComplete((created, failure) -> {
          if (failure != null) {
            finishRound(confirmations, Map.of(), null, failure);
            return;
          }
          Throwable closeCause =
              state.updateAndGet(current -> current.withConnection(created)).closeCause();
          if (closeCause != null) {
            created.fail(closeCause);
            finishRound(confirmations, Map.of(), null, closeCause);
            return;
          }
          checkReplicasFirst = true;
          // Connecting does not count against the replicas' timeout.
          long nowNanos = time.nanos();
          sendRound(
              created,
              confirmations.stream().map(pending -> pending.restartedAt(nowNanos)).toList());
        });
  }

  private void sendRound(
      ReplicaWaitConnection connection, List<PendingConfirmation> confirmations) {
    Map<ReplicaWaitConnection.Marker, CompletableFuture<Boolean>> markerWrites = new HashMap<>();
    confirmations.forEach(
        pending -> markerWrites.computeIfAbsent(pending.marker(), connection::writeMarker));
    CompletableFuture<ServerInfo> replication = connection.replicationInfo();
    CompletableFuture<ReplicaCount> count = new CompletableFuture<>();
    boolean pipelined = !checkReplicasFirst;
    if (pipelined) {
      sendWait(connection, confirmations, replication, count);
    }
    var _ =
        replication.whenComplete((info, failure) -> {
          if (failure != null) {
            count.completeExceptionally(failure);
          } else if (info.replicas() < requiredReplicas) {
            checkReplicasFirst = true;
            if (pipelined) {
              state.updateAndGet(current -> current.withConnection(null));
            }
            count.complete(new ReplicaCount(info.replicas(), 0));
            if (pipelined) {
              connection.fail(new ConnectionDownException("too few replicas are connected"));
            }
          } else if (!pipelined) {
            sendWait(connection, confirmations, replication, count);
          }
        });
    var unusedFinish =
        count.whenComplete(
            (counted, failure) -> finishRound(confirmations, markerWrites, counted, failure));
  }

  private void sendWait(
      ReplicaWaitConnection connection,
      List<PendingConfirmation> confirmations,
      CompletableFuture<ServerInfo> replication,
      CompletableFuture<ReplicaCount> count) {
    long remainingNanos =
        confirmations.stream().mapToLong(pending -> remainingNanos(pending)).min().orElse(0)
            + 999_999;
    var _ =
        connection
            .waitForReplicas(
                requiredReplicas, Math.max(1, TimeUnit.NANOSECONDS.toMillis(remainingNanos)))
            .thenCombine(
                replication, (confirmed, info) -> new ReplicaCount(info.replicas(), confirmed))
            .whenComplete((counted, failure) -> {
              if (failure != null) {
                count.completeExceptionally(failure);
              } else {
                count.complete(counted);
              }
            });
  }

  private long remainingNanos(PendingConfirmation pending) {
    return timeout.toNanos() - (time.nanos() - pending.sinceNanos());
  }

  /** Completes the confirmations of a round, or carries them over to the next round. */
  private void finishRound(
      List<PendingConfirmation> confirmations,
      Map<ReplicaWaitConnection.Marker, CompletableFuture<Boolean>> markerWrites,
      @Nullable ReplicaCount count,
      @Nullable Throwable failure) {
    List<PendingConfirmation> retries = new ArrayList<>();
    for (PendingConfirmation pending : confirmations) {
      CompletableFuture<Boolean> write = markerWrites.get(pending.marker());
      if (failure != null || count == null || write == null) {
        pending.result().completeExceptionally(failure == null ? unknownOutcome() : failure);
      } else if (write.isCompletedExceptionally()) {
        var _ =
            write.whenComplete(
                (ignored, writeFailure) -> pending.result().completeExceptionally(writeFailure));
      } else if (count.connected() < requiredReplicas) {
        pending.result().completeExceptionally(tooFewReplicasError(count));
      } else if (write.isDone() && count.confirmed() >= requiredReplicas) {
        // The marker write must have finished: if it was resent after NOSCRIPT, it ran after WAIT
        // and is not confirmed.
        pending.result().complete(null);
      } else if (remainingNanos(pending) < MIN_REMAINING_NANOS) {
        pending.result().completeExceptionally(tooFewReplicasError(count));
      } else {
        retries.add(pending);
      }
    }
    if (count != null && (retries.isEmpty() || count.confirmed() >= requiredReplicas)) {
      recordOutcome(count);
    }
    startNextRound(retries);
  }

  private void startNextRound(List<PendingConfirmation> retries) {
    Throwable closeCause =
        state.updateAndGet(current -> current.finishingRound(retries)).closeCause();
    if (closeCause != null) {
      retries.forEach(pending -> pending.result().completeExceptionally(closeCause));
    }
    startRound();
  }

  private static Throwable unknownOutcome() {
    return new ConnectionDownException("replication could not be confirmed");
  }

  private TooFewReplicasException tooFewReplicasError(ReplicaCount count) {
    if (count.connected() < requiredReplicas) {
      return new TooFewReplicasException(
          "minReplicas=%d, and %d of its replicas are connected; connect more replicas or"
                  .formatted(requiredReplicas, count.connected())
              + " lower ?minReplicas=. Nothing was granted");
    }
    return new TooFewReplicasException(
        "minReplicas=%d, and %d of its replicas had the grant within %s, of %d connected; check the"
                .formatted(
                    requiredReplicas,
                    count.confirmed(),
                    DurationText.of(timeout),
                    count.connected())
            + " replication lag or raise ?minReplicasTimeout=. Nothing was granted");
  }

  private void recordOutcome(ReplicaCount count) {
    boolean enough = count.confirmed() >= requiredReplicas;
    if (enough) {
      checkReplicasFirst = false;
    }
    boolean changedSinceLastLog = enough ? warned : !warned;
    if (changedSinceLastLog) {
      warned = !enough;
      LOGGER.log(
          enough ? Level.INFO : Level.WARNING,
          enough
              ? "Enough replicas acknowledge writes again: {0} of {1} connected"
              : "Too few replicas acknowledge writes: {0} of {1} connected. No lock is granted,"
                  + " and held leases are lost unless a renewal is confirmed in time.",
          Long.toString(count.confirmed()),
          Integer.toString(count.connected()));
    }
  }

  /** Closes the connection and fails all pending confirmations. */
  public void close(Throwable cause) {
    State before = state.getAndUpdate(current -> current.close(cause));
    if (before.closeCause() != null) {
      return;
    }
    ReplicaWaitConnection last = before.connection();
    if (last != null) {
      last.fail(cause);
    }
    State.concat(before.inFlight(), before.queued())
        .forEach(pending -> pending.result().completeExceptionally(cause));
  }
}
