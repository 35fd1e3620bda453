package dev.holdfast.demo.worker;

import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockKind;
import dev.holdfast.LockListener;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.demo.event.EventType;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A lock that uses Holdfast. */
final class HoldfastDemoLock implements DemoLock {

  private static final Duration ACQUIRE_TIMEOUT = Duration.ofSeconds(30);
  private static final long RETRY_MILLIS = 200;

  private final WorkerOptions options;
  private final Reporter reporter;
  private final LockClient client;
  private @Nullable Lease lease;
  private boolean refusalReported;

  HoldfastDemoLock(WorkerOptions options, Reporter reporter) {
    this(
        options,
        reporter,
        LockClient.builder(options.store())
            .clientName(options.name())
            .sessionTtl(Duration.ofMillis(options.ttlMillis()))
            .listener(
                new LockListener() {
                  @Override
                  public void onReclaimed(LockKind kind, String name) {
                    reporter.report(EventType.RECLAIMED);
                  }
                })
            .connect());
  }

  private HoldfastDemoLock(WorkerOptions options, Reporter reporter, LockClient client) {
    this.options = options;
    this.reporter = reporter;
    this.client = client;
  }

  /** Creates a lock for another thread that shares this client. */
  HoldfastDemoLock forAnotherThread() {
    return new HoldfastDemoLock(options, reporter, client);
  }

  @Override
  public void openSession() throws InterruptedException {
    client.lock(options.lock()).acquire(ACQUIRE_TIMEOUT).close();
  }

  @Override
  public void acquire() throws InterruptedException {
    while (true) {
      try {
        Lease granted = client.lock(options.lock()).acquire(ACQUIRE_TIMEOUT);
        granted.onLost(() -> reporter.report(EventType.LOST));
        lease = granted;
        return;
      } catch (StoreRefusedException refused) {
        reportOnce(refused);
      } catch (StoreUnavailableException | LockNotAcquiredException retryable) {
        // Retry until the failover has completed.
      }
      Thread.sleep(RETRY_MILLIS);
    }
  }

  private void reportOnce(StoreRefusedException refused) {
    if (!refusalReported) {
      refusalReported = true;
      String message = String.valueOf(refused.getMessage()).lines().findFirst().orElse("");
      // In the demos, the store refuses a request only because of minReplicas. Cut off the lock
      // name and address at the start of the message.
      int reasonStart = Math.max(0, message.indexOf("minReplicas"));
      reporter.report(EventType.NOT_GRANTED, message.substring(reasonStart));
    }
  }

  private Lease lease() {
    if (lease == null) {
      throw new IllegalStateException("Not acquired");
    }
    return lease;
  }

  @Override
  public long token() {
    return lease().fencingToken();
  }

  @Override
  public boolean isHeld() {
    return lease().isHeld();
  }

  @Override
  public void release() {
    if (lease().isHeld()) {
      reporter.report(EventType.RELEASING);
    }
    try {
      lease().close();
    } catch (HoldfastException | LockLostException e) {
      // Safe to ignore: the listener has already reported any loss, and the client retries an
      // unconfirmed release.
    }
  }

  /** Does nothing: a crashed holder's lock expires with its session. */
  @Override
  public void cleanUpAfterRestart() {}

  @Override
  public void close() {
    client.close();
  }
}
