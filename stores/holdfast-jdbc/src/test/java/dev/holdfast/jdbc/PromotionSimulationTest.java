package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.Proxies.invoke;
import static dev.holdfast.jdbc.Proxies.proxy;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.LockClient;
import dev.holdfast.LockKind;
import dev.holdfast.LockListener;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.tck.time.VirtualTime;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/**
 * Tests clients while standbys that lack the latest writes are promoted, in virtual time, once for
 * each of many seeds. {@code -Dseed=7} replays a seed and prints its events; {@code -Dseeds=1000}
 * runs more. A replay can differ on a busy machine, because the store tests an old connection
 * against a real clock.
 *
 * <p>One MariaDB server plays all primaries. A promotion restores a copy of the tables and changes
 * {@code server_id}, and {@code SET timestamp} makes the server follow the virtual clock.
 */
@Tag("full")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(value = 2, unit = TimeUnit.HOURS)
class PromotionSimulationTest {

  private static final int SEEDS = Integer.getInteger("seeds", 60);

  /** How far to search for an event that a test needs, and that few seeds may lack. */
  private static final int SEARCHED_SEEDS = 30;

  private static final Long REPLAY_SEED = Long.getLong("seed");

  /** The default's rules with shorter times, because waiters poll. Times are in milliseconds. */
  private static final int TTL = 12_000;

  /** The virtual clock starts in 2036, so that it is ahead of the rows that the setup writes. */
  private static final long EPOCH_MICROS = 2_100_000_000_000_000L;

  private static final List<String> LOCKS = List.of("a", "b", "c");
  private static final List<String> KINDS = List.of("exclusive", "write", "read", "permits");
  private static final String SEMAPHORE = "s";
  private static final int CAPACITY = 4;

  private enum Rule {
    EXCLUSION,
    CAPACITY,
    TOKENS_RISE
  }

  /** A lease with its token, or permits with their count. */
  private record Holding(
      String client, String kind, String name, long number, boolean timed, BooleanSupplier held) {
    boolean excludes(Holding other) {
      return name.equals(other.name)
          && !name.equals(SEMAPHORE)
          && !(kind.equals("read") && other.kind.equals("read"));
    }

    @Override
    public String toString() {
      return "%s %s %s (%d)".formatted(client, kind, name, number);
    }
  }

  private final Logger logger = Logger.getLogger("dev.holdfast");
  private final StoreFixture database = new StoreFixture(DatabaseProgram.MARIADB);
  private TestTables initial;
  private TestTables standby;

  @BeforeAll
  void startServer() throws SQLException {
    // Every run logs many lost leases and connections.
    logger.setLevel(Level.SEVERE);
    DatabaseServer server = database.useOwnServer(DatabaseServer::start);
    initial = database.closeLater(new TestTables(server));
    standby = database.closeLater(new TestTables(server));
    database.update("SET GLOBAL server_id = 1");
    // Every standby has the first lineage. Without it, a promotion may go unnoticed.
    try (LockClient client = LockClient.connect(StoreFixture.patient(initial.uri()))) {
      assertThat(client.semaphore(SEMAPHORE).trySetPermits(CAPACITY)).isTrue();
    }
  }

  @AfterAll
  void stopServer() {
    database.close();
    logger.setLevel(null);
  }

  @Test
  void withThePause_nothingOverlaps_andEveryKindOfLeaseIsReclaimed() {
    if (REPLAY_SEED != null) {
      assertThat(new Run(REPLAY_SEED, TTL).simulate().violations).isEmpty();
      return;
    }
    Set<String> missing = new TreeSet<>(KINDS);
    missing.add("lease time");
    for (long seed = 1; seed <= SEEDS || (seed <= SEARCHED_SEEDS && !missing.isEmpty()); seed++) {
      Run run = new Run(seed, TTL).simulate();
      assertThat(run.violations).as("Replay with -Dseed=" + seed).isEmpty();
      missing.removeAll(run.reclaimed);
    }
    assertThat(missing).as("kinds of lease that were never reclaimed").isEmpty();
  }

