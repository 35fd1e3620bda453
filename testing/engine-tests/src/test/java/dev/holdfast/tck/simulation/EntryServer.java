package dev.holdfast.tck.simulation;

import dev.holdfast.LockView;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.codec.FloorValue;
import dev.holdfast.store.codec.PermitsValue;
import dev.holdfast.store.ordered.EntryStore;
import dev.holdfast.store.ordered.LockViews;
import dev.holdfast.store.ordered.PermitsUpdate;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import dev.holdfast.store.support.Futures;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Simulates, in virtual time, a server like etcd or ZooKeeper and its unreliable network. Each
 * request for a lock or for permits is stored as an entry in the resource's queue, in order of
 * creation.
 */
final class EntryServer implements SimulatedStore {
  static final Map<String, EntryServer> RUNNING = new ConcurrentHashMap<>();
  static final Duration TIMEOUT = Duration.ofSeconds(2);

  final VirtualTime time;
  final Map<Long, FakeOrderedSession> sessions = new TreeMap<>();

  /**
   * If true, the server behaves like etcd, with conditional writes and cached queues. If false, it
   * behaves like ZooKeeper, and lists only entry names.
   */
  final boolean transactional;

  /**
   * Injects a bug for testing {@link InvariantChecker}: an enqueue returns the queue in reverse
   * order.
   */
  boolean reversesQueue;

  /** Whether each client's calls and responses arrive in the order in which they were sent. */
  boolean keepsCallOrder;

  /** Whether all watch events are lost, so that only polls can find grants. */
  boolean losesWatchEvents;

  FloorValue floor = FloorValue.NONE;

  private final String name;
  private final Random random;
  private final Map<ResourceId, NavigableMap<Long, QueueEntry>> queues = new LinkedHashMap<>();
  private final Map<ResourceId, PermitsValue> permits = new HashMap<>();
  private final Map<ResourceId, Long> lastWriteRevisions = new HashMap<>();
  private final Map<String, Long> partitionedUntilNanos = new HashMap<>();
  private final Map<String, Long> lastArrivalNanos = new HashMap<>();
  private final Map<RequestId, Long> firstSequences = new HashMap<>();
  // Caches the results of inspect(), which the invariant checker calls after every event.
  private final Map<ResourceId, LockView> views = new HashMap<>();
  private long revision = 1;
  private long maxDelayNanos;
  private double notificationLossRate;

  EntryServer(String name, VirtualTime time, long seed) {
    this.name = name;
    this.time = time;
    this.random = new Random(seed);
    this.transactional = seed % 2 == 0;
    RUNNING.put(name, this);
  }

  void setFaults(Duration maxDelay, double lossRate) {
    maxDelayNanos = maxDelay.toNanos();
    notificationLossRate = lossRate;
    partitionedUntilNanos.clear();
    keepsCallOrder = false;
    losesWatchEvents = false;
  }

  void partition(String client, Duration duration) {
    partitionedUntilNanos.put(client, time.elapsedNanos() + duration.toNanos());
  }

  /** Delivers a message after a random delay, possibly out of order, or drops it. */
  void send(String client, Runnable message) {
    send(client, false, message);
  }

  void sendWatchEvent(String client, Runnable event) {
    if (!losesWatchEvents) {
      send(client, event);
    }
  }

  private void send(String client, boolean inOrder, Runnable message) {
    if (client.equals("operator")) {
      var _ = time.schedule(message, 0);
    } else if (random.nextDouble() >= notificationLossRate
        && time.elapsedNanos() >= partitionedUntilNanos.getOrDefault(client, 0L)) {
      long nowNanos = time.elapsedNanos();
      long arrivalNanos = nowNanos + (long) (maxDelayNanos * Math.pow(random.nextDouble(), 3));
      if (inOrder) {
        arrivalNanos =
            lastArrivalNanos.merge(client, arrivalNanos, (last, next) -> Math.max(last + 1, next));
      }
      var _ = time.schedule(message, arrivalNanos - nowNanos);
    }
  }

