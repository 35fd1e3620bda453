package dev.holdfast.redis.simulation;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.redis.connection.SimulatedConnections;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.tck.Stores;
import dev.holdfast.tck.time.SkewedTime;
import dev.holdfast.tck.time.VirtualTime;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs real clients and stores over a simulated network, all on one thread in virtual time. Each
 * client has one {@link Route} to each server.
 */
final class RedisSimulation implements AutoCloseable {

  static final String SENTINEL = "redis-sentinel";

  /** A client with its route to each server. */
  record Client(String name, LockClient locks, List<Route> routes) {}

  final Random random;
  final VirtualTime time;
  final List<SimulatedServer> servers;
  final List<Client> clients = new ArrayList<>();
  final List<SimulatedSession> sessions = new ArrayList<>();
  final List<String> loggedErrors = new ArrayList<>();
  final List<String> events = new ArrayList<>();

  private final Logger logger = Logger.getLogger("dev.holdfast");
  private final Handler errorLog = new ErrorLog();

  RedisSimulation(long seed, Function<VirtualTime, List<SimulatedServer>> servers) {
    // Scramble the seed, because consecutive seeds produce almost the same first random number.
    this.random = new Random(new Random(seed).nextLong());
    this.time = new VirtualTime(seed);
    this.servers = servers.apply(time);
    logger.setUseParentHandlers(false);
    logger.addHandler(errorLog);
  }

  static RedisSimulation withModelServers(long seed, int nodes) {
    return new RedisSimulation(
        seed,
        time ->
            IntStream.range(0, nodes)
                .<SimulatedServer>mapToObj(i -> new PlainServerModel("n" + i, time))
                .toList());
  }

  /**
   * Adds a client. The address in its URI is a dummy, because simulated connections replace the
   * real ones.
   */
  Client connect(String scheme, String options, Duration ttl) {
    String name = "client-" + clients.size();
    List<Route> routes = servers.stream().map(server -> new Route(time, random, server)).toList();
    String uri = uri(scheme, options);
    SkewedTime clock = new SkewedTime(time, random.nextInt(9) - 4, Duration.ZERO);
    LockClient locks =
        SimulatedStoreProvider.connect(
            context -> store(uri, context, routes),
            builder ->
                builder
                    .clientName(name)
                    .sessionTtl(ttl)
                    .time(clock, clock)
                    .callbackExecutor(time)
                    .shutdownHook(false)
                    .lazyConnect(true));
    // Use a fixed request id prefix so that runs are reproducible: request ids determine the
    // iteration order of hash maps.
    PrivateFields.set(PrivateFields.get(locks, "requestIds"), "prefix", name + ".");
    Client client = new Client(name, locks, routes);
    clients.add(client);
    time.advance(Duration.ofMillis(10));
    return client;
  }

  /** Opens a store session without a lock engine, on a network without latency. */
  SimulatedSession openSession(String scheme, String options, Duration ttl) {
    List<Route> routes = servers.stream().map(server -> new Route(time, random, server)).toList();
    routes.forEach(route -> route.latency = Duration.ZERO);
    String name = "session-" + sessions.size();
    StoreContext context = new StoreContext(name, "host", 42, time, time);
    LockStore store = store(uri(scheme, options), context, routes);
    SimulatedSession session = new SimulatedSession(name, time, store, routes, ttl);
    sessions.add(session);
    return session;
  }

  private String uri(String scheme, String options) {
    return IntStream.rangeClosed(1, servers.size())
        .mapToObj(port -> "127.0.0.1:" + port)
        .collect(
            Collectors.joining(
                ",", scheme + "://", (scheme.equals(SENTINEL) ? "/main?" : "?") + options));
  }

