package dev.holdfast.spring.intercept;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.LockView;
import dev.holdfast.spi.ClientHandle;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.store.support.MemberNames;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Builds the exception for a call whose lock stayed busy. Queries the store for the holder. */
public final class BusyLocks {

  private static final Logger LOGGER = System.getLogger(BusyLocks.class.getName());
  private static final String UNKNOWN_HOLDER = "its holder is unknown";

  /** Limits the queries that search a multi-lock for its busy member. */
  private static final int MAX_INSPECTED = 4;

  private BusyLocks() {}

  public static LockNotAcquiredException notAcquired(LockedCall call) {
    LockClient client = call.client();
    List<String> names = call.namesToAcquire();
    if (call.method().usesPermits()) {
      String message =
          "No permit of semaphore '%s' became free within %s: at most %d calls run at once"
              .formatted(call.name(), DurationText.of(call.waitFor()), call.options().permits());
      return new LockNotAcquiredException(message, call.name(), client.store(), null);
    }
    for (String name : names.subList(0, Math.min(names.size(), MAX_INSPECTED))) {
      Optional<QueueHead> head = queryQuietly(() -> headOf(client.lock(name)));
      if (names.size() == 1 || head.filter(it -> it.holders() > 0).isPresent()) {
        return notAcquired(client, name, call.waitFor(), head);
      }
    }
    return notAcquired(client, MemberNames.join(call.names()), call.waitFor(), Optional.empty());
  }

  /** An application's decorator offers only the complete inspection. */
  private static Optional<QueueHead> headOf(DistributedLock lock) {
    return lock instanceof ClientHandle handle
        ? handle.tryInspectHead()
        : Optional.of(QueueHead.of(lock.inspect()));
  }

  private static LockNotAcquiredException notAcquired(
      LockClient client, String name, Duration wait, Optional<QueueHead> head) {
    String queue = head.map(it -> describeHolders(it) + describeWaiters(it)).orElse(UNKNOWN_HOLDER);
    String problem = "Lock '" + name + "' was not acquired within " + DurationText.of(wait);
    String message = problem + ": " + queue + ". Wait longer, skip the call, or inspect the holder";
    LockView view = head.map(QueueHead::view).orElse(null);
    if (view == null || head.orElseThrow().isComplete()) {
      return new LockNotAcquiredException(message, name, client.store(), view);
    }
    return new LockNotAcquiredException(
        message,
        name,
        client.store(),
        view,
        () -> queryQuietly(() -> Optional.of(client.lock(name).inspect())));
  }

  private static <T> Optional<T> queryQuietly(Supplier<Optional<T>> query) {
    try {
      return query.get();
    } catch (RuntimeException failure) {
      LOGGER.log(Level.DEBUG, "Cannot determine the lock's holder", failure);
      return Optional.empty();
    }
  }

  /**
   * Describes the holders. A single holder is named by its client and thread; several holders are
   * only counted.
   */
  private static String describeHolders(QueueHead head) {
    if (head.view().holders().isEmpty()) {
      return UNKNOWN_HOLDER;
    }
    return head.holders() == 1
        ? "it is held by " + head.view().holders().get(0).describe()
        : "it has " + (head.holdersCounted() ? "" : "at least ") + head.holders() + " holders";
  }

  private static String describeWaiters(QueueHead head) {
    return head.waiters() == 0
        ? ""
        : (head.holdersCounted() ? ", " : ", at most ") + head.waiters() + " waiting";
  }
}