  @Test
  void withoutThePause_theSameSeedsOverlap() {
    Set<Rule> unseen = EnumSet.of(Rule.EXCLUSION, Rule.CAPACITY);
    for (long seed = 1; seed <= SEARCHED_SEEDS && !unseen.isEmpty(); seed++) {
      unseen.removeAll(new Run(seed, 0).simulate().violations.keySet());
    }
    assertThat(unseen).as("rules that no seed has broken").isEmpty();
  }

  /** The simulation of one seed. */
  private final class Run {
    final Map<Rule, String> violations = new EnumMap<>(Rule.class);
    final Set<String> reclaimed = new TreeSet<>();

    private final long seed;
    private final int longestTtl;
    private final Random random;
    private final VirtualTime time;
    private final List<Client> clients = new ArrayList<>();
    private final List<Holding> holdings = new ArrayList<>();
    private int serverId = 1;

    Run(long seed, int longestTtl) {
      this.seed = seed;
      this.longestTtl = longestTtl;
      // Consecutive seeds produce almost the same first random number.
      random = new Random(new Random(seed).nextLong());
      time = new VirtualTime(seed);
    }

    Run simulate() {
      try {
        copy(initial, standby);
        switchToStandby();
        for (int count = 2 + random.nextInt(3); count > 0; count--) {
          clients.add(new Client());
        }
        int end = schedulePromotions() + 2 * TTL;
        for (int at = 0; at < end; at += random.nextInt(1500)) {
          after(at, () -> acquire(oneOf(clients), oneOf(KINDS)));
        }
        var _ = time.runUntil(this::checkHoldings, Duration.ofMillis(end));
        return this;
      } catch (RuntimeException | AssertionError failure) {
        throw new AssertionError("Replay with -Dseed=" + seed, failure);
      } finally {
        clients.forEach(client -> client.store.close(client.locks));
      }
    }

    /** Returns the time of the last one. A further one follows at once, in the pause, or later. */
    private int schedulePromotions() {
      int at = 0;
      for (int i = 0, count = 1 + random.nextInt(3); i < count; i++) {
        int gap = i == 0 ? 3000 + random.nextInt(TTL) : upTo(2 * TTL);
        at += gap;
        if (random.nextInt(5) > 0) {
          after(at - gap + upTo(gap), this::replicate);
        }
        after(at, this::promote);
      }
      return at;
    }

    private void replicate() {
      log("the standby catches up");
      copy(database.tables(), standby);
    }

    private void switchToStandby() {
      copy(standby, database.tables());
      var _ = standby.run(tables -> tables.sql().update("SET GLOBAL server_id = " + serverId));
    }

    private void promote() {
      serverId++;
      log("server " + serverId + " is promoted");
      switchToStandby();
      boolean newcomerIsFirst = random.nextInt(3) == 0;
      for (Client client : clients) {
        // Otherwise, a pooler hides the promotion.
        if (newcomerIsFirst || random.nextInt(4) > 0) {
          client.cutOff(
              (newcomerIsFirst ? 500 : 0) + (random.nextInt(3) == 0 ? 0 : random.nextInt(TTL)));
        }
        client.statementsUntilOutage = random.nextBoolean() ? 0 : 1 + upTo(30);
        if (random.nextInt(6) == 0) {
          client.cutOffLockCalls(random.nextInt(2 * TTL));
        }
      }
      if (newcomerIsFirst) {
        clients.add(new Client());
        KINDS.forEach(kind -> acquire(clients.getLast(), kind));
      }
    }

