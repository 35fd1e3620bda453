package dev.holdfast;

import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The lock stayed busy throughout the wait, or a fenced call could not use the lock that it had
 * acquired.
 *
 * <p>If the lock or semaphore stayed busy, the request was withdrawn from the store.
 *
 * <p>A fenced call can also throw this exception <b>after part of its work has run</b>. For
 * example, another transaction has kept the lock's row locked, a replica lags, or an earlier holder
 * has committed after the call took its snapshot. The call has then committed no JDBC write, so it
 * can be repeated. Other effects, such as a message that it has sent, are not undone.
 */
public final class LockNotAcquiredException extends HoldfastException {

  private static final long serialVersionUID = 1L;

  private transient volatile @Nullable LockView view;
  // Fetches the complete list of holders and waiters; null if there is nothing more to fetch.
  // Cleared after {@code view} is updated, so a thread that reads null also sees that update.
  private transient volatile @Nullable Supplier<Optional<LockView>> fullViewReader;

  /**
   * Creates the exception.
   *
   * @param message what happened, to which lock, who holds it, and what to do
   * @param lockName the lock concerned
   * @param store the store's address without secrets
   * @param view who holds and who waits, as last seen; null if unknown
   */
  public LockNotAcquiredException(
      String message, String lockName, String store, @Nullable LockView view) {
    super(message, lockName, store, null);
    this.view = view;
  }

  /**
   * Creates the exception for a queue that was read only in part.
   *
   * @param message what happened, to which lock, who holds it, and what to do
   * @param lockName the lock concerned
   * @param store the store's address without secrets
   * @param head the first holders and waiters
   * @param wholeView reads all holders and waiters when {@link #view} is first called; returns
   *     empty on failure
   */
  public LockNotAcquiredException(
      String message,
      String lockName,
      String store,
      LockView head,
      Supplier<Optional<LockView>> wholeView) {
    this(message, lockName, store, head);
    this.fullViewReader = wholeView;
  }

  /**
   * Who held the lock and who waited for it when the wait ended.
   *
   * <p>On a timeout, the client reads at most 16 holders and 16 waiters. If there were more, the
   * first call of this method reads the current queue from the store, and blocks like {@link
   * DistributedLock#inspect}. If that read fails or is skipped, the view has only the first holders
   * and waiters.
   *
   * @return the view; empty when the store did not respond in time, when too many acquisitions
   *     failed at once, when a fenced call could not use its lock, and after deserialization
   */
  public Optional<LockView> view() {
    Supplier<Optional<LockView>> reader = fullViewReader;
    if (reader != null) {
      reader.get().ifPresent(fullView -> view = fullView);
      fullViewReader = null;
    }
    return Optional.ofNullable(view);
  }
}