  /**
   * Simulates a request and its response. A request that arrives after its timeout is not executed.
   */
  <T> CompletableFuture<T> call(String client, long timeoutNanos, Supplier<T> operation) {
    CompletableFuture<T> response = new CompletableFuture<>();
    Scheduler.Timer timeout =
        time.schedule(
            () -> response.completeExceptionally(unavailable()), Math.max(0, timeoutNanos));
    send(
        client,
        keepsCallOrder,
        () -> {
          if (!response.isDone()) {
            CompletableFuture<T> result = CompletableFuture.supplyAsync(operation, Runnable::run);
            send(client, keepsCallOrder, () -> Futures.forward(() -> result, response));
          }
        });
    return response.whenComplete((value, failure) -> timeout.cancel());
  }

  StoreUnavailableException unavailable() {
    return new StoreUnavailableException("No response", "", uri(), null);
  }

  long highestSequence() {
    return revision + floor.offset();
  }

  long nextRevision() {
    return ++revision;
  }

  NavigableMap<Long, QueueEntry> entries(ResourceId resource) {
    return queues.computeIfAbsent(resource, key -> new TreeMap<>());
  }

  QueueSnapshot queue(ResourceId resource) {
    return queue(resource, entries(resource).values());
  }

  QueueSnapshot queue(ResourceId resource, Collection<QueueEntry> entries) {
    return QueueSnapshot.of(resource, Optional.ofNullable(permits.get(resource)), entries)
        .withRevision(revision);
  }

  boolean meetsWriteCondition(ResourceId resource, long condition) {
    return condition == EntryStore.IF_EMPTY
        ? entries(resource).isEmpty()
        : condition == EntryStore.ALWAYS
            || lastWriteRevisions.getOrDefault(resource, 0L) <= condition;
  }

  Optional<ResourceId> resourceOf(QueueEntry entry) {
    return queues.keySet().stream()
        .filter(resource -> entries(resource).containsKey(entry.sequence()))
        .findFirst();
  }

  void put(ResourceId resource, QueueEntry entry) {
    entries(resource).put(entry.sequence(), entry);
    firstSequences.putIfAbsent(entry.id(), entry.sequence());
    lastWriteRevisions.put(resource, revision);
    onChanged(resource);
  }

  /** Whether a request has lost its first entry and joined the tail of the queue again. */
  boolean isRequeued(QueueEntry entry) {
    return firstSequences.getOrDefault(entry.id(), 0L) < entry.sequence();
  }

  boolean delete(ResourceId resource, Predicate<QueueEntry> filter) {
    boolean deleted = entries(resource).values().removeIf(filter);
    if (deleted) {
      onChanged(resource);
    }
    return deleted;
  }

  PermitsAnswer changePermits(PermitsChange change) {
    ResourceId semaphore = change.semaphore();
    PermitsUpdate update = new PermitsUpdate(change, queue(semaphore));
    return update
        .answerWithoutWrite()
        .orElseGet(() -> {
          permits.put(semaphore, update.newValue());
          lastWriteRevisions.put(semaphore, nextRevision());
          entries(semaphore).values().removeAll(update.refusedWaiters());
          onChanged(semaphore);
          return new PermitsAnswer(PermitsAnswer.Outcome.CHANGED, update.permits());
        });
  }

  private void onChanged(ResourceId resource) {
    views.remove(resource);
    sessions.values().forEach(session -> session.entries.publish(resource));
  }

  @Override
  public String uri() {
    return "entries://" + name;
  }

  @Override
  public List<String> sessions() {
    return sessions.values().stream().map(StoreSession::id).toList();
  }

  @Override
  public List<ResourceId> resources() {
    return queues.keySet().stream().filter(resource -> !entries(resource).isEmpty()).toList();
  }

  @Override
  public LockView inspect(ResourceId resource) {
    return views.computeIfAbsent(
        resource,
        key ->
            LockViews.of(
                resource,
                queue(resource),
                session -> Optional.of(SimulatedClient.TTL),
                time.wallMillis()));
  }

  @Override
  public void endSession(String id) {
    long number = Long.parseLong(id);
    FakeOrderedSession session = sessions.remove(number);
    if (session != null) {
      session.onEndedByServer();
      resources().forEach(resource -> delete(resource, entry -> entry.session() == number));
    }
  }

  @Override
  public void close() {
    RUNNING.remove(name);
  }
}
