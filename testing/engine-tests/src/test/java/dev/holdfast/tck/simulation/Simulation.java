package dev.holdfast.tck.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.memory.MemorySpaceView;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.ordered.SequenceFloor;
import dev.holdfast.tck.VirtualSession;
import dev.holdfast.tck.fault.Faults;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.simulation.SimulatedClient.ReleaseOptions;
import dev.holdfast.tck.time.SkewedTime;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A seeded, single-threaded simulation of clients, locks, faulty networks and drifting clocks in
 * virtual time. A fault phase is followed by a recovery phase, in which every operation must
 * complete.
 */
final class Simulation {

  static final ResourceId SEMAPHORE = new ResourceId(ResourceKind.SEMAPHORE, "semaphore");
  static final int PERMITS_MAX = 4;

  private static final int BURSTS = 8;
  private static final int RAISES = 100;
  private static final int BURST_SIZE = 100;
  private static final Duration FAULT_PHASE = Duration.ofSeconds(40);
  private static final Duration RECOVERY_PHASE = Duration.ofSeconds(60);

  /** The options that save round trips. The first client has them, and most others. */
  enum Options {
    NONE,
    ASYNC_RELEASE,
    LOCK_CACHE,
    BOTH;

    /** Half of the seeds use the defaults. */
    static Options of(long seed) {
      return seed % 2 != 0
          ? NONE
          : List.of(BOTH, ASYNC_RELEASE, LOCK_CACHE).get(Math.floorMod(seed / 2, 3));
    }

    boolean releasesAsynchronously() {
      return this == ASYNC_RELEASE || this == BOTH;
    }

    boolean caches() {
      return this == LOCK_CACHE || this == BOTH;
    }
  }

  private final Options options;
  private final Duration maxActionInterval;
  private final Random random;
  private final VirtualTime time;
  private final SimulatedStore store;
  private final InvariantChecker checker;
  private final List<SimulatedClient> clients = new ArrayList<>();

  @SuppressWarnings("UndefinedEquals") // A CompletableFuture equals only itself.
  private final Map<CompletableFuture<?>, String> futures = new LinkedHashMap<>();

  private final int lockCount;
  private final boolean verbose;

  /**
   * Whether the only faults are lost or duplicated notifications. If so, the checker also limits
   * how long a grant may take to reach its client.
   */
  private final boolean notificationFaultsOnly;

  /** Whether clients also use read locks and a semaphore. */
  private final boolean usesReadLocksAndSemaphore;

  /** Changes the semaphore's permits over a fault-free connection; null without a semaphore. */
  private final @Nullable VirtualSession operator;

  private int permits = 2;
  private int permitChanges;

  Simulation(long seed, boolean useEntryServer, boolean verbose) {
    this.verbose = verbose;
    random = new Random(seed);
    time = new VirtualTime(seed);
    String name = "simulation-" + UUID.randomUUID();
    store =
        useEntryServer
            ? new EntryServer(name, time, seed)
            : new SimulatedStore.Memory("memory://" + name, MemorySpaceView.open(name, time));
    checker = new InvariantChecker(store, time);
    options = Options.of(seed);
    // A lock that always has waiters is never cached, and never free after a release.
    maxActionInterval =
        Duration.ofMillis(options != Options.NONE && withProbability(0.7) ? 2_000 : 300);
    lockCount = 1 + randomInt(2);
    notificationFaultsOnly = withProbability(0.2);
    int count = 2 + randomInt(3);
    for (int i = 0; i < count; i++) {
      Faults faults = new Faults(random.nextLong());
      if (!useEntryServer && withProbability(0.7)) {
        faults.delay(
            randomDuration(
                Duration.ofMillis(notificationFaultsOnly || withProbability(0.6) ? 20 : 900)));
      }
      if (notificationFaultsOnly) {
        faults.loseOrDuplicateNotifications(0.5, 0.2);
      } else if (!useEntryServer && withProbability(0.5)) {
        faults
            .loseCalls(0.03, 0.03)
            .loseOrDuplicateNotifications(0.1, 0.1)
            .deliverAfterDisconnect(0.5);
      }
      SkewedTime clock =
          new SkewedTime(time, randomInt(9) - 4, Duration.ofMinutes(randomInt(7) - 3));
      FaultyNetwork network = FaultyNetwork.to(store.uri(), faults);
      clients.add(new SimulatedClient(this, "client-" + i, network, clock, releaseOptions(i)));
    }
    if (store instanceof EntryServer server) {
      // Inject the faults in the server's own network, so that they can strike between the server
      // calls of a single acquire or release.
      server.setFaults(
          randomDuration(
              Duration.ofMillis(notificationFaultsOnly || withProbability(0.5) ? 20 : 600)),
          notificationFaultsOnly || withProbability(0.4) ? 0 : 0.03);
      // A poll is sure to repeat only the request that was answered first. If another is ahead of
      // it in the store, a notification lost above the store takes several polls to find.
      server.keepsCallOrder = notificationFaultsOnly;
    }
    usesReadLocksAndSemaphore = withProbability(0.5);
    operator =
        usesReadLocksAndSemaphore
            ? new VirtualSession(
                time,
                store.uri(),
                "operator",
                FAULT_PHASE.plus(RECOVERY_PHASE).plus(RECOVERY_PHASE))
            : null;
    changePermits(Action.SET, permits);
  }

