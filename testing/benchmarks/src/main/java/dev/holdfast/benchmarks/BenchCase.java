package dev.holdfast.benchmarks;

import static dev.holdfast.benchmarks.BenchStore.ETCD;
import static dev.holdfast.benchmarks.BenchStore.MARIADB;
import static dev.holdfast.benchmarks.BenchStore.POSTGRESQL;
import static dev.holdfast.benchmarks.BenchStore.REDIS;
import static dev.holdfast.benchmarks.BenchStore.REDLOCK;
import static dev.holdfast.benchmarks.BenchStore.ZOOKEEPER;
import static dev.holdfast.benchmarks.Comparison.noSlowerThanDefaults;
import static dev.holdfast.benchmarks.Comparison.versus;
import static dev.holdfast.benchmarks.Metric.HANDOFFS;
import static dev.holdfast.benchmarks.Scenario.Cycles.LOW_LOAD;
import static dev.holdfast.benchmarks.Scenario.Cycles.keyPerCycle;
import static dev.holdfast.benchmarks.Scenario.Cycles.keyPerThread;
import static dev.holdfast.benchmarks.Scenario.Cycles.randomSharedKeys;
import static dev.holdfast.benchmarks.Scenario.Cycles.sharedKey;
import static dev.holdfast.benchmarks.contestant.ContestantKind.CURATOR;
import static dev.holdfast.benchmarks.contestant.ContestantKind.FENCED_LOCK;
import static dev.holdfast.benchmarks.contestant.ContestantKind.GET_LOCK;
import static dev.holdfast.benchmarks.contestant.ContestantKind.HOLDFAST;
import static dev.holdfast.benchmarks.contestant.ContestantKind.HOLDFAST_ASYNC;
import static dev.holdfast.benchmarks.contestant.ContestantKind.HOLDFAST_CACHED;
import static dev.holdfast.benchmarks.contestant.ContestantKind.HOLDFAST_FAIR;
import static dev.holdfast.benchmarks.contestant.ContestantKind.JETCD;
import static dev.holdfast.benchmarks.contestant.ContestantKind.LOCKED;
import static dev.holdfast.benchmarks.contestant.ContestantKind.RAW;
import static dev.holdfast.benchmarks.contestant.ContestantKind.REDISSON;
import static dev.holdfast.benchmarks.contestant.ContestantKind.REDISSON_FAIR;
import static dev.holdfast.benchmarks.contestant.ContestantKind.SHEDLOCK;
import static dev.holdfast.benchmarks.contestant.ContestantKind.SPRING;
import static dev.holdfast.benchmarks.contestant.ContestantKind.SPRING_JDBC;
import static dev.holdfast.benchmarks.contestant.ContestantKind.TEMPLATE;
import static dev.holdfast.benchmarks.contestant.Primitive.MULTI_LOCK;
import static dev.holdfast.benchmarks.contestant.Primitive.READ_LOCK;
import static dev.holdfast.benchmarks.contestant.Primitive.SEMAPHORE;

import dev.holdfast.benchmarks.contestant.ContestantKind;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The benchmark cases, in running order. Each names a store, a workload, and the libraries to
 * compare with; the number in {@code versus} is the target ratio of Holdfast's throughput to that
 * library's. The names follow these patterns:
 *
 * <ul>
 *   <li>{@code OWN_KEY_n}: each of n threads has its own lock.
 *   <li>{@code ONE_*}: all threads share one lock.
 *   <li>{@code *_CALM}: the load is low.
 *   <li>{@code *_HELD_n}: the lock is held for n ms.
 *   <li>{@code GET_LOCK_1} and the like: one thread uses this form of the Spring starter.
 *   <li>{@code DELAYED_*}: a proxy adds 1 ms to each round trip.
 * </ul>
 *
 * <p>Consecutive cases on one store reuse its server and client JVMs, so each store starts with the
 * case that warms them up fastest. Cases with non-default Holdfast options come last, so that they
 * do not affect how the JIT compiles the code for the other cases.
 */
