package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.LockView;
import dev.holdfast.QueueHead;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.RevokeMode;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spring.Locked.OnLost;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** How guarded calls end: with their release, or because the lock was not to be had. */
final class Releases {

  private static final Logger LOGGER = System.getLogger(Releases.class.getName());

  private Releases() {}

  static void release(GuardedCalls calls, Call call, Lease lease, @Nullable Throwable failure) {
    LockedMethod method = call.method();
    Optional<Duration> ran = calls.heldFor(lease);
    if (call.withMinimum().isEmpty()) {
      Duration rest = ran.map(method.atLeast().orElse(Duration.ZERO)::minus).orElse(Duration.ZERO);
      if (rest.compareTo(Duration.ZERO) > 0 && lease.closeAfter(rest)) {
        return;
      }
    } else if (ran.isEmpty()) {
      dropMinimum(call, lease);
      return;
    }
    // What a fenced call has committed is valid, and an exception would invite a second write.
    if (method.onLost() == OnLost.LOG || method.fenced() != null) {
      quietly(lease);
      return;
    }
    try {
      lease.close();
    } catch (LockLostException lost) {
      if (failure == null) {
        throw lost;
      }
      failure.addSuppressed(lost);
    } catch (ReleaseUnknownException unknown) {
      // The work was protected to its end, so its caller must not be told that it failed.
      LOGGER.log(Level.WARNING, unknown.getMessage());
    }
  }

  /** Shutdown or cancellation kept the method from starting, so another instance may run it. */
  private static void dropMinimum(Call call, Lease lease) {
    quietly(lease);
    try {
      call.client().revoke(lease.name(), lease.fencingToken(), RevokeMode.FORCE, Duration.ZERO);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException failure) {
      LOGGER.log(Level.WARNING, "Lock '" + lease.name() + "' keeps its minimum hold time", failure);
    }
  }

  private static void quietly(Lease lease) {
    try {
      lease.close();
    } catch (LockLostException | ReleaseUnknownException late) {
      LOGGER.log(Level.WARNING, late.getMessage());
    }
  }

  static LockNotAcquiredException notAcquired(LockClient client, String name, Duration wait) {
    Optional<QueueHead> head = read(() -> client.lock(name).tryInspectHead());
    String message = busyMessage(name, wait, head);
    LockView listed = head.map(QueueHead::view).orElse(null);
    if (listed == null || head.orElseThrow().isComplete()) {
      return new LockNotAcquiredException(message, name, client.store(), listed);
    }
    return new LockNotAcquiredException(
        message,
        name,
        client.store(),
        listed,
        () -> read(() -> Optional.of(client.lock(name).inspect())));
  }

  private static <T> Optional<T> read(Supplier<Optional<T>> query) {
    try {
      return query.get();
    } catch (RuntimeException silent) {
      LOGGER.log(Level.DEBUG, "Cannot determine the lock's holder", silent);
      return Optional.empty();
    }
  }

  private static String busyMessage(String name, Duration wait, Optional<QueueHead> head) {
    return "Lock '"
        + name
        + "' was not acquired within "
        + DurationText.of(wait)
        + ": "
        + head.map(known -> holders(known) + waiters(known)).orElse("its holder is unknown")
        + ". Wait longer, skip the call, or inspect the holder";
  }

  private static String holders(QueueHead head) {
    if (head.view().holders().isEmpty()) {
      return "its holder is unknown";
    }
    return head.holders() == 1
        ? "it is held by " + head.view().holders().get(0).party()
        : "it has " + (head.holdersCounted() ? "" : "at least ") + head.holders() + " holders";
  }

  private static String waiters(QueueHead head) {
    return head.waiters() == 0
        ? ""
        : (head.holdersCounted() ? ", " : ", at most ") + head.waiters() + " waiting";
  }
}