  private ReleaseOptions releaseOptions(int client) {
    if (options == Options.NONE || (client > 0 && withProbability(0.25))) {
      return new ReleaseOptions(false, Duration.ZERO);
    }
    Duration cacheTime = withProbability(0.7) ? Duration.ofMillis(500) : SimulatedClient.TTL;
    return new ReleaseOptions(
        options.releasesAsynchronously(), options.caches() ? cacheTime : Duration.ZERO);
  }

  private void changePermits(Action action, int number) {
    if (operator != null) {
      RequestId id = new RequestId("operator-" + permitChanges++);
      var _ = operator.session.changePermits(new PermitsChange(id, SEMAPHORE, action, number));
    }
  }

  /** Adds or removes one permit, within bounds. */
  private void changePermits() {
    int change = withProbability(0.5) ? 1 : -1;
    if (permits + change >= 1 && permits + change <= PERMITS_MAX) {
      permits += change;
      trace(() -> "there are " + permits + " permits");
      changePermits(Action.ADD, change);
    }
  }

  void run() {
    for (Duration at = Duration.ZERO;
        at.compareTo(FAULT_PHASE) < 0;
        at = at.plus(randomDuration(maxActionInterval))) {
      SimulatedClient simulated = clients.get(randomInt(clients.size()));
      boolean injectsFault = !notificationFaultsOnly && withProbability(0.08);
      schedule(at, injectsFault ? simulated::injectFault : simulated::acquireRandomly);
      if (usesReadLocksAndSemaphore && withProbability(0.05)) {
        schedule(at, this::changePermits);
      }
    }
    advanceAndCheck(FAULT_PHASE);
    clients.forEach(SimulatedClient::clearFaults);
    if (store instanceof EntryServer server) {
      server.setFaults(Duration.ZERO, 0);
    }
    advanceAndCheck(RECOVERY_PHASE);
    checkFinalState();
  }

  /**
   * Schedules bursts of requests that reach the client's limit of calls in flight, so that other
   * calls must queue.
   */
  void addBursts() {
    for (int i = 0; i < BURSTS && !notificationFaultsOnly; i++) {
      String prefix = "burst-" + i + "-";
      schedule(
          FAULT_PHASE.multipliedBy(i).dividedBy(BURSTS),
          () -> burst(randomClient().client(), prefix));
    }
  }

  /**
   * Lets the clients raise the entry server's floor over their faulty networks. The raises are
   * small, so that a wrong offset would reorder tokens.
   */
  void addRaises() {
    EntryServer server = (EntryServer) store;
    for (int i = 0; i < RAISES && !notificationFaultsOnly; i++) {
      schedule(
          FAULT_PHASE.multipliedBy(i).dividedBy(RAISES),
          () -> {
            List<FakeOrderedSession> sessions = List.copyOf(server.sessions.values());
            if (!sessions.isEmpty()) {
              SequenceFloor floor = sessions.get(randomInt(sessions.size())).entries.floor();
              var _ = floor.raise(server.highestSequence() + randomInt(10));
            }
          });
    }
  }

