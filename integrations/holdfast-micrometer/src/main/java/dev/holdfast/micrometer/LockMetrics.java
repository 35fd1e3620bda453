package dev.holdfast.micrometer;

import dev.holdfast.AcquireOutcome;
import dev.holdfast.ClientStatus;
import dev.holdfast.LockClient;
import dev.holdfast.LockKind;
import dev.holdfast.LockListener;
import dev.holdfast.LossReason;
import dev.holdfast.ReleaseUnknownException;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/**
 * Micrometer meters for one lock client:
 *
 * <pre>{@code
 * new LockMetrics(registry, "redis").watch(client);
 * }</pre>
 *
 * <p>Lock names are not tags by default, because their cardinality is unbounded: see {@link
 * #LockMetrics(MeterRegistry, String, Function)}. No meter contacts the store.
 *
 * <p>Meters are registered at zero, so that the first event shows as an increase. Those of a group
 * of names appear on first use. Each partition group has gauges from its start, for up to 100
 * groups at a time.
 */
public final class LockMetrics {

  /** The value of the {@code lock} tag when names are not grouped. */
  public static final String NO_GROUP = "none";

  private static final List<LockKind> KINDS = List.of(LockKind.LOCK, LockKind.SEMAPHORE);

  private final MeterRegistry registry;
  private final Tags storeTags;
  private final Function<String, String> groups;

  /**
   * Creates meters that aggregate all lock names.
   *
   * @param registry the meter registry
   * @param store the value of the tag {@code store}
   */
  public LockMetrics(MeterRegistry registry, String store) {
    this(registry, store, name -> NO_GROUP);
  }

  /**
   * Creates meters whose {@code lock} tag is the group of the lock's name.
   *
   * @param registry the meter registry
   * @param store the value of the tag {@code store}
   * @param groups maps a lock's name to its group. Each group adds a time series to every meter, so
   *     keep the number of groups small. If there are few lock names, the function may return the
   *     name itself
   */
  public LockMetrics(MeterRegistry registry, String store, Function<String, String> groups) {
    this.registry = Objects.requireNonNull(registry, "registry");
    this.storeTags = Tags.of("store", Objects.requireNonNull(store, "store"));
    this.groups = Objects.requireNonNull(groups, "groups");
    register();
  }

  /** All meters exist from the start, so that rates and alerts see the first event. */
  private void register() {
    for (LockKind kind : KINDS) {
      for (AcquireOutcome outcome : AcquireOutcome.values()) {
        var _ = acquireTimer(kind, NO_GROUP, outcome);
      }
      for (boolean lost : new boolean[] {false, true}) {
        var _ = holdTimer(kind, NO_GROUP, lost);
      }
      var _ = reclaimCounter(kind, NO_GROUP);
    }
    for (boolean flag : new boolean[] {false, true}) {
      var unusedHandoffs = handoffCounter(flag);
      var unusedRenewals = renewalTimer(flag);
    }
    for (LossReason reason : LossReason.values()) {
      var _ = sessionLossCounter(reason);
    }
    var _ = releaseFailureCounter();
    var unusedPauses = pauseCounter();
  }

  /**
   * Starts recording a client's events, and registers gauges that read {@link LockClient#status()}
   * and {@link LockClient#partitionStatus()}. The registry keeps a strong reference to the client;
   * a closed client reads zero.
   *
   * @param client the client, which must not already have meters with this {@code store} tag
   */
  public void watch(LockClient client) {
    StatusCache statusCache = new StatusCache(client, registry.config().clock());
    PartitionGauges partitionGauges = new PartitionGauges(registry, storeTags, statusCache);
    client.addListener(new MeterListener(partitionGauges));
    // After the listener, so that no group starts unnoticed in between.
    partitionGauges.register();
    for (LockKind kind : KINDS) {
      Tags tags = storeTags.and("kind", tagValue(kind));
      gauge(
          "holdfast.lock.held",
          "Leases held by this process",
          tags,
          statusCache,
          status -> status.held().stream().filter(entry -> entry.kind() == kind).count());
      gauge(
          "holdfast.lock.waiting",
          "Waiting threads and futures in this process",
          tags,
          statusCache,
          status ->
              status.waiting().stream()
                  .filter(entry -> entry.kind() == kind)
                  .mapToInt(ClientStatus.Waiting::waiters)
                  .sum());
    }
    timeGauge(
        "holdfast.lock.held.oldest",
        "How long the oldest lease of this process has been held, excluding partition groups",
        () ->
            longestOrShortestMillis(
                statusCache.heldOutsidePartitions().map(ClientStatus.Held::since), true));
    timeGauge(
        "holdfast.session.validity",
        "Shortest remaining session validity without renewal; NaN if there is no session",
        () -> {
          List<ClientStatus.Session> sessions = statusCache.get().sessions();
          return sessions.isEmpty()
              ? Double.NaN
              : longestOrShortestMillis(
                  sessions.stream().map(ClientStatus.Session::remaining), false);
        });
  }

  private static double longestOrShortestMillis(
      java.util.stream.Stream<Duration> durations, boolean longest) {
    var millis = durations.mapToLong(Duration::toMillis);
    return (longest ? millis.max() : millis.min()).orElse(0);
  }

