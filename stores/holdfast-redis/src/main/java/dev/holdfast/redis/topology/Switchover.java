package dev.holdfast.redis.topology;

import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * What a store knows about an announced change of primary: a Sentinel failover, a demotion or a
 * slot migration. Thread-safe, and reading never blocks.
 */
public final class Switchover {

  /** The longest suspension. A promotion takes about a second, and a stuck failover minutes. */
  public static final Duration SUSPENSION_MAX = Duration.ofSeconds(5);

  /** Covers a full resynchronization of the replicas, which Redis delays by 5 s by default. */
  private static final long RECENT_NANOS = Duration.ofSeconds(10).toNanos();

  private final TimeSource time;
  private final Runnable onResume;

  /** Has one entry for each sentinel that is failing a server over. */
  private final List<Endpoint> suspended = new CopyOnWriteArrayList<>();

  private volatile long recentUntilNanos;

  /** Creates an instance that calls {@code onResume} whenever a suspension ends. */
  public Switchover(TimeSource time, Runnable onResume) {
    this.time = time;
    this.onResume = onResume;
    this.recentUntilNanos = time.nanos();
  }

  /** Records that a change of primary is in progress. */
  public void observe() {
    recentUntilNanos = time.nanos() + RECENT_NANOS;
  }

  /** Whether a change was observed so recently that it can explain a failure. */
  public boolean isRecent() {
    return recentUntilNanos - time.nanos() > 0;
  }

  /** Whether the server is being replaced, so that what it acknowledges may be lost. */
  public boolean isSuspended(Endpoint server) {
    return suspended.contains(server);
  }

  void suspend(Endpoint server) {
    suspended.add(server);
    observe();
  }

  void resume(Endpoint server) {
    suspended.remove(server);
    onResume.run();
  }
}
