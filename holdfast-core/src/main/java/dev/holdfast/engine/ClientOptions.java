package dev.holdfast.engine;

import dev.holdfast.CredentialsSupplier;
import dev.holdfast.LockListener;
import dev.holdfast.engine.flow.Backlog;
import dev.holdfast.engine.queue.GrantCache;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.spi.TlsManagers;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;

/** The validated options of a client. */
public record ClientOptions(
    Optional<Duration> sessionTtl,
    String clientName,
    Duration defaultWait,
    Duration connectWait,
    int maxBacklog,
    boolean interruptOnLoss,
    boolean lazyConnect,
    boolean shutdownHook,
    Duration shutdownTimeout,
    Duration leakThreshold,
    Optional<Executor> callbackExecutor,
    List<LockListener> listeners,
    Optional<TlsManagers> tls,
    Optional<CredentialsSupplier> credentials,
    Optional<TimeSource> time,
    Optional<Scheduler> scheduler) {

  private static final Duration TTL_MIN = Duration.ofMillis(500);
  private static final Duration TTL_MAX = Duration.ofHours(1);

  /** Copies the listeners. */
  public ClientOptions {
    listeners = List.copyOf(listeners);
  }

  /** The default backlog limit. */
  public static int defaultMaxBacklog() {
    return Backlog.defaultMax();
  }

  /** Validates how long a lock is to be cached. */
  public static Duration checkedCacheTime(Duration time) {
    return GrantCache.checkedTime(time);
  }

  /** Validates a session TTL from the builder or the address. */
  public static Duration checkedTtl(Duration ttl) {
    if (ttl.compareTo(TTL_MIN) < 0 || ttl.compareTo(TTL_MAX) > 0) {
      throw new IllegalArgumentException(
          "Session TTL "
              + DurationText.of(ttl)
              + " is outside of the allowed range of 500 milliseconds to one hour. Check the "
              + "unit: Duration.ofSeconds(30) is the default.");
    }
    return ttl;
  }
}
