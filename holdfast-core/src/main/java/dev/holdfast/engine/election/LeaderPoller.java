package dev.holdfast.engine.election;

import dev.holdfast.HoldfastException;
import dev.holdfast.Leader;
import dev.holdfast.LeaderElection;
import dev.holdfast.LeaderListener;
import dev.holdfast.LockView;
import dev.holdfast.engine.request.StoreQueries;
import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.engine.time.TimerSlot;
import dev.holdfast.spi.ResourceId;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Polls for the leader and notifies a listener of changes. The next poll is scheduled after the
 * listener returns, so its calls never overlap.
 */
final class LeaderPoller implements LeaderElection.Observation {

  private final SessionServices client;
  private final EngineContext context;
  private final ResourceId resource;
  private final long intervalNanos;
  private final LeaderListener listener;
  private final Consumer<LeaderPoller> onClose;
  private final TimerSlot timer;
  private final Runnable closingTask = this::close;

  // Confined to the poll in progress. Null before the first notification.
  private @Nullable LeaderState lastReported;
  // Written by any thread that closes the poller.
  private volatile boolean closed;

  /** The result of a poll: the leader's token, no leader (empty token), or unknown. */
  private record LeaderState(boolean determined, Optional<Long> token) {

    static final LeaderState UNKNOWN = new LeaderState(false, Optional.empty());
  }

  LeaderPoller(
      SessionServices client,
      ResourceId resource,
      Duration interval,
      LeaderListener listener,
      Consumer<LeaderPoller> onClose) {
    this.client = client;
    this.context = client.context();
    this.resource = resource;
    this.intervalNanos = interval.toNanos();
    this.listener = listener;
    this.onClose = onClose;
    this.timer = new TimerSlot(context.scheduler());
  }

  void start() {
    client.closingTasks().add(closingTask);
    poll();
  }

  static Optional<Leader> findLeader(LockView view) {
    return view.holders().stream()
        // Only an exclusive holder leads; a holder of the read lock with the same name does not.
        .filter(holder -> holder.units() == LockView.ALL_UNITS)
        .findFirst()
        .map(holder -> {
          LockView.Party party = holder.party();
          String clientName = party.client().isEmpty() ? party.toString() : party.client();
          String candidate = party.note().isEmpty() ? clientName : party.note();
          return new Leader(candidate, party, holder.since(), holder.fencingToken());
        });
  }

  private void poll() {
    if (closed) {
      return;
    }
    var _ =
        StoreQueries.anyHolderAsync(client, resource)
            .handle((view, failure) -> {
              context.callbacks().runEvent(() -> reportAndReschedule(view, failure));
              return true;
            });
  }

  private void reportAndReschedule(@Nullable LockView view, @Nullable Throwable failure) {
    try {
      if (!closed) {
        report(view, failure);
      }
    } finally {
      timer.schedule(this::poll, intervalNanos);
    }
  }

  private void report(@Nullable LockView view, @Nullable Throwable failure) {
    if (view == null) {
      if (!LeaderState.UNKNOWN.equals(lastReported)) {
        lastReported = LeaderState.UNKNOWN;
        HoldfastException cause = Failures.of(failure, client.store());
        listener.onUnknown(Failures.forCaller(cause, resource));
      }
      return;
    }
    Optional<Leader> leader = findLeader(view);
    LeaderState current = new LeaderState(true, leader.map(Leader::fencingToken));
    if (current.equals(lastReported)) {
      return;
    }
    lastReported = current;
    if (leader.isPresent()) {
      listener.onLeader(leader.get());
    } else {
      listener.onVacancy();
    }
  }

  @Override
  public void close() {
    closed = true;
    timer.close();
    client.closingTasks().remove(closingTask);
    onClose.accept(this);
  }
}
