package dev.holdfast.redis.redlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.script.PlainLockScripts;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.CallLimiter;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * State shared by all sessions of a store: the nodes, the clock, the held leases and the waiters
 * for release notifications. Thread-safe.
 */
final class RedlockContext {

  private static final Logger LOGGER = System.getLogger(RedlockContext.class.getName());

  /**
   * The prefix of the key values that Holdfast writes. It shows waiters that the holder will
   * publish its release. The Lua scripts check it too.
   */
  private static final String VALUE_PREFIX = "hf:";

  private static final String COUNTER_PREFIX = "holdfast:fence:";
  static final String CHANNEL_PREFIX = "holdfast:free:";
  private static final int VALUE_BYTES = 16;
  private static final int RETRIES_IN_FLIGHT_MAX = 32;

  private final RedlockOptions options;
  private final StoreContext context;
  private final RedisErrors errors;
  private final List<RedlockNode> nodes;
  private final NodeTimeouts nodeTimeouts;
  private final CallLimiter retries = new CallLimiter(RETRIES_IN_FLIGHT_MAX);
  private final SecureRandom secureRandom = new SecureRandom();
  private final Random random = new Random();
  private final AtomicBoolean warnedAboutLongMinimumHold = new AtomicBoolean();

  /** The waiters to notify of each channel's messages. Modified only within {@code compute}. */
  private final Map<String, Set<RetryScheduler>> waitersByChannel = new ConcurrentHashMap<>();

  /** This client's held requests, by the value of their keys. */
  private final Map<String, RedlockRequest> heldByValue = new ConcurrentHashMap<>();

  RedlockContext(RedlockOptions options, StoreContext context, RedisErrors errors) {
    this.options = options;
    this.context = context;
    this.errors = errors;
    this.nodeTimeouts = new NodeTimeouts(this, options.nodeTimeout());
    List<String> names = options.redis().serverNames();
    this.nodes =
        IntStream.range(0, names.size())
            .mapToObj(index -> new RedlockNode(index, names.get(index), this))
            .toList();
  }

  RedlockOptions options() {
    return options;
  }

  RedisErrors errors() {
    return errors;
  }

  List<RedlockNode> nodes() {
    return nodes;
  }

  NodeTimeouts nodeTimeouts() {
    return nodeTimeouts;
  }

  /**
   * Limits how many background retries of waiting requests run at once. Calls from the lock client
   * have a separate limit.
   */
  CallLimiter retries() {
    return retries;
  }

  /** How many of these nodes are still replying to earlier commands. */
  int countResponsive(IntStream indexes) {
    return (int) indexes.filter(index -> nodes.get(index).isResponsive()).count();
  }

  int quorum() {
    return QuorumVotes.quorum(nodes.size());
  }

  long now() {
    return context.time().nanos();
  }

  StoreContext context() {
    return context;
  }

  Scheduler.Timer schedule(Runnable task, Duration delay) {
    return context.scheduler().schedule(task, delay.toNanos());
  }

  /** A random time between 0.5 and 1.5 times the given one. */
  long jittered(long nanos) {
    return nanos / 2 + (long) (random.nextDouble() * nanos);
  }