    private void acquire(Client client, String kind) {
      Duration wait = Duration.ofMillis(random.nextBoolean() ? upTo(1000) : 2 * TTL);
      Duration leaseTime = Duration.ofMillis(500 + random.nextInt(3 * TTL));
      boolean timed = random.nextInt(3) == 0;
      if (kind.equals("permits")) {
        int count = 1 + random.nextInt(3);
        DistributedSemaphore semaphore = client.locks.semaphore(SEMAPHORE);
        var _ =
            (timed ? semaphore.leaseTime(leaseTime) : semaphore)
                .acquireAsync(count, wait)
                .thenAccept(it ->
                    hold(
                        new Holding(client.name, kind, SEMAPHORE, count, timed, it::isHeld),
                        it::closeAsync));
        return;
      }
      String name = oneOf(LOCKS);
      DistributedLock lock =
          switch (kind) {
            case "read" -> client.locks.readWriteLock(name).readLock();
            case "write" -> client.locks.readWriteLock(name).writeLock();
            default -> client.locks.lock(name);
          };
      var _ =
          (timed ? lock.leaseTime(leaseTime) : lock)
              .acquireAsync(wait)
              .thenAccept(it ->
                  hold(
                      new Holding(client.name, kind, name, it.fencingToken(), timed, it::isHeld),
                      it::closeAsync));
    }

    private void hold(Holding holding, Supplier<CompletableFuture<Void>> release) {
      log("acquired: " + holding);
      // A late answer of a former primary can deliver a lease that has already ended.
      if (holding.held.getAsBoolean()) {
        for (Holding earlier : holdings) {
          if (holding.excludes(earlier) && holding.number <= earlier.number) {
            report(Rule.TOKENS_RISE, holding + " after " + earlier);
          }
        }
        holdings.add(holding);
      }
      after(
          random.nextBoolean() ? upTo(1000) : random.nextInt(3 * TTL),
          () -> {
            log("releasing: " + holding);
            var _ = release.get();
          });
    }

    /** Runs after every task, and never ends the run. */
    private boolean checkHoldings() {
      List<Holding> valid = holdings.stream().filter(it -> it.held.getAsBoolean()).toList();
      List<Holding> permits = valid.stream().filter(it -> it.name.equals(SEMAPHORE)).toList();
      if (permits.stream().mapToLong(Holding::number).sum() > CAPACITY) {
        report(Rule.CAPACITY, permits.toString());
      }
      for (int i = 0; i < valid.size(); i++) {
        for (Holding other : valid.subList(0, i)) {
          if (valid.get(i).excludes(other)) {
            report(Rule.EXCLUSION, other + " and " + valid.get(i));
          }
        }
      }
      return false;
    }

    private void report(Rule rule, String detail) {
      if (violations.putIfAbsent(rule, detail) == null) {
        log("violation of " + rule + ": " + detail);
      }
    }

    private void log(String event) {
      if (REPLAY_SEED != null && longestTtl > 0) {
        System.out.println(Duration.ofNanos(time.elapsedNanos()) + " " + event);
      }
    }

    private void after(int millis, Runnable task) {
      var _ = time.schedule(task, MILLISECONDS.toNanos(millis));
    }

    /** Prefers small numbers. */
    private int upTo(int bound) {
      return (int) (bound * Math.pow(random.nextDouble(), 2));
    }

    private <T> T oneOf(List<T> choices) {
      return choices.get(random.nextInt(choices.size()));
    }

    /** A lock client and its network. */
    private final class Client implements LockListener {
      final String name = "client-" + clients.size();
      final DataSource network = proxy(DataSource.class, (_, _, _) -> open());
      final SteppedStore store = new SteppedStore(time, network);
      final LockClient locks;

      /** Lets an outage begin at any step of the recovery; 0 for none. */
      int statementsUntilOutage;

      private final int latency = oneOf(List.of(1, 40, 200));
      private long offlineUntilNanos;
      private long lockCallsFailUntilNanos;
      private int outages;

