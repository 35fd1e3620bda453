package dev.holdfast.verification.overload;

import dev.holdfast.testing.Depth;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.verification.load.Counts;
import dev.holdfast.verification.load.LoadStore;
import dev.holdfast.verification.load.MeasuredJvm.Heap;
import dev.holdfast.verification.overload.OverloadedApplication.Command;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs every {@link Scenario} on every store, first with few and then with many requests, and
 * compares the costs. The application must keep its "bystander" lease, on a lock that the load
 * never touches. {@code -Dstores=redis,etcd} and {@code -Dscenarios=stall} select a subset.
 */
@Tag("slow")
@Timeout(900)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OverloadTest {

  /**
   * The size of the larger run divided by that of the smaller. With quadratic cost, the cost per
   * request would grow by this factor.
   */
  private static final int SIZE_RATIO = 4;

  /** The factor by which the cost per request may grow in the larger run. */
  private static final int COST_GROWTH_MAX = 2;

  // Comparing two runs cannot detect work that saturates the store in both, so the cost also has
  // absolute limits.
  private static final long COMMANDS_PER_REQUEST_MAX = 100;
  private static final long BYTES_PER_REQUEST_MAX = 20_000;

  // Some stores renew each lease separately, which costs more in a slower run.
  private static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(10);
  private static final long COMMANDS_PER_RENEWAL = 8;
  private static final long BYTES_PER_RENEWAL = 600;
  private static final Set<LoadStore> RENEW_EACH_LEASE =
      Set.of(LoadStore.PLAIN, LoadStore.REDLOCK, LoadStore.REDISSON);
  private static final Set<Scenario> HOLD_MANY_LEASES =
      Set.of(Scenario.BURST, Scenario.STALL, Scenario.SLOW_LINK, Scenario.BLOCKING_CALLBACKS);

  /**
   * The allowed reconnects per open connection. An outage causes one; server discovery and a busy
   * machine add more.
   */
  private static final int RECONNECTS_MAX = 10;

  // A ZooKeeper lock client has two caches of up to 1,024 lock names. They may still be filling
  // during the larger run, which is not a leak.
  private static final long CACHED_NAMES_MAX = 2 * 1_024;
  private static final Pattern CACHE_TYPES =
      Pattern.compile("\\[B|.*\\.(String|ResourceId|QueueHistory\\$.*|ConcurrentHashMap\\$Node)");

  private static final String LAMBDA_FORM_NAME = "java.lang.invoke.LambdaForm$Name";

  private static final Duration SETTLE_TIMEOUT = Duration.ofSeconds(30);

  /**
   * The time for the heap to shrink during an outage. Short, because the bystander lease cannot be
   * renewed during the outage.
   */
  private static final Duration OUTAGE_SETTLE_TIMEOUT = Duration.ofSeconds(4);

  private static final LoadStore[] CI_STORES = {
    LoadStore.REDIS, LoadStore.ETCD, LoadStore.ZOOKEEPER, LoadStore.POSTGRESQL
  };

  /** Further topologies and layouts of a store. Only a search runs every scenario on them. */
  private static final Set<LoadStore> VARIANTS =
      Set.of(LoadStore.SENTINEL, LoadStore.CLUSTER, LoadStore.REDISSON, LoadStore.PGBOUNCER);

  /** Shared by all scenarios of a store, and recreated after a scenario fails. */
  private @Nullable OverloadFixture fixture;

  private @Nullable LoadStore fixtureStore;

  /** The cost of one run. The larger run's commands and bytes exclude periodic renewals. */
  private record Cost(
      int size,
      long requests,
      long commands,
      long bytes,
      long connections,
      long addedThreads,
      Heap heap) {}

  static Stream<Arguments> cases() {
    return selected("stores", Depth.current() == Depth.CI ? CI_STORES : LoadStore.values())
        .flatMap(store ->
            selected("scenarios", Scenario.values())
                .filter(scenario -> scenario.appliesTo(store))
                .filter(scenario -> runsAtThisDepth(store, scenario))
                .map(scenario -> Arguments.of(store, scenario)));
  }

  private static boolean runsAtThisDepth(LoadStore store, Scenario scenario) {
    if (Depth.isSearch() || System.getProperty("scenarios") != null || scenario == Scenario.STALL) {
      return true;
    }
    return Depth.current() == Depth.CI
        ? store == LoadStore.REDIS
        : !VARIANTS.contains(store) || scenario == Scenario.OUTAGE;
  }

  private static <T extends Enum<T>> Stream<T> selected(String property, T[] all) {
    String names = System.getProperty(property);
    return names == null
        ? Stream.of(all)
        : Stream.of(names.toUpperCase(Locale.ROOT).split(",", -1))
            .map(name -> Enum.valueOf(all[0].getDeclaringClass(), name));
  }

  @AfterAll
  void closeFixture() {
    OverloadFixture open = fixture;
    fixture = null;
    if (open != null) {
      open.close();
    }
  }

  private OverloadFixture fixtureFor(LoadStore store) {
    if (fixture == null || fixtureStore != store) {
      closeFixture();
      fixture = new OverloadFixture(store);
      fixtureStore = store;
    }
    return fixture;
  }

  @ParameterizedTest(name = "{0} {1}")
  @MethodSource("cases")
  void overload_losesNoLease_andCostGrowsLinearly(LoadStore store, Scenario scenario)
      throws Exception {
    try {
      OverloadFixture current = fixtureFor(store);
      long connections = current.traffic(TcpProxy::connectionsOpen);
      Cost small = run(current, store, scenario, store.burstSize() / SIZE_RATIO, null);
      Cost large = run(current, store, scenario, store.burstSize(), small.heap);
      compare(store, scenario, small, large, connections);
    } catch (Exception | AssertionError e) {
      closeFixture();
      throw e;
    }
  }

  private static Cost run(
      OverloadFixture fixture,
      LoadStore store,
      Scenario scenario,
      int size,
      @Nullable Heap baseline)
      throws InterruptedException {
    long start = System.nanoTime();
    Counts before = fixture.send(Command.STATUS);
    long commandsBefore = fixture.commands();
    long bytesBefore = fixture.traffic(TcpProxy::bytes);
    long connectionsBefore = fixture.traffic(TcpProxy::connectionsAccepted);

    scenario.run(fixture, store, size);
    fixture.awaitOutcomes();
    Counts outcomes =
        fixture
            .send(Command.STATUS)
            .increaseOver(before, 0)
            .without(OverloadedApplication.BYSTANDER_MILLIS);
    int tolerance = scenario.retainedMax(size);
    // Failed calls must not be retained until an outage ends.
    Heap duringOutage =
        scenario == Scenario.OUTAGE
            ? settledHeap(fixture, store, baseline, tolerance, OUTAGE_SETTLE_TIMEOUT)
            : null;
    fixture.applyToProxies(TcpProxy::restore);
    fixture.awaitNewAcquisition();
    fixture.awaitOutcomes();
    fixture.awaitEmptyStore();
    fixture.assertOtherClientIsExcluded();

    long commands = fixture.commands() - commandsBefore;
    long bytes = fixture.traffic(TcpProxy::bytes) - bytesBefore;
    long connections = fixture.traffic(TcpProxy::connectionsAccepted) - connectionsBefore;
    long threads = fixture.addedThreads();
    Duration elapsed = Duration.ofNanos(System.nanoTime() - start);
    Heap heap =
        duringOutage == null
            ? settledHeap(fixture, store, baseline, tolerance, SETTLE_TIMEOUT)
            : duringOutage;
    System.out.printf(
        Locale.ROOT,
        "%s %s %d: %d commands, %d KB, %d connections, %d more threads, heap %d KB, %d s; %s%n",
        store,
        scenario,
        size,
        commands,
        bytes / 1000,
        connections,
        threads,
        heap.bytes() / 1000,
        elapsed.toSeconds(),
        outcomes);
    scenario.assertOutcomes(outcomes, size);
    long renewals = scenario == Scenario.STALL ? size * elapsed.dividedBy(RENEWAL_INTERVAL) : 0;
    if (RENEW_EACH_LEASE.contains(store) && HOLD_MANY_LEASES.contains(scenario)) {
      // These stores also renew all leases whenever the number of held leases has doubled, starting
      // at 512. Only the larger run holds that many.
      renewals += 2L * size;
    }
    return new Cost(
        size,
        outcomes.get(OverloadedApplication.REQUESTS),
        baseline == null ? commands : commands - renewals * COMMANDS_PER_RENEWAL,
        baseline == null ? bytes : bytes - renewals * BYTES_PER_RENEWAL,
        connections,
        threads,
        heap);
  }

  /**
   * Measures the heap repeatedly until it has no excess objects over the baseline or the timeout
   * expires, because pending timers may briefly keep objects alive.
   */
  private static Heap settledHeap(
      OverloadFixture fixture,
      LoadStore store,
      @Nullable Heap baseline,
      int tolerance,
      Duration timeout) {
    long end = System.nanoTime() + timeout.toNanos();
    Heap heap = fixture.application().heap();
    while (baseline != null
        && !retained(store, baseline, heap, tolerance).isEmpty()
        && System.nanoTime() - end < 0) {
      fixture.waitFor(Duration.ofSeconds(1));
      heap = fixture.application().heap();
    }
    return heap;
  }

  /** The classes with many more instances than after the smaller run, which was the warm-up. */
  private static Map<String, Long> retained(
      LoadStore store, Heap baseline, Heap heap, int tolerance) {
    Map<String, Long> increases =
        new TreeMap<>(heap.instances().increaseOver(baseline.instances(), tolerance).values());
    // The JVM links a lambda or a concatenation when it first runs, which may be in the larger run.
    // Each name of a lambda form has an array of arguments.
    long linked = heap.instances().increaseOver(baseline.instances(), 0).get(LAMBDA_FORM_NAME);
    increases.remove(LAMBDA_FORM_NAME);
    increases.computeIfPresent(
        Object[].class.getName(), (type, count) -> count - linked > tolerance ? count : null);
    if (store == LoadStore.ZOOKEEPER) {
      increases
          .entrySet()
          .removeIf(type ->
              CACHE_TYPES.matcher(type.getKey()).matches()
                  && type.getValue() <= tolerance + CACHED_NAMES_MAX);
    }
    return increases;
  }

  private static void compare(
      LoadStore store, Scenario scenario, Cost small, Cost large, long connections) {
    String name = store + " " + scenario;
    SoftAssertions softly = new SoftAssertions();
    // Math.max sets a floor for the smaller run's cost, so that background traffic cannot fail a
    // scenario that sends almost nothing.
    softly
        .assertThat(large.commands)
        .as("%s: commands, after %d in the smaller run", name, small.commands)
        .isLessThanOrEqualTo(SIZE_RATIO * COST_GROWTH_MAX * Math.max(small.commands, small.size));
    softly
        .assertThat(large.bytes)
        .as("%s: bytes, after %d in the smaller run", name, small.bytes)
        .isLessThanOrEqualTo(
            SIZE_RATIO * COST_GROWTH_MAX * Math.max(small.bytes, 200L * small.size));
    for (Cost cost : List.of(small, large)) {
      softly
          .assertThat(cost.commands / cost.requests)
          .as("%s: commands per request at size %d", name, cost.size)
          .isLessThanOrEqualTo(COMMANDS_PER_REQUEST_MAX);
      softly
          .assertThat(cost.bytes / cost.requests)
          .as("%s: bytes per request at size %d", name, cost.size)
          .isLessThanOrEqualTo(BYTES_PER_REQUEST_MAX);
      softly
          .assertThat(cost.connections)
          .as("%s: new connections at size %d", name, cost.size)
          .isLessThanOrEqualTo(RECONNECTS_MAX * connections);
      softly
          .assertThat(cost.addedThreads)
          .as("%s: added threads at size %d", name, cost.size)
          .isLessThanOrEqualTo(scenario.addedThreadsMax(cost.size));
    }
    softly
        .assertThat(retained(store, small.heap, large.heap, scenario.retainedMax(large.size)))
        .as("%s: retained objects", name)
        .isEmpty();
    softly.assertAll();
  }
}
