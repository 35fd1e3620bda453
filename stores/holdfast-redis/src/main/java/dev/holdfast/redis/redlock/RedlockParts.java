package dev.holdfast.redis.redlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.redis.connection.RedisErrors;
import dev.holdfast.redis.flow.Window;
import dev.holdfast.redis.script.HoldPlain;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreContext;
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

/** What the sessions of a store share: the nodes, the clock, and who waits to hear of releases. */
final class RedlockParts {

  private static final Logger LOGGER = System.getLogger(RedlockParts.class.getName());

  /** What tells our values from those of programs that publish nothing. The scripts know it. */
  private static final String MARK = "hf:";

  private static final String COUNTERS = "holdfast:fence:";
  static final String CHANNELS = "holdfast:free:";
  private static final int VALUE_BYTES = 16;
  private static final int RETRIES_IN_FLIGHT_MAX = 32;

  private final RedlockOptions options;
  private final StoreContext context;
  private final RedisErrors errors;
  private final List<Node> nodes;
  private final NodeTime nodeTime;
  private final Window<Claim> retries = new Window<>(RETRIES_IN_FLIGHT_MAX);
  private final SecureRandom secrets = new SecureRandom();
  private final Random random = new Random();
  private final AtomicBoolean warnedOfHold = new AtomicBoolean();

  /** By channel, who is to be told of its messages. Changed only within compute. */
  private final Map<String, Set<NextTry>> waiting = new ConcurrentHashMap<>();

  /** Our leases by their values. */
  private final Map<String, Claim> held = new ConcurrentHashMap<>();

  RedlockParts(RedlockOptions options, StoreContext context, RedisErrors errors) {
    this.options = options;
    this.context = context;
    this.errors = errors;
    this.nodeTime = new NodeTime(this, options.nodeTimeout());
    List<String> names = options.redis().serverNames();
    this.nodes =
        IntStream.range(0, names.size())
            .mapToObj(index -> new Node(index, names.get(index), this))
            .toList();
  }

  RedlockOptions options() {
    return options;
  }

  RedisErrors errors() {
    return errors;
  }

  List<Node> nodes() {
    return nodes;
  }

  /** For whoever waits for answers. */
  NodeTime nodeTime() {
    return nodeTime;
  }

  /** The rounds that waiting claims start by themselves. The engine bounds those that it starts. */
  Window<Claim> retries() {
    return retries;
  }

  /** How many of these nodes are still replying to earlier commands. */
  int responsive(IntStream indexes) {
    return (int) indexes.filter(index -> nodes.get(index).responsive()).count();
  }