@SuppressWarnings("ImmutableEnumChecker") // The fields are records and an unmodifiable list.
public enum BenchCase {
  OWN_KEY_64(REDIS, keyPerThread(64), versus(RAW, 1.2), versus(SPRING, 1.4), versus(REDISSON, 3.5)),
  OWN_KEY_1(REDIS, keyPerThread(1), versus(RAW, 0.9), versus(SPRING), versus(REDISSON)),
  SEMAPHORE_64(REDIS, keyPerThread(64).withPrimitive(SEMAPHORE), versus(REDISSON, 2)),
  SEMAPHORE_1(REDIS, keyPerThread(1).withPrimitive(SEMAPHORE), versus(REDISSON, 1)),
  READ_64(REDIS, keyPerThread(64).withPrimitive(READ_LOCK), versus(REDISSON, 3)),
  READ_1(REDIS, keyPerThread(1).withPrimitive(READ_LOCK), versus(REDISSON, 1.4)),
  ONE_READ_8(REDIS, sharedKey(1, 8).withPrimitive(READ_LOCK), versus(REDISSON, 10)),
  ONE_KEY_8(REDIS, sharedKey(1, 8), versus(SPRING), versus(REDISSON, 50)),
  HANDOFF(
      REDIS,
      sharedKey(4, 2),
      versus(SPRING),
      versus(REDISSON, 15),
      versus(REDISSON_FAIR, 4).withVariant(HOLDFAST_FAIR)),
  HANDOFF_CALM(REDIS, LOW_LOAD, versus(SPRING), versus(REDISSON)),
  GET_LOCK_1(GET_LOCK),
  FENCED_LOCK_1(FENCED_LOCK),
  TEMPLATE_1(TEMPLATE),
  LOCKED_1(LOCKED),
  DELAYED_MULTI_1(REDIS, keyPerThread(1).withPrimitive(MULTI_LOCK).delayed(), versus(REDISSON)),
  DELAYED_NEW_KEY_64(
      REDIS,
      keyPerCycle(64).delayed(),
      versus(RAW),
      versus(REDISSON),
      versus(REDISSON, 8).withVariant(HOLDFAST_ASYNC)),
  DELAYED_NEW_KEY_1(
      REDIS,
      keyPerCycle(1).delayed(),
      versus(RAW),
      versus(REDISSON),
      versus(REDISSON, 1.8).withVariant(HOLDFAST_ASYNC)),
  DELAYED_OWN_KEY_1(
      REDIS,
      keyPerThread(1).delayed(),
      versus(REDISSON),
      versus(REDISSON, 100).withVariant(HOLDFAST_CACHED)),
  DELAYED_READ_1(
      REDIS,
      keyPerThread(1).withPrimitive(READ_LOCK).delayed(),
      versus(REDISSON),
      versus(REDISSON, 100).withVariant(HOLDFAST_CACHED)),
  DELAYED_FEW_KEYS_8(
      REDIS,
      randomSharedKeys(8).delayed(),
      versus(REDISSON),
      versus(REDISSON).withVariant(HOLDFAST_CACHED)),
  DELAYED_HELD_1(
      REDIS,
      sharedKey(4, 8).withHoldAndPause(1, 0).delayed(),
      versus(REDISSON),
      versus(REDISSON).withVariant(HOLDFAST_ASYNC),
      noSlowerThanDefaults(HOLDFAST_ASYNC),
      versus(REDISSON).withVariant(HOLDFAST_CACHED),
      noSlowerThanDefaults(HOLDFAST_CACHED)),
  RECOVERY(REDIS, new Scenario.Recovery()),

  REDLOCK_OWN_KEY_64(REDLOCK, keyPerThread(64)),
  REDLOCK_OWN_KEY_1(REDLOCK, keyPerThread(1)),
  REDLOCK_HANDOFF_CALM(REDLOCK, LOW_LOAD),
  REDLOCK_RECOVERY(REDLOCK, new Scenario.Recovery()),

