package dev.holdfast.redis.replication;

import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.error.TooFewReplicasException;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.script.MarkWrite;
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
 * Sees that enough replicas have what was written to a server, for all links of a wire.
 *
 * <p>{@code WAIT} is about the last write of the connection that calls it, and stops all that comes
 * behind it there. So it has a connection of its own, on which something is written first. Replicas
 * take all writes in one order: whoever has this one has every earlier one of any connection. It
 * must be a write. Newer servers note the place of a connection's last write and not of its last
 * command, so that a {@code WAIT} without one would be content with anything.
 *
 * <p>One {@code WAIT} is on its way; what comes meanwhile is collected and goes with the next. It
 * lasts until the oldest of those that it is for has no time left. Then the others go on with the
 * next one, so that each is answered within the time-out and a round trip.
 *
 * <p>When too few replicas are connected, nothing is to be waited for, and the server would wait
 * all the same. So it is asked how many are. While all is well the question goes together with
 * {@code WAIT}; if the answer is bad, the connection is given up, and from then on until a success
 * {@code WAIT} is sent only after a good answer.
 *
 * <p>The state is one immutable record in an atomic reference. What is not in it belongs to the
 * round that is on its way.
 */
public final class ReplicationWaiter {

  private static final Logger LOGGER = System.getLogger(ReplicationWaiter.class.getName());

  /** So little time left is none. */
  private static final long SLACK_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private record Waiter(
      ReplicaWaitConnection.Marker marker, long sinceNanos, CompletableFuture<Void> result) {

    Waiter restartedAt(long nanos) {
      return new Waiter(marker, nanos, result);
    }
  }

  /** How many replicas are connected, and how many have what was written. */
  private record ReplicaCount(int connected, long confirmed) {}

