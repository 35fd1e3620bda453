package dev.holdfast.engine.queue;

import dev.holdfast.HoldfastException;
import dev.holdfast.engine.flow.Priority;
import dev.holdfast.engine.request.Effects;
import dev.holdfast.engine.request.RetryingQuery;
import dev.holdfast.engine.request.StoreQueries;
import dev.holdfast.engine.session.ClientSession;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.session.RetryPolicy.Limit;
import dev.holdfast.spi.HoldAnswer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * One extension of a lease time. The client's deadline moves only once the store has confirmed, and
 * counts from before the call, so it is never later than the store's. The lease's owner starts and
 * awaits it, or a {@link LeaseKeeper} starts it; responses are handled on store threads, under the
 * queue's mutex.
 */
public final class LeaseExtension {

  private final EngineLease lease;
  private final QueueServices client;
  private final CompletableFuture<HoldAnswer> result;

  private LeaseExtension(EngineLease lease, CompletableFuture<HoldAnswer> result) {
    this.lease = lease;
    this.client = lease.queue().client();
    this.result = result;
  }

  /** Sends nothing if the lease is renewed, or already lasts that long. Does not block. */
  public static LeaseExtension start(EngineLease lease, Duration leaseTime) {
    lease.setExpiryExpected(false);
    boolean needed = lease.endsBefore(lease.queue().client().nanos(), leaseTime);
    LeaseExtension extension = startStep(lease, leaseTime);
    var _ =
        extension.result.thenAccept(answer -> {
          if (needed && answer == HoldAnswer.STORED && lease.isOpen()) {
            lease.onExtendedBy(leaseTime);
          }
        });
    return extension;
  }

  /** Like {@link #start}, for a time that the holder has not chosen, and that no message states. */
  static LeaseExtension startStep(EngineLease lease, Duration leaseTime) {
    QueueServices client = lease.queue().client();
    return new LeaseExtension(
        lease,
        lease.endsBefore(client.nanos(), leaseTime)
            ? sendWithRetries(lease, leaseTime, /* repeated= */ false)
            : CompletableFuture.completedFuture(HoldAnswer.STORED));
  }

  /**
   * Repeats a request's extension, which another server may lack although it has the grant. The
   * lease is lost unless the store confirms. Called under the queue's mutex.
   */
  static void repeat(StoreRequest request, Effects effects) {
    for (EngineLease lease : request.modeState().leasesOf(request)) {
      repeatIfExtended(lease, effects);
    }
  }

  private static void repeatIfExtended(EngineLease lease, Effects effects) {
    lease
        .remainingExtension(lease.queue().client().nanos())
        .ifPresent(time -> effects.add(() -> repeat(lease, time)));
  }

  private static void repeat(EngineLease lease, Duration leaseTime) {
    var _ =
        sendWithRetries(lease, leaseTime, /* repeated= */ true)
            .whenComplete((answer, failure) -> {
              if (failure != null) {
                lease.queue().transition(lease.request()::loseAndRelease);
              }
            });
  }

  private static CompletableFuture<HoldAnswer> sendWithRetries(
      EngineLease lease, Duration time, boolean repeated) {
    QueueServices client = lease.queue().client();
    Supplier<CompletionStage<HoldAnswer>> call =
        () -> lease.request().submit(Priority.LEASE, () -> send(lease, time, repeated));
    // Until a repetition is confirmed, the holder relies on a time that the server may lack.
    return RetryingQuery.run(client, repeated ? Limit.ONE_TIMEOUT : Limit.DEFAULT, call);
  }

  private static CompletionStage<HoldAnswer> send(
      EngineLease lease, Duration leaseTime, boolean repeated) {
    StoreRequest request = lease.request();
    long sentNanos = lease.queue().client().nanos();
    if (!lease.isOpen()) {
      return CompletableFuture.completedFuture(HoldAnswer.NOT_HOLDING);
    }
    ClientSession session = request.session();
    int serverChanges = session.serverChanges();
    CompletionStage<HoldAnswer> response =
        repeated
            ? session.store().repeatExtension(request.resource(), request.id(), leaseTime)
            : session.store().extendLeaseTime(request.resource(), request.id(), leaseTime);
    return response.thenApply(answer -> {
      lease
          .queue()
          .transition(effects -> {
            // A repetition is not replicated, so it must not move the deadline.
            if (!repeated || answer != HoldAnswer.STORED) {
              apply(answer, lease, sentNanos, leaseTime, effects);
            }
            repeatIfServerChanged(lease, serverChanges, effects);
          });
      return answer;
    });
  }

  /** During a move, one store can fail over while the other is still responding. */
  static void repeatIfServerChanged(EngineLease lease, int serverChangesAtSend, Effects effects) {
    if (lease.request().session().serverChanges() != serverChangesAtSend) {
      repeatIfExtended(lease, effects);
    }
  }

  /** Handles the store's answer. Called under the queue's mutex. */
  static void apply(
      HoldAnswer answer, EngineLease lease, long sentNanos, Duration leaseTime, Effects effects) {
    // A lease that has been invalid never becomes valid again.
    if (lease.remainingNanos(lease.queue().client().nanos()) <= 0) {
      lease.request().modeState().onLeaseDeadline(lease, effects);
    } else if (answer == HoldAnswer.STORED) {
      lease.extendLeaseTime(sentNanos, leaseTime);
    } else if (answer == HoldAnswer.NOT_HOLDING) {
      lease.request().loseAndRelease(effects);
    }
  }

  /** Completes on a store or timer thread. */
  CompletableFuture<HoldAnswer> result() {
    return result;
  }

  /**
   * Waits uninterruptibly, for little more than two command timeouts.
   *
   * @return false if the lease has ended
   * @throws HoldfastException if the store has not confirmed
   */
  public boolean await() {
    try {
      StoreQueries.await(
          client, result, Duration.ofNanos(client.retryPolicy().responseWindowNanos()));
    } catch (HoldfastException failure) {
      throw Failures.forCaller(failure, lease.queue().resource());
    }
    if (lease.remainingNanos(client.nanos()) > 0) {
      return true;
    }
    lease.queue().expire(lease);
    return false;
  }
}