  int quorum() {
    return Tally.quorum(nodes.size());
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

  /** A random time between the halves of one and of three of the given. */
  long jittered(long nanos) {
    return nanos / 2 + (long) (random.nextDouble() * nanos);
  }

  /** A text that was never used. */
  String nextId() {
    byte[] bytes = new byte[VALUE_BYTES];
    secrets.nextBytes(bytes);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  /** A value that was never used, and tells how long its key lasts at most. */
  String nextValue(Duration ttl) {
    return MARK + ttl.toMillis() + ":" + nextId();
  }

  /** The key of a lock. */
  String key(String name) {
    String key = options.prefix() + name;
    if (key.startsWith(COUNTERS)) {
      throw new StoreRefusedException(
          "Keys starting with "
              + COUNTERS
              + " are reserved for token counters (lock '"
              + name
              + "')",
          name,
          options.toString(),
          null);
    }
    return key;
  }

  /** The key of the numbers of a lock. */
  String counter(String key) {
    return COUNTERS + key;
  }

  /** The key of a minimum hold's state: the counter's counter, which no lock can have. */
  String holdState(String key) {
    return counter(counter(key));
  }

  HoldPlain.Target target(String key, String value, long number) {
    return new HoldPlain.Target(key, counter(key), holdState(key), value, number);
  }

  // ---- what goes wrong -------------------------------------------------------------------------

  /** What messages call the store. */
  String description() {
    return (options.isPlain() ? "Redis at " : "Redlock at ") + options.redis().hostAndPort();
  }

  /** Too few nodes have answered. */
  HoldfastException noQuorum(int answered, List<HoldfastException> reasons, String lockName) {
    if (nodes.size() == 1 && reasons.size() == 1) {
      return reasons.get(0);
    }
    String message =
        "%s has no quorum: %d of %d nodes available, %d required. %s%s"
            .formatted(
                description(),
                answered,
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

  /** One node, in the list of reasons. */
  HoldfastException reason(String why) {
    return new StoreUnavailableException(why, "", options.toString(), null);
  }

  HoldfastException failed(Node node, Throwable failure, String lockName) {
    return errors.at(node.index()).of(failure, nodes.size() == 1 ? lockName : "");
  }

  /** What the format can't carry. */
  static StoreRefusedException unsupported(String what, String lockName, String address) {
    return new StoreRefusedException(
        "Plain and Redlock locks do not support "
            + what
            + "; use a redis:// address (lock '"
            + lockName
            + "')",
        lockName,
        address,
        null);
  }

  // ---- nodes -----------------------------------------------------------------------------------

  /** Whether the node is the same server as one named before it: two names are one vote. */
  boolean isTwin(Node node) {
    String run = node.run();
    return !run.isEmpty()
        && nodes.stream().limit(node.index()).anyMatch(other -> other.run().equals(run));
  }

  /** Warns if the server that a node turned out to be is known by another name, too. */
  void tellTwins(Node node) {
    long known = nodes.stream().filter(each -> each.run().equals(node.run())).count();
    if (known > 1) {
      LOGGER.log(
          Level.WARNING,
          "{0} is the same server as another node of {1}, so they share one vote. Use"
              + " independent servers.",
          node.name(),
          description());
    }
  }

  /** Warns once. Exclusion is not at risk, because the lease itself never exceeds the TTL. */
  void warnIfBeyondQuarantine(String lockName, Duration minimum) {
    Duration quarantine = options.longestTtl();
    if (!quarantine.isZero()
        && minimum.compareTo(quarantine) > 0
        && warnedOfHold.compareAndSet(false, true)) {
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

  /** Tells of releases from the completion on, as far as nodes can be listened to. */
  CompletionStage<Void> listen(String key, NextTry waiter) {
    String channel = CHANNELS + key;
    AtomicBoolean first = new AtomicBoolean();
    waiting.compute(
        channel,
        (same, waiters) -> {
          Set<NextTry> all = waiters == null ? ConcurrentHashMap.newKeySet() : waiters;
          all.add(waiter);
          first.set(waiters == null);
          return all;
        });
    List<CompletableFuture<Boolean>> begun =
        first.get()
            ? nodes.stream().map(node -> node.subscriptions().add(channel)).toList()
            : List.of();
    CompletableFuture<Void> listening = new CompletableFuture<>();
    var unused =
        CompletableFuture.allOf(begun.toArray(CompletableFuture<?>[]::new))
            .whenComplete((done, failure) -> listening.complete(null));
    if (!listening.isDone()) {
      Scheduler.Timer limit = schedule(() -> listening.complete(null), options.nodeTimeout());
      var unusedEnd = listening.thenRun(limit::cancel);
    }
    return listening;
  }

  void listenNoMore(String key, NextTry waiter) {
    String channel = CHANNELS + key;
    Set<NextTry> others =
        waiting.computeIfPresent(
            channel,
            (same, waiters) -> {
              waiters.remove(waiter);
              return waiters.isEmpty() ? null : waiters;
            });
    if (others == null) {
      nodes.forEach(node -> node.subscriptions().remove(channel));
    }
  }

  /** The channels that have waiters. */
  Set<String> channels() {
    return waiting.keySet();
  }

  boolean hasWaiters(String channel) {
    return waiting.containsKey(channel);
  }

  /** A lock was freed on a node. */
  void freed(String channel, int node) {
    Set<NextTry> waiters = waiting.get(channel);
    if (waiters != null) {
      waiters.forEach(waiter -> waiter.freed(node));
    }
  }

  // ---- leases ----------------------------------------------------------------------------------

  void holds(String value, Claim claim) {
    held.put(value, claim);
  }

  void holdsNoMore(String value) {
    held.remove(value);
  }

  /** Whose value it is; null if it is none of ours. */
  @Nullable Claim holder(String value) {
    return held.get(value);
  }
}