  private void gauge(
      String name,
      String description,
      Tags tags,
      StatusCache statusCache,
      ToDoubleFunction<ClientStatus> value) {
    Gauge.builder(name, () -> value.applyAsDouble(statusCache.get()))
        .description(description)
        .tags(tags)
        .register(registry);
  }

  private void timeGauge(String name, String description, Supplier<Number> millis) {
    TimeGauge.builder(name, millis, TimeUnit.MILLISECONDS)
        .description(description)
        .tags(storeTags)
        .register(registry);
  }

  private String group(String name) {
    String group = groups.apply(name);
    return group.isBlank() ? NO_GROUP : group;
  }

  private Timer acquireTimer(LockKind kind, String group, AcquireOutcome outcome) {
    return Timer.builder("holdfast.lock.acquire")
        .description("Time spent waiting to acquire")
        .tags(storeTags)
        .tags(
            "kind",
            tagValue(kind),
            "lock",
            group,
            "outcome",
            tagValue(outcome),
            "via",
            viaTagValue(outcome))
        .register(registry);
  }

  private static String tagValue(AcquireOutcome outcome) {
    return switch (outcome) {
      case STORE, LOCAL -> "acquired";
      case NOT_ACQUIRED -> "busy";
      case CANCELLED -> "cancelled";
      case FAILED -> "error";
    };
  }

  private static String viaTagValue(AcquireOutcome outcome) {
    return switch (outcome) {
      case STORE -> "store";
      case LOCAL -> "local";
      default -> "none";
    };
  }

  private Timer holdTimer(LockKind kind, String group, boolean lost) {
    return Timer.builder("holdfast.lock.hold")
        .description("How long leases were held")
        .tags(storeTags)
        .tags("kind", tagValue(kind), "lock", group, "outcome", lost ? "lost" : "released")
        .register(registry);
  }

  private Counter reclaimCounter(LockKind kind, String group) {
    return Counter.builder("holdfast.lock.reclaims")
        .description("Leases that were kept after the store lost them in a restart or failover")
        .tags(storeTags)
        .tags("kind", tagValue(kind), "lock", group)
        .register(registry);
  }

  private Counter pauseCounter() {
    return Counter.builder("holdfast.store.paused")
        .description("Time in which the store granted no locks after a start or failover")
        .baseUnit("seconds")
        .tags(storeTags)
        .register(registry);
  }

  private Counter handoffCounter(boolean local) {
    return Counter.builder("holdfast.lock.handoffs")
        .description("Releases, by local handoff or to the store")
        .tags(storeTags)
        .tag("via", local ? "local" : "store")
        .register(registry);
  }

  private Timer renewalTimer(boolean success) {
    return Timer.builder("holdfast.session.renewals")
        .description("Duration of session renewal attempts")
        .tags(storeTags)
        .tag("outcome", success ? "success" : "failure")
        .register(registry);
  }

  private Counter releaseFailureCounter() {
    return Counter.builder("holdfast.lock.release.failures")
        .description("Asynchronous releases that the store did not confirm in time")
        .tags(storeTags)
        .register(registry);
  }

  private Counter sessionLossCounter(LossReason reason) {
    return Counter.builder("holdfast.session.losses")
        .description("Lost sessions; each loses all its leases")
        .tags(storeTags)
        .tag("reason", tagValue(reason))
        .register(registry);
  }

  private static String tagValue(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private final class MeterListener implements LockListener {

    private final PartitionGauges partitionGauges;

    MeterListener(PartitionGauges partitionGauges) {
      this.partitionGauges = partitionGauges;
    }

    @Override
    public void onPartitionsStarted(String name) {
      partitionGauges.register();
    }

    @Override
    public void onAcquire(LockKind kind, String name, AcquireOutcome outcome, Duration waited) {
      String group = group(name);
      acquireTimer(kind, group, outcome).record(waited);
      if (!group.equals(NO_GROUP)) {
        // Registered at zero, so that the group's first loss or reclaim shows as an increase.
        var unusedLosses = holdTimer(kind, group, true);
        var unusedReclaims = reclaimCounter(kind, group);
      }
    }

    @Override
    public void onRelease(LockKind kind, String name, Duration held, boolean handedOff) {
      holdTimer(kind, group(name), false).record(held);
      handoffCounter(handedOff).increment();
    }

    @Override
    public void onLost(
        LockKind kind, String name, long fencingToken, Duration held, LossReason reason) {
      holdTimer(kind, group(name), true).record(held);
    }

    @Override
    public void onReclaimed(LockKind kind, String name) {
      reclaimCounter(kind, group(name)).increment();
    }

    @Override
    public void onGrantsPaused(Duration interval) {
      pauseCounter().increment(interval.toNanos() / 1e9);
    }

    @Override
    public void onReleaseFailed(LockKind kind, String name, ReleaseUnknownException failure) {
      releaseFailureCounter().increment();
    }

    @Override
    public void onRenewal(boolean success, Duration elapsed) {
      renewalTimer(success).record(elapsed);
    }

    @Override
    public void onSessionLost(LossReason reason) {
      sessionLossCounter(reason).increment();
    }
  }
}