  /**
   * Moves the loss of notifications from the session's listener to the entry server's watches,
   * which is where etcd and ZooKeeper can lose them, and lets calls overtake each other. The store
   * checks all of its waiters on each poll, so their order must not delay a grant.
   */
  void loseWatchEventsAndReorderCalls() {
    EntryServer server = (EntryServer) store;
    server.keepsCallOrder = false;
    server.losesWatchEvents = true;
    clients.forEach(SimulatedClient::stopLosingNotifications);
  }

  private void burst(LockClient client, String prefix) {
    for (int i = 0; i < BURST_SIZE; i++) {
      // Let the leases expire, because closing them would block the simulation's only thread.
      CompletableFuture<?> call =
          client
              .lock(prefix + i)
              .leaseTime(Duration.ofSeconds(1))
              .acquireAsync(randomDuration(FAULT_PHASE));
      track(call, prefix + i);
      if (withProbability(0.3)) {
        schedule(randomDuration(Duration.ofSeconds(2)), () -> call.cancel(false));
      }
    }
  }

  boolean isInFaultPhase() {
    return time.elapsedNanos() < FAULT_PHASE.toNanos();
  }

  private void advanceAndCheck(Duration duration) {
    boolean _ =
        time.runUntil(
            () -> {
              checker.check();
              if (notificationFaultsOnly) {
                checker.checkGrantsDelivered();
              }
              return false;
            },
            duration);
  }

  private void checkFinalState() {
    clients.forEach(simulated -> assertThat(simulated.violations()).isEmpty());
    futures.forEach((future, action) -> assertThat(future).as(action).isDone());
    assertThat(store.resources()).as("left in the store").isEmpty();
    if (store instanceof EntryServer server) {
      assertThat(server.sessions.values()).noneMatch(session -> session.entries.isWatching());
    }
    List<Thread> closing =
        clients.stream().map(simulated -> new Thread(simulated.client()::close)).toList();
    closing.forEach(Thread::start);
    // Closing blocks, so it runs on separate threads. It needs no virtual time to pass.
    while (closing.stream().anyMatch(Thread::isAlive)) {
      time.runDueTasks();
      LockSupport.parkNanos(100_000);
    }
    if (operator != null) {
      operator.await(operator.session.close());
      operator.await(operator.store.close());
    }
    time.advance(Duration.ofSeconds(1));
    assertThat(store.sessions()).as("sessions left").isEmpty();
    assertThat(time.pending()).as("timers left").isZero();
  }

  void close() {
    clients.forEach(SimulatedClient::close);
    store.close();
  }

  /** Registers a future that must be complete at the end. */
  void track(CompletableFuture<?> future, String action) {
    futures.put(future, action);
  }

  void schedule(Duration delay, Runnable action) {
    var _ = time.schedule(action, delay.toNanos());
  }

  void trace(Supplier<String> event) {
    if (verbose) {
      System.out.printf("%12.6f %s%n", time.elapsedNanos() / 1e9, event.get());
    }
  }

  boolean withProbability(double probability) {
    return random.nextDouble() < probability;
  }

  int randomInt(int bound) {
    return random.nextInt(bound);
  }

  /** Returns a random duration up to a bound, biased towards short ones. */
  Duration randomDuration(Duration bound) {
    double fraction = random.nextDouble();
    return Duration.ofNanos((long) (bound.toNanos() * fraction * fraction));
  }

  /**
   * Returns whether the only faults are lost or duplicated notifications. If so, clients must avoid
   * multi-locks, because the checker expects each grant to reach the application as soon as it
   * reaches the client.
   */
  boolean hasNotificationFaultsOnly() {
    return notificationFaultsOnly;
  }

  SimulatedClient randomClient() {
    return clients.get(randomInt(clients.size()));
  }

  int lockCount() {
    return lockCount;
  }

  boolean usesReadLocksAndSemaphore() {
    return usesReadLocksAndSemaphore;
  }

  VirtualTime time() {
    return time;
  }

  SimulatedStore store() {
    return store;
  }

  InvariantChecker checker() {
    return checker;
  }
}
