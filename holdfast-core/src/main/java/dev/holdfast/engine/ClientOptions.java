package dev.holdfast.engine;

import dev.holdfast.CredentialsSupplier;
import dev.holdfast.LockListener;
import dev.holdfast.engine.flow.Backlog;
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
    Duration shutdownGrace,
    Optional<Executor> callbackExecutor,
    List<LockListener> listeners,
    Optional<TlsManagers> tls,
    Optional<CredentialsSupplier> credentials,
    Optional<TimeSource> time,
    Optional<Scheduler> scheduler) {

  private static final Duration TTL_MIN = Duration.ofMillis(500);
  private static final Duration TTL_MAX = Duration.ofHours(1);

  /** Keeps the listeners as they are now. */
  public ClientOptions {
    listeners = List.copyOf(listeners);
  }

  /** The backlog limit of a client that sets none. */
  public static int defaultMaxBacklog() {
    return Backlog.defaultMax();
  }

  /** Checks a session's time to live, whichever way it was given. */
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