  ETCD_OWN_KEY_64(ETCD, keyPerThread(64), versus(JETCD)),
  ETCD_OWN_KEY_1(ETCD, keyPerThread(1), versus(JETCD)),
  ETCD_ONE_KEY_8(ETCD, sharedKey(1, 8), versus(JETCD)),
  ETCD_HANDOFF(ETCD, sharedKey(8, 1), versus(JETCD, 1.5)),
  ETCD_HANDOFF_CALM(ETCD, LOW_LOAD),
  ETCD_HELD_5(ETCD, sharedKey(4, 1).withHoldAndPause(5, 0), versus(JETCD)),
  ETCD_HELD_50(ETCD, sharedKey(4, 1).withHoldAndPause(50, 0), versus(JETCD)),
  ETCD_HELD_150(ETCD, sharedKey(4, 1).withHoldAndPause(150, 0), versus(JETCD)),
  ETCD_DELAYED_OWN_KEY_1(
      ETCD, keyPerThread(1).delayed(), versus(JETCD), versus(JETCD).withVariant(HOLDFAST_CACHED)),
  ETCD_RECOVERY(ETCD, new Scenario.Recovery()),

  ZOOKEEPER_OWN_KEY_64(ZOOKEEPER, keyPerThread(64), versus(CURATOR)),
  ZOOKEEPER_OWN_KEY_1(ZOOKEEPER, keyPerThread(1), versus(CURATOR, 1.2)),
  ZOOKEEPER_ONE_KEY_8(ZOOKEEPER, sharedKey(1, 8), versus(CURATOR, 20)),
  ZOOKEEPER_HANDOFF(ZOOKEEPER, sharedKey(4, 1), versus(CURATOR, 1)),
  ZOOKEEPER_HANDOFF_CALM(ZOOKEEPER, LOW_LOAD),
  ZOOKEEPER_DELAYED_OWN_KEY_1(
      ZOOKEEPER,
      keyPerThread(1).delayed(),
      versus(CURATOR),
      versus(CURATOR).withVariant(HOLDFAST_CACHED)),
  ZOOKEEPER_RECOVERY(ZOOKEEPER, new Scenario.Recovery()),

  POSTGRESQL_OWN_KEY_64(POSTGRESQL, keyPerThread(64)),
  POSTGRESQL_OWN_KEY_32(POSTGRESQL, keyPerThread(32), versus(SHEDLOCK, 3), versus(SPRING_JDBC)),
  POSTGRESQL_OWN_KEY_1(POSTGRESQL, keyPerThread(1), versus(SHEDLOCK, 1), versus(SPRING_JDBC)),
  POSTGRESQL_HANDOFF(
      POSTGRESQL,
      sharedKey(2, 1),
      versus(SHEDLOCK, 2).withMetric(HANDOFFS),
      versus(SPRING_JDBC).withMetric(HANDOFFS),
      versus(SHEDLOCK, 0.6),
      versus(SPRING_JDBC)),
  POSTGRESQL_HANDOFF_CALM(POSTGRESQL, LOW_LOAD),
  POSTGRESQL_DELAYED_OWN_KEY_1(
      POSTGRESQL,
      keyPerThread(1).delayed(),
      versus(SHEDLOCK),
      versus(SHEDLOCK).withVariant(HOLDFAST_CACHED)),
  POSTGRESQL_RECOVERY(POSTGRESQL, new Scenario.Recovery()),

  MARIADB_OWN_KEY_64(MARIADB, keyPerThread(64)),
  MARIADB_OWN_KEY_32(MARIADB, keyPerThread(32), versus(SHEDLOCK, 3), versus(SPRING_JDBC)),
  MARIADB_OWN_KEY_1(MARIADB, keyPerThread(1), versus(SHEDLOCK, 0.8), versus(SPRING_JDBC)),
  MARIADB_HANDOFF(
      MARIADB,
      sharedKey(2, 1),
      versus(SHEDLOCK, 2).withMetric(HANDOFFS),
      versus(SPRING_JDBC).withMetric(HANDOFFS),
      versus(SHEDLOCK, 0.6),
      versus(SPRING_JDBC)),
  MARIADB_HANDOFF_CALM(MARIADB, LOW_LOAD),
  MARIADB_RECOVERY(MARIADB, new Scenario.Recovery()),

  /**
   * Runs last, because its long wait for Redis keys to be deleted does not need an idle machine.
   */
  MANY_LOCKS(REDIS, new Scenario.ManyLocks());

  private final BenchStore store;
  private final Scenario scenario;
  private final List<Comparison> comparisons;

  BenchCase(BenchStore store, Scenario scenario, Comparison... comparisons) {
    this.store = store;
    this.scenario = scenario;
    this.comparisons = List.of(comparisons);
  }