  /** A new random id. */
  String nextId() {
    byte[] bytes = new byte[VALUE_BYTES];
    secureRandom.nextBytes(bytes);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  /** A unique value for a lock's key, which includes the key's maximum TTL. */
  String nextValue(Duration ttl) {
    return VALUE_PREFIX + ttl.toMillis() + ":" + nextId();
  }

  /** The key of a lock. */
  String key(String name) {
    String key = options.prefix() + name;
    if (key.startsWith(COUNTER_PREFIX)) {
      throw new StoreRefusedException(
          "Keys starting with "
              + COUNTER_PREFIX
              + " are reserved for token counters (lock '"
              + name
              + "')",
          name,
          options.toString(),
          null);
    }
    return key;
  }

  /** The key of a lock's counter, from which fencing tokens are derived. */
  String counterKey(String key) {
    return COUNTER_PREFIX + key;
  }

  /**
   * The key that stores a lock's minimum hold, the time for which it stays locked even after its
   * release. It has the counter prefix twice, which cannot collide with a lock's counter because
   * lock keys may not start with that prefix.
   */
  String minimumHoldKey(String key) {
    return counterKey(counterKey(key));
  }

  PlainLockScripts.LeaseTarget leaseTarget(String key, String value, long sequence) {
    return new PlainLockScripts.LeaseTarget(
        key, counterKey(key), minimumHoldKey(key), value, sequence);
  }

  // ---- errors ----------------------------------------------------------------------------------

  /** The name of the store in messages. */
  String description() {
    return (options.isPlain() ? "Redis at " : "Redlock at ") + options.redis().hostAndPort();
  }

  /** Creates the exception for too few replies. */
  HoldfastException noQuorum(int available, List<HoldfastException> reasons, String lockName) {
    if (nodes.size() == 1 && reasons.size() == 1) {
      return reasons.get(0);
    }
    String message =
        "%s has no quorum: %d of %d nodes available, %d required. %s%s"
            .formatted(
                description(),
                available,
                nodes.size(),
                quorum(),
                reasons.stream()
                    .map(reason -> String.valueOf(reason.getMessage()))
                    .collect(Collectors.joining(". ")),
                lockName.isEmpty() ? "" : " (lock '" + lockName + "')");
    long refusals =
        reasons.stream().filter(reason -> reason instanceof StoreRefusedException).count();
    return nodes.size() - refusals < quorum()
        ? new StoreRefusedException(message, lockName, options.toString(), null)
        : new StoreUnavailableException(message, lockName, options.toString(), null);
  }

  /** Creates one of the reasons for {@link #noQuorum}. */
  HoldfastException unavailable(String message) {
    return new StoreUnavailableException(message, "", options.toString(), null);
  }

  HoldfastException nodeFailure(RedlockNode node, Throwable failure, String lockName) {
    return errors.forServer(node.index()).translate(failure, nodes.size() == 1 ? lockName : "");
  }

  /** Creates the exception for a feature that the {@code SET NX PX} key format does not support. */
  static StoreRefusedException unsupported(String feature, String lockName, String address) {
    return new StoreRefusedException(
        "Plain and Redlock locks do not support "
            + feature
            + "; use a redis:// address (lock '"
            + lockName
            + "')",
        lockName,
        address,
        null);
  }

  // ---- nodes -----------------------------------------------------------------------------------

  /** Whether an earlier node in the address is the same server. A server has only one vote. */
  boolean isDuplicate(RedlockNode node) {
    String runId = node.runId();
    return !runId.isEmpty()
        && nodes.stream().limit(node.index()).anyMatch(other -> other.runId().equals(runId));
  }

  /** Warns if another node in the address is the same server. */
  void warnIfDuplicate(RedlockNode node) {
    long matches = nodes.stream().filter(each -> each.runId().equals(node.runId())).count();
    if (matches > 1) {
      LOGGER.log(
          Level.WARNING,
          "{0} is the same server as another node of {1}, so they share one vote. Use"
              + " independent servers.",
          node.name(),
          description());
    }
  }

  /**
   * Warns once if a minimum hold exceeds the restart quarantine, the time for which a restarted
   * node cannot vote. Mutual exclusion is not at risk, because the lease itself never exceeds the
   * TTL.
   */
  void warnIfBeyondQuarantine(String lockName, Duration minimum) {
    Duration quarantine = options.longestTtl();
    if (!quarantine.isZero()
        && minimum.compareTo(quarantine) > 0
        && warnedAboutLongMinimumHold.compareAndSet(false, true)) {
      LOGGER.log(
          Level.WARNING,
          "The minimum hold time {0} of ''{1}'' exceeds longestTtl={2}, so it can end early if nodes"
              + " restart without their data. Enable persistence, or raise longestTtl in all clients.",
          DurationText.of(minimum),
          lockName,
          DurationText.of(quarantine));
    }
  }

  // ---- waiting ---------------------------------------------------------------------------------

  /**
   * Registers a waiter. Completes when all nodes have subscribed or failed, or after the node
   * timeout.
   */
  CompletionStage<Void> subscribe(String key, RetryScheduler waiter) {
    String channel = CHANNEL_PREFIX + key;
    AtomicBoolean first = new AtomicBoolean();
    waitersByChannel.compute(
        channel,
        (unusedChannel, waiters) -> {
          Set<RetryScheduler> all = waiters == null ? ConcurrentHashMap.newKeySet() : waiters;
          all.add(waiter);
          first.set(waiters == null);
          return all;
        });
    List<CompletableFuture<Boolean>> subscriptions =
        first.get()
            ? nodes.stream().map(node -> node.subscriptions().add(channel)).toList()
            : List.of();
    CompletableFuture<Void> subscribed = new CompletableFuture<>();
    var _ =
        CompletableFuture.allOf(subscriptions.toArray(CompletableFuture<?>[]::new))
            .whenComplete((done, failure) -> subscribed.complete(null));
    if (!subscribed.isDone()) {
      Scheduler.Timer timeout = schedule(() -> subscribed.complete(null), options.nodeTimeout());
      var unusedEnd = subscribed.thenRun(timeout::cancel);
    }
    return subscribed;
  }

  void unsubscribe(String key, RetryScheduler waiter) {
    String channel = CHANNEL_PREFIX + key;
    Set<RetryScheduler> remainingWaiters =
        waitersByChannel.computeIfPresent(
            channel,
            (unusedChannel, waiters) -> {
              waiters.remove(waiter);
              return waiters.isEmpty() ? null : waiters;
            });
    if (remainingWaiters == null) {
      nodes.forEach(node -> node.subscriptions().remove(channel));
    }
  }

  /** The channels that have waiters. */
  Set<String> channels() {
    return waitersByChannel.keySet();
  }

  boolean hasWaiters(String channel) {
    return waitersByChannel.containsKey(channel);
  }

  /** Notifies the waiters that a lock was released on a node. */
  void onReleased(String channel, int node) {
    Set<RetryScheduler> waiters = waitersByChannel.get(channel);
    if (waiters != null) {
      waiters.forEach(waiter -> waiter.onReleased(node));
    }
  }

  // ---- leases ----------------------------------------------------------------------------------

  void registerHolder(String value, RedlockRequest request) {
    heldByValue.put(value, request);
  }

  void unregisterHolder(String value) {
    heldByValue.remove(value);
  }

  /** The request that holds a value; null if it belongs to another client. */
  @Nullable RedlockRequest holder(String value) {
    return heldByValue.get(value);
  }
}
