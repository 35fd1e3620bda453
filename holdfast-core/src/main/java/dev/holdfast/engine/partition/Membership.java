package dev.holdfast.engine.partition;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockView;
import dev.holdfast.engine.lease.LeaseHandle;
import dev.holdfast.engine.request.StoreQueries;
import dev.holdfast.engine.time.TimerSlot;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.codec.MemberNote;
import dev.holdfast.store.support.Futures;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this member in the member lock, and polls the others. Confined to the loop.
 *
 * <pre>
 * JOINING  --entry granted-->                       CHECKING
 * CHECKING --a reading has no other count-->        ADMITTED
 * any      --entry lost, or the group's count differs--> backoff, then JOINING
 * </pre>
 *
 * <p>A member reads only after its entry is granted, and keeps that entry until its last worker has
 * returned. Of two members with different counts, at least one therefore sees the other, and they
 * are never both admitted.
 */
final class Membership {

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** After a failover, an entry can be missing until the client has reclaimed it. */
  private static final int MISSING_READINGS_MAX = 10;

  interface Listener {
    /** Called on the loop, for each reading while this member is admitted. */
    void onRoster(Roster roster, LeaseHandle entry);

    /** Called on the loop. The member has no valid entry any more, so it must not work. */
    void onLost();

    /** Called on any thread. Completes when the workers that are running now have returned. */
    CompletableFuture<?> workersReturned();
  }

  private final MemberContext context;
  private final Listener listener;
  private final ResourceId resource;
  private final TimerSlot timer;
  private final CompletableFuture<Optional<String>> firstAttempt = new CompletableFuture<>();

  private @Nullable MemberEntry entry;
  private boolean admitted;
  private int missingReadings;
  // From the last reading that had this member.
  private long newestToken;
  private Streak failures = Streak.NONE;
  private boolean rejoins = true;

  Membership(MemberContext context, Listener listener) {
    this.context = context;
    this.listener = listener;
    this.resource = new ResourceId(ResourceKind.LOCK, MemberNote.memberLock(context.group()));
    this.timer = context.newTimer();
  }

  /** Completes on any thread, with the reason if this member was refused and has given up. */
  CompletableFuture<Optional<String>> firstAttempt() {
    return firstAttempt;
  }

  void join() {
    if (!rejoins) {
      return;
    }
    MemberEntry added = new MemberEntry(context, MemberNote.Kind.MEMBER);
    entry = added;
    added.add(
        lease -> {
          lease.onLost(() -> {
            context.loop().execute(() -> onEntryLost(added));
            context.delayRevocation(lease, listener.workersReturned());
          });
          poll(added, lease);
        },
        this::onJoinFailed);
  }

  private void onJoinFailed(@Nullable HoldfastException failure) {
    String reason =
        failure == null ? "'" + resource.name() + "' stayed busy" : failure.getMessage();
    warnOfFirstFailure("cannot join the group, and keeps trying: " + reason);
    rejoin();
  }

  private void onEntryLost(MemberEntry lost) {
    if (entry == lost) {
      rejoin();
    }
  }

  private void poll(MemberEntry polling, LeaseHandle lease) {
    // The loss callback can be late, because it runs on the application's executor.
    if (lease.hasEnded()) {
      onEntryLost(polling);
      return;
    }
    CompletableFuture<LockView> reading = new CompletableFuture<>();
    Futures.forward(() -> StoreQueries.inspectAsync(context.client(), resource), reading);
    var _ =
        reading.whenCompleteAsync(
            (view, failure) -> {
              if (entry != polling) {
                return;
              }
              timer.schedule(() -> poll(polling, lease), POLL_NANOS);
              if (view != null) {
                onReading(new Roster(view), lease);
              } else {
                warnOfFirstFailure("cannot read the members: " + Futures.cause(failure));
                failures = failures.plusFailure(context.nanos());
              }
            },
            context.loop());
  }

  private void onReading(Roster roster, LeaseHandle lease) {
    Roster.Entry conflict = roster.conflictWith(context.count()).orElse(null);
    if (conflict != null) {
      onConflict(conflict);
      return;
    }
    firstAttempt.complete(Optional.empty());
    if (!roster.contains(context.note())) {
      // A member that has joined since then is about to take this one's partitions.
      boolean replaced = admitted && roster.newestToken() > newestToken;
      if (replaced || ++missingReadings >= MISSING_READINGS_MAX) {
        context.warn("the store no longer lists this member, which joins again", null);
        rejoin();
      }
      return;
    }
    missingReadings = 0;
    newestToken = roster.newestToken();
    // A later member with another count withdraws, but may not have read the lock yet.
    admitted |= roster.hasOnly(context.count());
    if (admitted) {
      listener.onRoster(roster, lease);
    }
  }

  private void onConflict(Roster.Entry other) {
    LockView.Party party = other.holder().party();
    String reason =
        ("this member has %d partitions, but the group is running with %d, in %s. To change the"
                + " number, stop all members, and then start them with the new one. A member that"
                + " has crashed counts until its session expires")
            .formatted(context.count(), other.note().count(), party.client());
    if (firstAttempt.isDone()) {
      context.warn(reason + ". This member waits, and runs no worker", null);
      rejoin();
    } else {
      var _ = leave().thenRun(() -> firstAttempt.complete(Optional.of(reason)));
    }
  }

  private void warnOfFirstFailure(String text) {
    if (!failures.isRecent(context.nanos())) {
      context.warn(text, null);
    }
    firstAttempt.complete(Optional.empty());
  }

  private void rejoin() {
    firstAttempt.complete(Optional.empty());
    listener.onLost();
    var _ = removeEntry();
    failures = failures.plusFailure(context.nanos());
    timer.schedule(this::join, failures.backoffNanos(context.note().id()));
  }

  /** Keeps the present entry, but adds no other. */
  void stopRejoining() {
    rejoins = false;
  }

  /** Completes as {@link MemberEntry#remove} does. */
  CompletableFuture<?> leave() {
    stopRejoining();
    timer.close();
    return removeEntry();
  }

  private CompletableFuture<?> removeEntry() {
    MemberEntry removed = entry;
    entry = null;
    admitted = false;
    missingReadings = 0;
    if (removed == null) {
      return CompletableFuture.completedFuture(true);
    }
    // The store still has a revoked entry, which excludes other counts while the workers stop.
    return removed.isRevoked()
        ? listener.workersReturned().thenComposeAsync(done -> removed.remove(), context.loop())
        : removed.remove();
  }
}
