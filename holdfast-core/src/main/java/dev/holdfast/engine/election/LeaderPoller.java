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
  private final Consumer<LeaderPoller> onEnd;
  private final TimerSlot timer;
  private final Runnable closingTask = this::close;

  // Confined to the poll in progress. Null before the first notification.
  private @Nullable Reported reported;
  // Written by any thread that ends it.
  private volatile boolean ended;

  /** A leader's token, a vacancy, or unknown. */
  private record Reported(boolean known, Optional<Long> token) {

    static final Reported UNKNOWN = new Reported(false, Optional.empty());
  }

  LeaderPoller(
      SessionServices client,
      ResourceId resource,
      Duration interval,
      LeaderListener listener,
      Consumer<LeaderPoller> onEnd) {
    this.client = client;
    this.context = client.context();
    this.resource = resource;
    this.intervalNanos = interval.toNanos();
    this.listener = listener;
    this.onEnd = onEnd;
    this.timer = new TimerSlot(context.scheduler());
  }

  void start() {
    client.closingTasks().add(closingTask);
    poll();
  }

  static Optional<Leader> leader(LockView view) {
    return view.holders().stream()
        // A reader of the same lock is not a leader.
        .filter(holder -> holder.units() == LockView.ALL_UNITS)
        .findFirst()
        .map(
            holder -> {
              LockView.Party party = holder.party();
              String name = party.client().isEmpty() ? party.toString() : party.client();
              String candidate = party.note().isEmpty() ? name : party.note();
              return new Leader(candidate, party, holder.since(), holder.fencingToken());
            });
  }

  private void poll() {
    if (ended) {
      return;
    }
    var unused =
        StoreQueries.anyHolderAsync(client, resource)
            .handle(
                (view, failure) -> {
                  context.callbacks().runEvent(() -> reportAndReschedule(view, failure));
                  return true;
                });
  }

  private void reportAndReschedule(@Nullable LockView view, @Nullable Throwable failure) {
    try {
      if (!ended) {
        report(view, failure);
      }
    } finally {
      timer.schedule(this::poll, intervalNanos);
    }
  }

  private void report(@Nullable LockView view, @Nullable Throwable failure) {
    if (view == null) {
      if (!Reported.UNKNOWN.equals(reported)) {
        reported = Reported.UNKNOWN;
        HoldfastException known = Failures.of(failure, client.store());
        listener.onUnknown(Failures.forCaller(known, resource));
      }
      return;
    }
    Optional<Leader> leader = leader(view);
    Reported now = new Reported(true, leader.map(Leader::fencingToken));
    if (now.equals(reported)) {
      return;
    }
    reported = now;
    if (leader.isPresent()) {
      listener.onLeader(leader.get());
    } else {
      listener.onVacancy();
    }
  }

  @Override
  public void close() {
    ended = true;
    timer.close();
    client.closingTasks().remove(closingTask);
    onEnd.accept(this);
  }
}