  /**
   * Compares one of the Spring starter's ways to lock with Redisson and with {@code LockClient}.
   */
  BenchCase(ContestantKind form) {
    this(
        REDIS,
        keyPerCycle(1),
        versus(REDISSON).withVariant(form),
        versus(HOLDFAST, 0.9).withVariant(form));
  }

  /**
   * The cases of docs/performance.md. The {@code ETCD_HELD} cases only diagnose late watch events
   * in etcd. The other omitted cases measure batching with 64 threads or handoffs within one JVM,
   * which the cases for an exclusive lock on Redis already cover.
   */
  static List<BenchCase> published() {
    Set<BenchCase> omitted =
        Set.of(
            SEMAPHORE_64,
            READ_64,
            ETCD_ONE_KEY_8,
            ZOOKEEPER_ONE_KEY_8,
            ETCD_HELD_5,
            ETCD_HELD_50,
            ETCD_HELD_150);
    return Arrays.stream(values()).filter(benchCase -> !omitted.contains(benchCase)).toList();
  }

  /** The case's name on the command line. */
  public String id() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  public String title() {
    String form = subject().isSpringForm() ? subject().title() + ", " : "";
    return store.title() + ": " + form + scenario.title();
  }

  /** The contestant that a comparison of builds measures. */
  public ContestantKind subject() {
    return comparisons.stream()
        .map(Comparison::holdfast)
        .filter(ContestantKind::isSpringForm)
        .findFirst()
        .orElse(HOLDFAST);
  }

  /** The title of a comparison's row in tables and charts. */
  public String title(Comparison comparison) {
    return title() + (comparison.metric() == Metric.CYCLES ? "" : ", " + comparison.metric());
  }

  public BenchStore store() {
    return store;
  }

  public Scenario scenario() {
    return scenario;
  }

  public List<Comparison> comparisons() {
    return comparisons;
  }

  /** The default contestants: Holdfast and every contestant in this case's comparisons. */
  public List<ContestantKind> contestants() {
    Stream<ContestantKind> compared =
        comparisons.stream().flatMap(pair -> Stream.of(pair.holdfast(), pair.peer()));
    return Stream.concat(Stream.of(HOLDFAST), compared).distinct().sorted().toList();
  }

  /** Whether the contestant supports this case's store, primitive and names. */
  public boolean canRun(ContestantKind kind) {
    if (!(scenario instanceof Scenario.Cycles cycles)) {
      return kind == HOLDFAST;
    }
    if (!kind.supports(cycles.primitive())) {
      return false;
    }
    return switch (kind) {
      case HOLDFAST, HOLDFAST_ASYNC, HOLDFAST_LEASE -> true;
      case HOLDFAST_CACHED -> store != REDLOCK && store != MARIADB;
      case HOLDFAST_SESSIONS ->
          cycles.nameStrategy() == NameStrategy.PER_THREAD
              || cycles.nameStrategy() == NameStrategy.SINGLE_SHARED;
      case HOLDFAST_FAIR -> store != REDLOCK;
      case HOLDFAST_PLAIN -> store == REDIS || store == REDLOCK;
      case SPRING_JDBC, SHEDLOCK -> store.isSql();
      case JETCD -> store == ETCD;
      case CURATOR -> store == ZOOKEEPER;
      case RAW -> store == REDIS && !cycles.nameStrategy().sharesNames();
      case REDISSON, REDISSON_FAIR, SPRING -> store == REDIS;
      case GET_LOCK, FENCED_LOCK, TEMPLATE, LOCKED -> store == REDIS;
    };
  }

  /**
   * Returns the case with the given command-line name.
   *
   * @throws IllegalArgumentException if there is none
   */
  public static BenchCase of(String id) {
    return Arrays.stream(values())
        .filter(benchCase -> benchCase.id().equals(id))
        .findFirst()
        .orElseThrow(
            () -> new IllegalArgumentException("No case '" + id + "'; there are: " + ids()));
  }

  private static String ids() {
    return Arrays.stream(values()).map(BenchCase::id).collect(Collectors.joining(", "));
  }

  @Override
  public String toString() {
    return id();
  }
}