  /**
   * @param queued those for whom the next round is
   * @param inFlight those for whom the round on its way is; empty if there is none
   * @param connection the connection; null if there is none
   * @param closeCause why nothing is asked any more; null while it is
   */
  private record State(
      List<Waiter> queued,
      List<Waiter> inFlight,
      @Nullable ReplicaWaitConnection connection,
      @Nullable Throwable closeCause) {

    State with(Waiter waiter) {
      return closeCause == null
          ? new State(concat(queued, List.of(waiter)), inFlight, connection, null)
          : this;
    }

    State startingRound() {
      return inFlight.isEmpty() ? new State(List.of(), queued, connection, closeCause) : this;
    }

    State finishingRound(List<Waiter> retries) {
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

    private static List<Waiter> concat(List<Waiter> first, List<Waiter> second) {
      return Stream.concat(first.stream(), second.stream()).toList();
    }
  }

  private final int required;
  private final Duration timeout;
  private final TimeSource time;
  private final Supplier<CompletionStage<ReplicaWaitConnection>> connector;

  private final AtomicReference<State> state =
      new AtomicReference<>(new State(List.of(), List.of(), null, null));

  // Volatile: handed from round to round, which may run on different threads.
  private volatile boolean checkReplicasFirst = true;
  private volatile boolean warned;

  /**
   * Asks nothing yet.
   *
   * @param connector makes a connection to the same server process
   */
  public ReplicationWaiter(
      RedisOptions options,
      TimeSource time,
      Supplier<CompletionStage<ReplicaWaitConnection>> connector) {
    this.required = options.minReplicas();
    this.timeout = options.minReplicasTimeout();
    this.time = time;
    this.connector = connector;
  }

  /** Completes when enough replicas have all that was answered before. */
  public CompletableFuture<Void> awaitReplication(ReplicaWaitConnection.Marker marker) {
    Waiter waiter = new Waiter(marker, time.nanos(), new CompletableFuture<>());
    Throwable closeCause = state.updateAndGet(current -> current.with(waiter)).closeCause();
    if (closeCause != null) {
      return CompletableFuture.failedFuture(closeCause);
    }
    startRound();
    return waiter.result();
  }

  /** Begins a round for all that wait, unless one is on its way. */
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

  private void connectAndSend(List<Waiter> waiters) {
    connector
        .get()
        .whenComplete(
            (created, failure) -> {
              if (failure != null) {
                finishRound(waiters, Map.of(), null, failure);
                return;
              }
              Throwable closeCause =
                  state.updateAndGet(current -> current.withConnection(created)).closeCause();
              if (closeCause != null) {
                created.fail(closeCause);
                finishRound(waiters, Map.of(), null, closeCause);
                return;
              }
              checkReplicasFirst = true;
              // The time is for the replicas, not for the connection.
              long nowNanos = time.nanos();
              sendRound(
                  created, waiters.stream().map(waiter -> waiter.restartedAt(nowNanos)).toList());
            });
  }

  private void sendRound(ReplicaWaitConnection connection, List<Waiter> waiters) {
    Map<ReplicaWaitConnection.Marker, CompletableFuture<MarkWrite.Answer>> writes = new HashMap<>();
    waiters.forEach(waiter -> writes.computeIfAbsent(waiter.marker(), connection::writeMarker));
    CompletableFuture<ServerInfo> replication = connection.replicationInfo();
    CompletableFuture<ReplicaCount> count = new CompletableFuture<>();
    boolean pipelined = !checkReplicasFirst;
    if (pipelined) {
      sendWait(connection, waiters, replication, count);
    }
    var unused =
        replication.whenComplete(
            (info, failure) -> {
              if (failure != null) {
                count.completeExceptionally(failure);
              } else if (info.replicas() < required) {
                checkReplicasFirst = true;
                if (pipelined) {
                  state.updateAndGet(current -> current.withConnection(null));
                }
                count.complete(new ReplicaCount(info.replicas(), 0));
                if (pipelined) {
                  connection.fail(new ConnectionDownException("too few replicas are connected"));
                }
              } else if (!pipelined) {
                sendWait(connection, waiters, replication, count);
              }
            });
    var unusedEnd =
        count.whenComplete((counted, failure) -> finishRound(waiters, writes, counted, failure));
  }

  private void sendWait(
      ReplicaWaitConnection connection,
      List<Waiter> waiters,
      CompletableFuture<ServerInfo> replication,
      CompletableFuture<ReplicaCount> count) {
    long remainingNanos =
        waiters.stream().mapToLong(waiter -> remainingNanos(waiter)).min().orElse(0) + 999_999;
    var unused =
        connection
            .waitForReplicas(required, Math.max(1, TimeUnit.NANOSECONDS.toMillis(remainingNanos)))
            .thenCombine(
                replication, (confirmed, info) -> new ReplicaCount(info.replicas(), confirmed))
            .whenComplete(
                (counted, failure) -> {
                  if (failure != null) {
                    count.completeExceptionally(failure);
                  } else {
                    count.complete(counted);
                  }
                });
  }

  private long remainingNanos(Waiter waiter) {
    return timeout.toNanos() - (time.nanos() - waiter.sinceNanos());
  }

  /** The round is over: ends what it was for, or lets it go on with the next. */
  private void finishRound(
      List<Waiter> waiters,
      Map<ReplicaWaitConnection.Marker, CompletableFuture<MarkWrite.Answer>> writes,
      @Nullable ReplicaCount count,
      @Nullable Throwable failure) {
    List<Waiter> retries = new ArrayList<>();
    for (Waiter waiter : waiters) {
      CompletableFuture<MarkWrite.Answer> write = writes.get(waiter.marker());
      if (failure != null || count == null || write == null) {
        waiter.result().completeExceptionally(failure == null ? unknownOutcome() : failure);
      } else if (write.isCompletedExceptionally()) {
        var unused =
            write.whenComplete(
                (ignored, writeFailure) -> waiter.result().completeExceptionally(writeFailure));
      } else if (count.connected() < required) {
        waiter.result().completeExceptionally(tooFew(count));
      } else if (write.isDone() && count.confirmed() >= required) {
        // A sign that the server did not know how to write at first was written after WAIT.
        waiter.result().complete(null);
      } else if (remainingNanos(waiter) < SLACK_NANOS) {
        waiter.result().completeExceptionally(tooFew(count));
      } else {
        retries.add(waiter);
      }
    }
    if (count != null && (retries.isEmpty() || count.confirmed() >= required)) {
      recordOutcome(count);
    }
    startNextRound(retries);
  }

  private void startNextRound(List<Waiter> retries) {
    Throwable closeCause =
        state.updateAndGet(current -> current.finishingRound(retries)).closeCause();
    if (closeCause != null) {
      retries.forEach(waiter -> waiter.result().completeExceptionally(closeCause));
    }
    startRound();
  }

  private static Throwable unknownOutcome() {
    return new ConnectionDownException("replication could not be confirmed");
  }

  private TooFewReplicasException tooFew(ReplicaCount count) {
    if (count.connected() < required) {
      return new TooFewReplicasException(
          "minReplicas=%d, and %d of its replicas are connected; connect more replicas or"
                  .formatted(required, count.connected())
              + " lower ?minReplicas=. Nothing was granted");
    }
    return new TooFewReplicasException(
        "minReplicas=%d, and %d of its replicas had the grant within %s, of %d connected; check the"
                .formatted(required, count.confirmed(), DurationText.of(timeout), count.connected())
            + " replication lag or raise ?minReplicasTimeout=. Nothing was granted");
  }

  private void recordOutcome(ReplicaCount count) {
    boolean enough = count.confirmed() >= required;
    if (enough) {
      checkReplicasFirst = false;
    }
    if (enough == warned) {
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

  /** Asks nothing any more. What waits fails. */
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
        .forEach(waiter -> waiter.result().completeExceptionally(cause));
  }
}
