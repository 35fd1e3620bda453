package dev.holdfast.engine.admin;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockCycle;
import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.engine.activity.CycleQuery;
import dev.holdfast.engine.request.StoreQueries;
import dev.holdfast.engine.session.RetryPolicy;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreCheck;
import dev.holdfast.spi.TokenClock;
import dev.holdfast.store.support.Blocking;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code LockClient.diagnose}: runs the store's checks of its settings, then tests in
 * every shard that a temporary lock passes from one session to another. Blocks the calling thread.
 */
public final class Diagnosis {

  /**
   * The timeout of one diagnostic call, as a multiple of the command timeout. Only a safeguard,
   * because every store call has its own timeout.
   */
  private static final int COMMAND_TIMEOUTS_PER_STEP = 30;

  private static final Duration CLOCK_TOLERANCE = Duration.ofMinutes(10);

  private static final long RETRY_NANOS = Duration.ofMillis(500).toNanos();

  private static final StoreCheck HANDOFF = new StoreCheck("handoff", "");

  private final SessionServices client;
  private final LockStore store;

  public Diagnosis(SessionServices client) {
    this.client = client;
    this.store = client.context().store();
  }

  public List<StoreFinding> run() {
    client.checkOpen();
    List<StoreFinding> findings = new ArrayList<>(await(store.diagnose(client.sessionTtl())));
    if (findings.isEmpty()) {
      findings.add(
          new StoreCheck("settings", "")
              .problem(
                  Status.UNKNOWN,
                  "the " + store.kind() + " store has no checks of its settings",
                  "Unsafe settings would go unnoticed.",
                  "Consult the store's documentation."));
    } else if (findings.stream().allMatch(finding -> finding.status() == Status.FAILED)) {
      // No server is usable, so a handoff would only repeat the error.
      return List.copyOf(findings);
    }
    StoreFinding handoff = checkHandoffs();
    if (handoff.status() == Status.OK) {
      checkTokens().ifPresent(findings::add);
      findings.addAll(checkCycles());
    }
    findings.add(handoff);
    return List.copyOf(findings);
  }

  /** Has one finding per cycle. The search is bounded, so it cannot vouch that there is none. */
  private List<StoreFinding> checkCycles() {
    try {
      List<LockCycle> cycles = CycleQuery.run(client, name -> true);
      if (cycles.isEmpty() && CycleQuery.isIncomplete(client)) {
        return List.of(
            new StoreCheck("cycle", "")
                .ok("none found, but the clients' reports reached a limit and may omit threads"));
      }
      return cycles.stream().map(Diagnosis::toFinding).toList();
    } catch (HoldfastException unreadable) {
      // Locks work without the permission to read the reports.
      return List.of();
    }
  }

  private static StoreFinding toFinding(LockCycle cycle) {
    return new StoreCheck("cycle", "")
        .problem(
            Status.WARNING,
            cycle.toString(),
            cycle.deadlock()
                ? "These threads stay blocked until a wait or a lease ends."
                : "It may resolve itself: it involves a Lease, a reader behind a writer, a thread that"
                    + " pauses between attempts, or a client that has not confirmed it.",
            "End one of these processes. Unless the first thread has locked database rows, you can"
                + " instead let it continue without its lock: "
                + cycle.releaseCommand());
  }

  /** Has a finding only if the store reports tokens that are ahead of the clock. */
  private Optional<StoreFinding> checkTokens() {
    long highest;
    try {
      highest = new LockAdmin(client).highestToken();
    } catch (HoldfastException unreported) {
      return Optional.empty();
    }
    TokenClock clock = client.tokenClock();
    if (clock.lead(highest).compareTo(CLOCK_TOLERANCE) < 0) {
      return Optional.empty();
    }
    StoreCheck check = new StoreCheck("tokens", "");
    String detail = "the store is at " + highest + ", " + clock.describeLead(highest);
    // Not a warning, which would fail strict checks until the clock catches up.
    return Optional.of(
        check.ok(
            clock.warning(highest).isEmpty() ? detail : detail + ". " + TokenClock.consequence()));
  }

  private StoreFinding checkHandoffs() {
    try {
      probeAllShards();
    } catch (HoldfastException e) {
      if (RetryPolicy.isPause(e)) {
        return HANDOFF.problem(
            Status.WARNING,
            "not tested: " + e.getMessage(),
            "Acquisitions wait, or fail if they have little wait time.",
            "Run this check again afterwards.");
      }
      return HANDOFF.problem(
          Status.FAILED,
          String.valueOf(e.getMessage()),
          "Clients with this address and user cannot acquire locks, or wait longer than necessary.",
          "Correct this error; see \"Acquisitions fail\" in docs/operating/troubleshooting.md.");
    } catch (HandoffProbe.GrantedTwiceException e) {
      return HANDOFF.problem(
          Status.UNSAFE,
          "a held lock was granted to a second session",
          "The store does not provide mutual exclusion.",
          "Check that nothing evicts or deletes keys, and that the address leads to one deployment.");
    }
    return HANDOFF.ok(
        "acquired, renewed, released and passed to a waiter"
            + (store.shards() > 1 ? " in all " + store.shards() + " shards" : ""));
  }

  /** Retries the shards that pause their grants, long enough for a short pause to end. */
  private void probeAllShards() throws HandoffProbe.GrantedTwiceException {
    Collection<ResourceId> untested = scratchLocks();
    HoldfastException paused = probe(untested);
    long deadlineNanos = client.nanos() + RetryPolicy.DIAGNOSIS_NANOS;
    while (paused != null) {
      if (deadlineNanos - client.nanos() <= 0) {
        throw paused;
      }
      Blocking.await(new CompletableFuture<>(), RETRY_NANOS, client.context().time());
      paused = probe(untested);
    }
  }

  /** Removes the locks that pass. Returns the failure of a shard that is paused, if any. */
  private @Nullable HoldfastException probe(Collection<ResourceId> untested)
      throws HandoffProbe.GrantedTwiceException {
    HoldfastException paused = null;
    for (ResourceId scratch : List.copyOf(untested)) {
      try (HandoffProbe probe = new HandoffProbe(client, this, scratch)) {
        probe.run();
        untested.remove(scratch);
      } catch (HoldfastException failure) {
        if (!RetryPolicy.isPause(failure)) {
          throw failure;
        }
        paused = failure;
      }
    }
    return paused;
  }

  /** One temporary lock per shard, found by trying random names. */
  private Collection<ResourceId> scratchLocks() {
    Map<Integer, ResourceId> byShard = new TreeMap<>();
    while (byShard.size() < store.shards()) {
      ResourceId lock = new ResourceId(ResourceKind.LOCK, "holdfast-doctor-" + UUID.randomUUID());
      byShard.putIfAbsent(store.shardOf(lock), lock);
    }
    return byShard.values();
  }

  /**
   * Waits for a store call and returns its result. Any failure is thrown as a {@link
   * HoldfastException}.
   */
  <T> T await(CompletionStage<T> call) {
    CompletableFuture<T> response = call.toCompletableFuture();
    Duration limit = store.commandTimeout().multipliedBy(COMMAND_TIMEOUTS_PER_STEP).plusMinutes(1);
    return StoreQueries.await(client, response, limit);
  }
}
