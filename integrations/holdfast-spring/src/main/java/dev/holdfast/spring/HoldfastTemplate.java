package dev.holdfast.spring;

import dev.holdfast.LockClient;
import dev.holdfast.spring.intercept.LockedInterceptor;
import dev.holdfast.spring.intercept.TemplateCall;
import dev.holdfast.spring.jpa.PersistenceContexts;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.context.annotation.Lazy;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Runs code as if it were a {@link Locked} method, also in a private method or a loop. Inject this
 * bean. It is thread-safe.
 *
 * <pre>{@code
 * Order order = holdfast.lock("stock:" + id).fenced().call(() -> orders.place(id));
 * }</pre>
 *
 * <p>The prefix, defaults and exceptions are those of the annotation, and nested calls of either
 * kind are reentrant. {@link Locks#currentLease()} returns the lease. The lock is released when the
 * work returns, so use the annotation for a future, a publisher or a coroutine.
 */
@Lazy // Hibernate is observed only in applications that use this bean.
@SuppressWarnings("doclint:missing") // Each option has the contract of the attribute that it names.
public class HoldfastTemplate {
  /** Null if Holdfast is disabled. */
  private final @Nullable LockedInterceptor interceptor;

  HoldfastTemplate(Optional<LockedInterceptor> interceptor) {
    this.interceptor = interceptor.orElse(null);
    PersistenceContexts.observeIf(interceptor::isPresent);
  }

  /**
   * Describes a call under one lock, or under {@linkplain Locked#names several}. Names are plain
   * text, not expressions. Nothing is acquired until the call runs.
   *
   * @throws IllegalArgumentException if there is no name, or one is null or blank
   */
  public Call lock(String... names) {
    return lock(Arrays.asList(names));
  }

  /** Like {@link #lock(String...)}. */
  public Call lock(Collection<String> names) {
    if (names.isEmpty() || names.stream().anyMatch(name -> name == null || name.isBlank())) {
      throw new IllegalArgumentException("A call needs a lock name, and none may be null or blank");
    }
    List<String> copy = List.copyOf(names);
    return new Call(() -> new TemplateCall(interceptor, copy));
  }

  /** Work that returns a {@code T}, or throws the checked exception {@code E}. */
  @FunctionalInterface
  public interface CheckedWork<T extends @Nullable Object, E extends Throwable> {
    /** Runs on the caller's thread, under the lock. */
    T call() throws E;
  }

  /** Lock names with options. It is immutable and reusable: each option returns a new object. */
  public static class Call {
    private final Supplier<TemplateCall> calls;

    private Call(Supplier<TemplateCall> calls) {
      this.calls = calls;
    }

    private Call with(Consumer<TemplateCall> option) {
      return new Call(
          () -> {
            TemplateCall call = calls.get();
            option.accept(call);
            return call;
          });
    }

    /** Sets {@link Locked#waitFor}, the longest wait for the lock. */
    public Call waitFor(Duration wait) {
      return with(it -> it.waitFor = checked("waitFor", wait));
    }

    /** Sets {@link Locked#lease}, a fixed lease time without renewal. */
    public Call lease(Duration time) {
      return with(it -> it.lease = checked("lease", time));
    }

    /** Sets {@link Locked#atLeast}, the minimum hold time. */
    public Call atLeast(Duration time) {
      return with(it -> it.atLeast = checked("atLeast", time));
    }

    private static Optional<Duration> checked(String option, Duration time) {
      if (Objects.requireNonNull(time, option).isNegative()) {
        throw new IllegalArgumentException(option + " must not be negative");
      }
      return Optional.of(time);
    }

    /** Sets {@link Locked#permits}, the positive number of calls that may run at once. */
    public Call permits(int permits) {
      if (permits < 1) {
        throw new IllegalArgumentException("permits must be positive, but is " + permits);
      }
      return with(it -> it.permits = permits);
    }

    /** Sets {@link Locked#mode}, which lets readers share the lock. */
    public Call mode(Locked.Mode mode) {
      return with(it -> it.mode = Objects.requireNonNull(mode, "mode"));
    }

    /** Sets {@link Locked#fair}, for FIFO order across processes. */
    public Call fair() {
      return with(it -> it.fair = true);
    }

    /** Sets {@link Locked#onLost}, the policy for a lost lock. */
    public Call onLost(Locked.OnLost policy) {
      return with(it -> it.onLost = Objects.requireNonNull(policy, "onLost"));
    }

    /** Sets {@link Locked#release}, which can keep the lock until the caller's transaction ends. */
    public Call release(Locked.Release policy) {
      return with(it -> it.release = Objects.requireNonNull(policy, "release"));
    }

    /** Sets {@link Locked#refreshEntities}. An entity that the work captures is not an argument. */
    public Call refreshEntities(boolean refresh) {
      return with(it -> it.refreshEntities = refresh);
    }

    /** Uses this client instead of the only or primary bean. */
    public Call client(LockClient client) {
      return with(it -> it.client = Objects.requireNonNull(client, "client"));
    }

    /**
     * Sets {@link Locked#fenced}, so that the database rejects writes once the lock is lost.
     * Without {@code holdfast.fencing.template=true}, the call throws {@link
     * LockedDeclarationException}.
     */
    public Call fenced() {
      return with(it -> it.fenced = true);
    }

    /**
     * Runs the work through this template inside the lock, like {@code @Transactional} on a locked
     * method. Any exception rolls the transaction back, also a checked one.
     */
    public Call inTransaction(TransactionTemplate transaction) {
      return with(it -> it.transaction = Objects.requireNonNull(transaction, "transaction"));
    }

    /**
     * Runs the work under the lock, and returns its result.
     *
     * @throws dev.holdfast.LockNotAcquiredException if the lock stayed busy
     * @throws java.util.concurrent.CancellationException if the wait was interrupted; the thread's
     *     interrupt status stays set
     */
    public <T extends @Nullable Object> T call(Supplier<T> work) {
      return calls.get().<T, RuntimeException>execute(work::get, null);
    }

    /** Like {@link #call}, for work that throws a checked exception. */
    public <T extends @Nullable Object, E extends Throwable> T callChecked(CheckedWork<T, E> work)
        throws E {
      return calls.get().<T, E>execute(work::call, null);
    }

    /** Like {@link #call}, but if the lock stayed busy, calls {@code ifBusy} without it. */
    public <T extends @Nullable Object> T callOrElse(Supplier<T> work, Supplier<T> ifBusy) {
      return calls.get().<T, RuntimeException>execute(work::get, ifBusy::get);
    }

    /** Like {@link #call}, for work without a result. */
    public void run(Runnable work) {
      call(returningTrue(work));
    }

    /** Like {@link #run}, but returns false if the lock stayed busy. It waits just as long. */
    public boolean tryRun(Runnable work) {
      return callOrElse(returningTrue(work), () -> false);
    }

    private static Supplier<Boolean> returningTrue(Runnable work) {
      Objects.requireNonNull(work, "work");
      return () -> {
        work.run();
        return true;
      };
    }
  }
}
