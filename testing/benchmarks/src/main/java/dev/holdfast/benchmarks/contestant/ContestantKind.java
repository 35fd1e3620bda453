package dev.holdfast.benchmarks.contestant;

import dev.holdfast.benchmarks.BenchCase;
import dev.holdfast.benchmarks.BenchStore;
import dev.holdfast.benchmarks.Scenario;
import java.util.Arrays;
import java.util.stream.Collectors;

/** Who can take part. */
public enum ContestantKind {

  /** The least that a Redis lock can cost: two commands, no waiting, no renewal, no token. */
  RAW("raw", "raw commands"),

  /** Redisson's usual lock. */
  REDISSON("redisson", "Redisson"),

  /** Redisson's fair lock. */
  REDISSON_FAIR("redisson-fair", "Redisson, both fair"),

  /** Spring Integration's lock, waiting by pub/sub. */
  SPRING("spring", "Spring Integration"),

  /** The lock of etcd's own server, as the Java client gives it. */
  JETCD("jetcd", "jetcd"),

  /** Curator's InterProcessMutex. */
  CURATOR("curator", "Curator"),

  /** Ours, as a {@code java.util.concurrent.locks.Lock}. */
  HOLDFAST("holdfast", "Holdfast"),

  /** Ours, strictly first come, first served over all clients. */
  HOLDFAST_FAIR("holdfast-fair", "Holdfast fair()"),

  /** Ours in the format that other programs share, in one Redis. */
  HOLDFAST_PLAIN("holdfast-plain", "Holdfast redis-plain://"),

  /** Ours with a client for each thread, so that none is handed a lock inside its client. */
  HOLDFAST_SESSIONS("holdfast-sessions", "Holdfast, a session for each thread"),

  /** Ours in the handle style. */
  HOLDFAST_LEASE("holdfast-lease", "Holdfast acquire(), close()");

  private final String id;
  private final String title;

  ContestantKind(String id, String title) {
    this.id = id;
    this.title = title;
  }

  /**
   * Its name on the command line and in tables.
   *
   * @return a short word
   */
  public String id() {
    return id;
  }

  /**
   * Its name in the published table and chart.
   *
   * @return a few words
   */
  public String title() {
    return title;
  }

  /**
   * Whether it can take part in a case.
   *
   * @param benchCase the case
   * @return false if it can't wait, or keeps its locks elsewhere
   */
  public boolean supports(BenchCase benchCase) {
    if (!(benchCase.scenario() instanceof Scenario.Cycles cycles)) {
      return this == HOLDFAST;
    }
    if (cycles.primitive() != Primitive.LOCK) {
      return this == HOLDFAST || this == REDISSON;
    }
    return switch (this) {
      case HOLDFAST, HOLDFAST_SESSIONS, HOLDFAST_LEASE -> true;
      case HOLDFAST_FAIR -> benchCase.store() != BenchStore.REDLOCK;
      case HOLDFAST_PLAIN ->
          benchCase.store() == BenchStore.REDIS || benchCase.store() == BenchStore.REDLOCK;
      case JETCD -> benchCase.store() == BenchStore.ETCD;
      case CURATOR -> benchCase.store() == BenchStore.ZOOKEEPER;
      case RAW -> benchCase.store() == BenchStore.REDIS && !cycles.contended();
      case REDISSON, REDISSON_FAIR, SPRING -> benchCase.store() == BenchStore.REDIS;
    };
  }

  /** The contestant whose JVMs this one runs in: a fair lock shares most of their warm code. */
  public ContestantKind host() {
    return switch (this) {
      case HOLDFAST_FAIR -> HOLDFAST;
      case REDISSON_FAIR -> REDISSON;
      default -> this;
    };
  }

  /**
   * Connects it.
   *
   * @param uri the server's address, such as {@code redis://host:port}
   * @return the client, to be closed by the caller
   */
  public Contestant connect(String uri) {
    return switch (this) {
      case RAW -> new RawContestant(uri);
      case REDISSON -> RedissonContestant.plain(uri);
      case REDISSON_FAIR -> RedissonContestant.fair(uri);
      case SPRING -> new SpringContestant(uri);
      case CURATOR -> new CuratorContestant(uri);
      case JETCD -> new JetcdContestant(uri);
      case HOLDFAST -> HoldfastContestant.plain(uri);
      case HOLDFAST_FAIR -> HoldfastContestant.fair(uri);
      case HOLDFAST_PLAIN -> HoldfastContestant.plain(firstNodeAsPlain(uri));
      case HOLDFAST_SESSIONS -> HoldfastContestant.sessions(uri);
      case HOLDFAST_LEASE -> HoldfastContestant.lease(uri);
    };
  }

  /** One server alone. */
  private static String firstNodeAsPlain(String uri) {
    return "redis-plain" + uri.substring(uri.indexOf("://")).split(",", 2)[0];
  }

  /**
   * Finds one by its name.
   *
   * @param id the name
   * @return the one
   * @throws IllegalArgumentException if nobody has that name
   */
  public static ContestantKind of(String id) {
    return Arrays.stream(values())
        .filter(kind -> kind.id.equals(id))
        .findFirst()
        .orElseThrow(
            () -> new IllegalArgumentException("No contestant '" + id + "'; there are: " + ids()));
  }

  private static String ids() {
    return Arrays.stream(values()).map(ContestantKind::id).collect(Collectors.joining(", "));
  }

  @Override
  public String toString() {
    return id;
  }
}
