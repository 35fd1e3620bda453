package dev.holdfast.jdbc.promotion;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.jdbc.connection.JdbcOptions;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.GrantsPausedException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Reports a pause of grants to callers, the log, the health check and the meters. The rules on the
 * rows enforce the pause. Thread-safe, and runs on the workers and the timer.
 */
public final class PauseReport {

  private static final Logger LOGGER = System.getLogger(PauseReport.class.getName());
  private static final long INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();

  private final StoreContext context;
  private final Supplier<JdbcOptions> options;
  private final AtomicBoolean reporting = new AtomicBoolean();

  // Written by each check.
  private volatile long endNanos;

  // Written once, by the thread that creates the client.
  private volatile Consumer<Duration> receiver = interval -> {};

  public PauseReport(StoreContext context, Supplier<JdbcOptions> options) {
    this.context = context;
    this.options = options;
    this.endNanos = context.time().nanos();
  }

  void onChecked(Duration remaining) {
    endNanos = context.time().nanos() + remaining.toNanos();
    if (!remaining.isZero() && reporting.compareAndSet(false, true)) {
      reportFrom(context.time().nanos());
    }
  }

  private void reportFrom(long nowNanos) {
    if (!isPaused()) {
      reporting.set(false);
      LOGGER.log(Level.INFO, "{0} grants locks again", options.get().description());
      return;
    }
    LOGGER.log(
        Level.WARNING,
        "{0}. If replication is synchronous, longestTtl=0s in the address (in Spring Boot,"
            + " holdfast.jdbc.longest-ttl=0) turns the pause off",
        describe());
    Runnable next =
        () -> {
          long laterNanos = context.time().nanos();
          receiver.accept(Duration.ofNanos(laterNanos - nowNanos));
          reportFrom(laterNanos);
        };
    var _ = context.scheduler().schedule(next, Math.min(INTERVAL_NANOS, endNanos - nowNanos));
  }

  public boolean isPaused() {
    return endNanos - context.time().nanos() > 0;
  }

  private String describe() {
    long seconds = Duration.ofNanos(endNanos - context.time().nanos()).plusMillis(500).toSeconds();
    return "%s grants no locks while holders reclaim their leases after a failover; the pause ends in %ss"
        .formatted(options.get().description(), Math.max(1, seconds));
  }

  /** Returns the failure of a request during the pause. */
  public HoldfastException failure(String name) {
    return new StoreUnavailableException(
        describe(),
        name,
        options.get().address(),
        new GrantsPausedException(context.time().nanos(), endNanos));
  }

  public Optional<String> currentPause() {
    return isPaused() ? Optional.of(describe()) : Optional.empty();
  }

  public void setReceiver(Consumer<Duration> newReceiver) {
    receiver = newReceiver;
  }
}
