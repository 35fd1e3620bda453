package dev.holdfast.engine.queue;

import dev.holdfast.LossReason;
import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.session.LimitedLog;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.ResourceId;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Words the warnings about lost, reclaimed and long-held leases. Never called under a queue's
 * mutex.
 */
public final class LeaseWarnings {

  private LeaseWarnings() {}

  /** Logs a loss, except a revocation, which {@link RevocationHandler} logs with its author. */
  public static void lost(EngineLease lease, LossReason reason) {
    String cause =
        switch (reason) {
          case EXPIRED -> "it was not renewed in time";
          case STORE_SAID -> "the store has no record of it";
          case TAKEN -> "the lock has another holder";
          case REVOKED, REVOKED_BY_FORCE -> null;
        };
    if (cause != null) {
      warn(
          lease.queue().context().logs().lost(),
          lease,
          "was lost (" + reason + "): " + cause + ". Unless a guard fenced the work, check it.",
          null);
    }
  }

  static void overrun(EngineLease lease) {
    warn(
        lease.queue().context().logs().overrun(),
        lease,
        "was lost (EXPIRED): its lease time ran out before it was released. If that is intended,"
            + " turn off the logger dev.holdfast.lease.overrun.",
        null);
  }

  /** Also notifies the listeners. */
  static void reclaimed(EngineLease lease) {
    EngineContext context = lease.queue().context();
    ResourceId resource = lease.queue().resource();
    warn(
        context.logs().reclaimed(),
        lease,
        "was reclaimed: the store had lost it in a restart, failover or flush. It stays held.",
        null);
    context
        .callbacks()
        .notifyListeners(
            listener -> listener.onReclaimed(resource.kind().shown(), resource.name()));
  }

  static void heldLong(EngineLease lease, AcquireSite site) {
    warn(
        lease.queue().context().logs().leak(),
        lease,
        "has passed the leak threshold, and may have been leaked. It stays held.",
        site);
  }

  private static void warn(
      LimitedLog log, EngineLease lease, String event, @Nullable Throwable trace) {
    // Copied, so that a suppressed warning does not retain the lease and its thread.
    EngineContext context = lease.queue().context();
    ResourceId resource = lease.queue().resource();
    long token = lease.token();
    String thread = lease.spec().threadName();
    Duration held = Duration.ofNanos(context.time().nanos() - lease.acquiredNanos());
    log.warn(
        () ->
            "%s' in %s: the lease with token %s (thread %s, held for %s) %s"
                .formatted(
                    Failures.messagePrefix(resource),
                    context.store().address(),
                    token,
                    thread,
                    DurationText.of(held),
                    event),
        trace);
  }
}
