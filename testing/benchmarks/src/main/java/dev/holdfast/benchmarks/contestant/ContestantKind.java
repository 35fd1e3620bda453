package dev.holdfast.benchmarks.contestant;

import java.time.Duration;
import java.util.Arrays;
import java.util.stream.Collectors;

/** The lock implementations that can be measured. */
public enum ContestantKind {

  /** The baseline cost of a Redis lock: two commands, without waiting, renewal or tokens. */
  RAW("raw", "raw commands"),

  /** Redisson's default lock. */
  REDISSON("redisson", "Redisson"),

  /** Redisson's fair lock. */
  REDISSON_FAIR("redisson-fair", "Redisson, both fair"),

  /** Spring Integration's lock, waiting by pub/sub. */
  SPRING("spring", "Spring Integration"),

  /** Spring Integration's lock in a SQL table. */
  SPRING_JDBC("spring-jdbc", "Spring Integration"),

  /** ShedLock's lock in a SQL table. */
  SHEDLOCK("shedlock", "ShedLock"),

  /** etcd's server-side lock service, called through jetcd. */
  JETCD("jetcd", "jetcd"),

  /** Curator's InterProcessMutex. */
  CURATOR("curator", "Curator"),

  /** Holdfast, as a {@code java.util.concurrent.locks.Lock}. */
  HOLDFAST("holdfast", "Holdfast's defaults"),

  /** Holdfast with asynchronous release. */
  HOLDFAST_ASYNC("holdfast-async", "Holdfast release=async"),

  /** Holdfast with lock caching. */
  HOLDFAST_CACHED("holdfast-cached", "Holdfast lockCache"),

  /** Holdfast, with strict FIFO order across all clients. */
  HOLDFAST_FAIR("holdfast-fair", "Holdfast fair()"),

  /** Holdfast with {@code redis-plain}, which stores a lock as one string key on a single Redis. */
  HOLDFAST_PLAIN("holdfast-plain", "Holdfast redis-plain://"),

  /** Holdfast, with one client per thread, so that a lock is never handed off within a client. */
  HOLDFAST_SESSIONS("holdfast-sessions", "Holdfast, a session for each thread"),

  /** Holdfast, through {@code acquire()} and {@code Lease.close()}. */
  HOLDFAST_LEASE("holdfast-lease", "Holdfast acquire(), close()"),

  /** The Spring starter's {@code getLock}. */
  GET_LOCK("get-lock", "getLock"),

  /** The Spring starter's {@code getLock}, with {@code fenced()}. */
  FENCED_LOCK("fenced-lock", "fenced getLock"),

  /** The Spring starter's {@code lock(name).run(work)}. */
  TEMPLATE("template", "the template"),

  /** The Spring starter's annotation. */
  LOCKED("locked", "@Locked");

  /** Separates the store's address from that of the database, where a contestant needs both. */
  public static final String DATABASE_SEPARATOR = "|";

  private static final int CACHE_MILLIS = 500;

  private final String id;
  private final String title;

  ContestantKind(String id, String title) {
    this.id = id;
    this.title = title;
  }

  /** The contestant's name on the command line and in the text report. */
  public String id() {
    return id;
  }

  /** The contestant's name in the published table and chart. */
  public String title() {
    return title;
  }

  /** The address option that sets this contestant apart from Holdfast's defaults, or "". */
  public String option() {
    return switch (this) {
      case HOLDFAST_ASYNC -> "release=async";
      case HOLDFAST_CACHED -> "lockCache=" + CACHE_MILLIS + "ms";
      default -> "";
    };
  }

  /** Whether this is one of the Spring starter's ways to lock. */
  public boolean isSpringForm() {
    return this == GET_LOCK || this == FENCED_LOCK || this == TEMPLATE || this == LOCKED;
  }

  /** Whether this contestant needs an application's database besides the store. */
  public boolean needsDatabase() {
    return this == FENCED_LOCK;
  }

  /** How long this contestant keeps a lock in the store after its last release. */
  public Duration cacheTime() {
    return Duration.ofMillis(this == HOLDFAST_CACHED ? CACHE_MILLIS : 0);
  }

  /** Whether this contestant has the primitive. */
  public boolean supports(Primitive primitive) {
    boolean hasAllPrimitives = this == HOLDFAST || this == REDISSON;
    return switch (primitive) {
      case LOCK -> true;
      case READ_LOCK -> hasAllPrimitives || this == HOLDFAST_ASYNC || this == HOLDFAST_CACHED;
      case MULTI_LOCK -> hasAllPrimitives || this == HOLDFAST_ASYNC;
      case SEMAPHORE -> hasAllPrimitives;
    };
  }

  /**
   * The contestant whose JVMs run this one. A variant of a library, such as its fair lock, reuses
   * the JVMs of that library's default lock, because they are already warmed up.
   */
  public ContestantKind jvmOwner() {
    return switch (this) {
      case HOLDFAST_FAIR, HOLDFAST_ASYNC, HOLDFAST_CACHED -> HOLDFAST;
      case GET_LOCK, FENCED_LOCK, TEMPLATE, LOCKED -> HOLDFAST;
      case REDISSON_FAIR -> REDISSON;
      default -> this;
    };
  }

  /**
   * Creates a client, which the caller must close.
   *
   * @param uri the server's address, such as {@code redis://host:port}
   */
  public Contestant connect(String uri) {
    return switch (this) {
      case RAW -> new RawContestant(uri);
      case REDISSON -> RedissonContestant.nonFair(uri);
      case REDISSON_FAIR -> RedissonContestant.fair(uri);
      case SPRING -> new SpringContestant(uri);
      case SPRING_JDBC -> new SpringJdbcContestant(uri);
      case SHEDLOCK -> new ShedLockContestant(uri);
      case CURATOR -> new CuratorContestant(uri);
      case JETCD -> new JetcdContestant(uri);
      case HOLDFAST -> HoldfastContestant.nonFair(uri);
      case HOLDFAST_ASYNC ->
          HoldfastContestant.releasingAsynchronously(HoldfastContestant.withOption(uri, option()));
      case HOLDFAST_CACHED ->
          HoldfastContestant.nonFair(HoldfastContestant.withOption(uri, option()));
      case HOLDFAST_FAIR -> HoldfastContestant.fair(uri);
      case HOLDFAST_PLAIN -> HoldfastContestant.nonFair(plainFormatUriOfFirstNode(uri));
      case HOLDFAST_SESSIONS -> HoldfastContestant.clientPerLock(uri);
      case HOLDFAST_LEASE -> HoldfastContestant.lease(uri);
      case GET_LOCK -> SpringFormContestant.getLock(uri);
      case TEMPLATE -> SpringFormContestant.template(uri);
      case LOCKED -> SpringFormContestant.annotation(uri);
      case FENCED_LOCK -> {
        int end = uri.indexOf(DATABASE_SEPARATOR);
        yield SpringFormContestant.fencedLock(uri.substring(0, end), uri.substring(end + 1));
      }
    };
  }

  /** The {@code redis-plain} address of the first server in the URI. */
  private static String plainFormatUriOfFirstNode(String uri) {
    return "redis-plain" + uri.substring(uri.indexOf("://")).split(",", 2)[0];
  }

  /**
   * Returns the contestant with the given command-line name.
   *
   * @throws IllegalArgumentException if there is none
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