  private LockStore store(String uri, StoreContext context, List<Route> routes) {
    LockStore store = Stores.create(uri, context);
    long seed = random.nextLong();
    SimulatedConnections.install(store, context, routes, seed);
    if (uri.startsWith(SENTINEL) || uri.startsWith("redis-cluster")) {
      SimulatedSentinels.install(store, routes.get(0));
    }
    if (store.keepsOrder()) {
      for (Object shard : (List<?>) PrivateFields.get(store, "shards")) {
        PrivateFields.set(
            PrivateFields.get(shard, "shardContext", "sessionIds"),
            "random",
            new SeededSecureRandom(new Random(seed)));
      }
    } else {
      ((Random) PrivateFields.get(store, "redlock", "random")).setSeed(random.nextLong());
      PrivateFields.set(
          PrivateFields.get(store, "redlock"), "secureRandom", new SeededSecureRandom(random));
    }
    return store;
  }

  /**
   * Releases a lease asynchronously, because {@link Lease#close} would block the simulation's only
   * thread.
   */
  static CompletableFuture<?> release(Lease lease) {
    EngineLease inner = (EngineLease) PrivateFields.get(lease, "lease");
    return inner.queue().release(inner);
  }

  void log(String event) {
    events.add(Duration.ofNanos(time.elapsedNanos()) + " " + event);
  }

  /** Cuts or stalls one or all routes of a random client. */
  void injectOutage(Duration maxDuration) {
    Client client = randomElement(clients);
    List<Route> routes =
        withProbability(0.5) ? client.routes() : List.of(randomElement(client.routes()));
    Duration duration = randomDuration(maxDuration);
    boolean stalls = withProbability(0.4);
    log(
        "%s: %d routes %s for %s"
            .formatted(client.name(), routes.size(), stalls ? "stall" : "are down", duration));
    for (Route route : routes) {
      if (stalls) {
        route.stall(duration);
      } else {
        route.cut(duration);
      }
    }
  }

  void schedule(Duration delay, Runnable task) {
    var _ = time.schedule(task, delay.toNanos());
  }

  /** Schedules a task again and again during the coming period, at random intervals. */
  void repeat(Duration period, Duration maxInterval, Runnable task) {
    for (Duration offset = randomDuration(maxInterval);
        offset.compareTo(period) < 0;
        offset = offset.plus(randomDuration(maxInterval))) {
      schedule(offset, task);
    }
  }

  boolean withProbability(double probability) {
    return random.nextDouble() < probability;
  }

  /** Returns a random duration up to a bound, biased towards short ones. */
  Duration randomDuration(Duration bound) {
    double fraction = random.nextDouble();
    return Duration.ofNanos((long) (bound.toNanos() * fraction * fraction));
  }

  <T> T randomElement(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  @Override
  public void close() {
    // Closing a client blocks, so each client closes on its own thread while this thread advances
    // virtual time. Tests leave leases open, for which close() would wait in real time.
    List<Thread> closing =
        clients.stream()
            .map(each -> new Thread(() -> each.locks().shutdown(Duration.ZERO)))
            .toList();
    closing.forEach(Thread::start);
    while (closing.stream().anyMatch(Thread::isAlive)) {
      synchronized (time) {
        time.advance(Duration.ofMillis(50));
      }
      LockSupport.parkNanos(100_000);
    }
    sessions.forEach(SimulatedSession::closeStore);
    servers.forEach(SimulatedServer::close);
    logger.removeHandler(errorLog);
    logger.setUseParentHandlers(true);
  }

  /**
   * Makes lock values and session ids reproducible, because they determine the iteration order of
   * hash maps.
   */
  private static final class SeededSecureRandom extends SecureRandom {
    private static final long serialVersionUID = 1L;

    private final Random source;

    SeededSecureRandom(Random source) {
      this.source = source;
    }

    @Override
    public void nextBytes(byte[] bytes) {
      source.nextBytes(bytes);
    }
  }

  private final class ErrorLog extends Handler {
    @Override
    public void publish(LogRecord entry) {
      if (entry.getLevel().intValue() >= Level.SEVERE.intValue()) {
        loggedErrors.add(entry.getMessage() + ": " + entry.getThrown());
      }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}