      Client() {
        Map<String, String> options = database.pollingOptions();
        // Unlike the fixture's, the default timeout fits the TTL.
        options.remove("timeout");
        options.put("longestTtl", longestTtl + "ms");
        locks =
            JdbcLocks.builder(network, options)
                .store(store)
                .clientName(name)
                .sessionTtl(Duration.ofMillis(random.nextInt(3) == 0 ? TTL * 3 / 4 : TTL))
                .time(time, time)
                .callbackExecutor(time)
                .listener(this)
                .shutdownHook(false)
                .lazyConnect(true)
                .connect();
        // Request ids determine the iteration order of hash maps.
        SteppedStore.set(SteppedStore.get(locks, "requestIds"), "prefix", name + ".");
      }

      @Override
      public void onReclaimed(LockKind kind, String resource) {
        log(name + " has reclaimed " + resource);
        for (Holding it : holdings) {
          if (it.client.equals(name) && it.name.equals(resource) && it.held.getAsBoolean()) {
            reclaimed.addAll(it.timed ? List.of(it.kind, "lease time") : List.of(it.kind));
          }
        }
      }

      void cutOff(int millis) {
        log(name + " is cut off for " + millis + " ms");
        outages++;
        offlineUntilNanos =
            Math.max(offlineUntilNanos, time.elapsedNanos() + MILLISECONDS.toNanos(millis));
      }

      /** Renewals have their own connection, and continue. */
      void cutOffLockCalls(int millis) {
        log(name + " has no connection for lock calls for " + millis + " ms");
        lockCallsFailUntilNanos = time.elapsedNanos() + MILLISECONDS.toNanos(millis);
      }

      private void requireLink(int outagesWhenOpened) throws SQLException {
        boolean isLockCall = Thread.currentThread().getName().contains("-changes-");
        if (outages != outagesWhenOpened
            || time.elapsedNanos() < offlineUntilNanos
            || (isLockCall && time.elapsedNanos() < lockCallsFailUntilNanos)) {
          throw new SQLException("Connection reset", "08006");
        }
      }

      private Connection open() throws SQLException {
        int outagesWhenOpened = outages;
        requireLink(outagesWhenOpened);
        Connection connection = database.dataSource().getConnection();
        return proxy(
            Connection.class,
            (_, method, arguments) -> {
              if (method.getName().equals("setNetworkTimeout")) {
                // It counts real time.
                return null;
              }
              if (!method.getName().equals("prepareStatement")) {
                return invoke(connection, method, arguments);
              }
              // The server's identity must change, although its process is the same.
              String text = ((String) arguments[0]).replace("@@hostname", "@@global.server_id");
              return intercept(connection.prepareStatement(text), outagesWhenOpened);
            });
      }

      private PreparedStatement intercept(PreparedStatement statement, int outagesWhenOpened) {
        return proxy(
            PreparedStatement.class,
            (_, call, values) -> {
              if (!call.getName().startsWith("execute")) {
                return invoke(statement, call, values);
              }
              requireLink(outagesWhenOpened);
              long micros = EPOCH_MICROS + time.elapsedNanos() / 1000;
              new Sql(statement.getConnection())
                  .update("SET timestamp = " + BigDecimal.valueOf(micros, 6));
              Object result = invoke(statement, call, values);
              awaitAnswer(outagesWhenOpened);
              return result;
            });
      }

      private void awaitAnswer(int outagesWhenOpened) throws SQLException {
        if (store.isWorker()) {
          if (statementsUntilOutage > 0 && --statementsUntilOutage == 0) {
            cutOff(random.nextInt(3 * TTL));
            requireLink(outagesWhenOpened);
          }
          store.delay(MILLISECONDS.toNanos(upTo(random.nextInt(100) == 0 ? 1000 : latency)));
        }
      }
    }
  }

  private static void copy(TestTables from, TestTables to) {
    var _ =
        to.run(tables -> {
          for (String table : List.of("_session", "_resource")) {
            String source = from.names().prefix() + table;
            String target = to.names().prefix() + table;
            tables.sql().update("DELETE FROM " + target);
            tables.sql().update("INSERT INTO " + target + " SELECT * FROM " + source);
          }
          return true;
        });
  }
}
