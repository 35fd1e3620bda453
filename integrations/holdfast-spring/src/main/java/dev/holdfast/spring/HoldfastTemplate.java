package dev.holdfast.spring;

import dev.holdfast.LockClient;
import dev.holdfast.spring.intercept.LockedInterceptor;
import dev.holdfast.spring.jpa.PersistenceContexts;
import dev.holdfast.spring.partition.PartitionMembers;
import dev.holdfast.spring.template.Locking;
import dev.holdfast.spring.template.NoLocking;
import dev.holdfast.spring.template.TemplateCall;
import dev.holdfast.spring.template.TemplateLock;
import dev.holdfast.spring.template.TemplateLocking;
import dev.holdfast.spring.template.TemplatePartitions;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Lazy;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Runs code as if it were a {@link Locked} method, also in a private method or a loop. Inject this
 * bean. It is thread-safe.
 *
 * <pre>{@code
 * Order order = holdfast.lock("stock:" + id).call(() -> orders.place(id));
 * }</pre>
 *
 * <p>The prefix, defaults and exceptions are those of the annotation, and nested calls of either
 * kind are reentrant. {@link Locks#currentLease()} returns the lease. The lock is released when the
 * work returns, so use the annotation for a future, a publisher or a coroutine.
 *
 * <p>For code that calls {@code tryLock} and {@code unlock}, use {@link #getLock}.
 */
@Lazy // Hibernate is observed only in applications that use this bean.
public class HoldfastTemplate {
  private final Locking locking;
  private final @Nullable PartitionMembers members;

  /** There is no interceptor if Holdfast is disabled. */
  @Autowired
  HoldfastTemplate(Optional<LockedInterceptor> interceptor, Optional<PartitionMembers> members) {
    this.locking =
        interceptor
            .<Locking>map(it -> new TemplateLocking(it.resolver(), it.acquisition()))
            .orElseGet(NoLocking::disabled);
    this.members = members.orElse(null);
    PersistenceContexts.observeIf(interceptor::isPresent);
  }

  /** The test starter calls this by reflection, which keeps it out of the public API. */
  HoldfastTemplate(Locking locking) {
    this.locking = locking;
    this.members = null;
  }

  /**
   * Returns a lock for code that calls {@code tryLock} and {@code unlock}. Inside a transaction,
   * its release waits for the commit. See {@link HoldfastLock} for its limits.
   *
   * @param name as plain text; not blank
   * @return the lock, not yet acquired
   */
  public HoldfastLock getLock(String name) {
    return newLock(name, Locked.Mode.EXCLUSIVE, /* fair= */ false);
  }

  /**
   * {@return the lock of {@link #getLock}, with FIFO order across processes}
   *
   * @param name as plain text; not blank
   */
  public HoldfastLock getFairLock(String name) {
    return newLock(name, Locked.Mode.EXCLUSIVE, /* fair= */ true);
  }

  /**
   * {@return a read and a write lock that behave as that of {@link #getLock}}
   *
   * @param name as plain text; not blank
   */
  public HoldfastReadWriteLock getReadWriteLock(String name) {
    return new ReadAndWrite(newLock(name, Locked.Mode.READ, /* fair= */ false), getLock(name));
  }

  private record ReadAndWrite(HoldfastLock readLock, HoldfastLock writeLock)
      implements HoldfastReadWriteLock {}

  /**
   * Returns a lock that acquires all the given locks or none, in the order of their names. It is
   * fair if one of them is, and fenced if one of them is.
   *
   * @param locks at least one lock of this template; either all or none of them are read locks
   * @return the lock, not yet acquired
   */
  public HoldfastLock getMultiLock(HoldfastLock... locks) {
    return TemplateLock.combine(locking, Arrays.asList(locks));
  }

  private HoldfastLock newLock(String name, Locked.Mode mode, boolean fair) {
    return new TemplateLock(
        locking, checked(Collections.singleton(name)), mode, fair, /* isFenced= */ false);
  }

  /**
   * Describes work that is split into partitions, each with one worker among all instances. It is
   * {@link LockClient#partitions} with the prefix, and starts and stops with the application.
   *
   * <p>If Holdfast is disabled, each instance runs all partitions, without leases.
   *
   * @param name the group, as plain text; not blank
   * @param count the number of partitions, from 1 to 1,024. All members must have the same
   * @return the group, not yet joined
   */
  public HoldfastPartitionGroup partitions(String name, int count) {
    if (name == null || name.isBlank()) {
      throw new IllegalArgumentException("A group needs a name that is not blank");
    }
    return new TemplatePartitions(
        locking, members, name, count, /* timeout= */ null, /* isFenced= */ false);
  }

  /**
   * Describes a call. Nothing is acquired until it runs.
   *
   * @param names one name or {@linkplain Locked#names several}, as plain text; none may be blank
   * @return the call, with the default options
   */
  public Call lock(String... names) {
    return lock(Arrays.asList(names));
  }

  /**
   * {@return a call as from {@link #lock(String...)}}
   *
   * @param names at least one name
   */
  public Call lock(Collection<String> names) {
    List<String> copy = checked(names);
    return new Call(() -> new TemplateCall(locking, copy));
  }

  private static List<String> checked(Collection<String> names) {
    if (names.isEmpty() || names.stream().anyMatch(name -> name == null || name.isBlank())) {
      throw new IllegalArgumentException("A call needs a lock name, and none may be null or blank");
    }
    return List.copyOf(names);
  }

  /**
   * Work that may throw a checked exception.
   *
   * @param <T> the type of its result
   * @param <E> the type of its exception
   */
  @FunctionalInterface
  public interface CheckedWork<T extends @Nullable Object, E extends Throwable> {
    /**
     * {@return the work's result}
     *
     * @throws E if the work fails
     */
    T call() throws E;
  }

  /** Lock names with options. It is immutable and reusable: each option returns a new object. */
  public static class Call {
    private final Supplier<TemplateCall> calls;

    private Call(Supplier<TemplateCall> calls) {
      this.calls = calls;
    }

    private Call with(Consumer<TemplateCall> option) {
      return new Call(() -> {
        TemplateCall call = calls.get();
        option.accept(call);
        return call;
      });
    }

    /**
     * {@return this call with {@link Locked#waitFor}}
     *
     * @param wait the longest wait for the lock
     */
    public Call waitFor(Duration wait) {
      return with(it -> it.options.waitFor = checked("waitFor", wait));
    }

    /**
     * {@return this call with {@link Locked#lease}, instead of any {@link #atMost}}
     *
     * @param time the longest time for the work. If the work ends in time and a transaction keeps
     *     the lock, the lease is extended until that transaction ends, for up to 10 minutes
     */
    public Call lease(Duration time) {
      return with(it -> it.options.lease(checked("lease", time), /* atMost= */ false));
    }

    /**
     * {@return this call with {@link Locked#atMost}, instead of any {@link #lease}}
     *
     * @param time the maximum hold time, which is not extended for a transaction
     */
    public Call atMost(Duration time) {
      return with(it -> it.options.lease(checked("atMost", time), /* atMost= */ true));
    }

    /**
     * {@return this call with {@link Locked#atLeast}}
     *
     * @param time the minimum hold time
     */
    public Call atLeast(Duration time) {
      return with(it -> it.options.atLeast = checked("atLeast", time));
    }

    private static Optional<Duration> checked(String option, Duration time) {
      if (Objects.requireNonNull(time, option).isNegative()) {
        throw new IllegalArgumentException(option + " must not be negative");
      }
      return Optional.of(time);
    }

    /**
     * {@return this call with {@link Locked#permits}}
     *
     * @param permits how many calls may run at once. If it differs from the number in this
     *     instance's previous call for the name, the semaphore is resized for all instances
     */
    public Call permits(int permits) {
      if (permits < 1) {
        throw new IllegalArgumentException("permits must be positive, but is " + permits);
      }
      return with(it -> it.options.permits = permits);
    }

    /**
     * {@return this call with {@link Locked#mode}}
     *
     * @param mode whether readers share the lock
     */
    public Call mode(Locked.Mode mode) {
      return with(it -> it.options.mode = Objects.requireNonNull(mode, "mode"));
    }

    /** {@return this call with {@link Locked#fair}, for FIFO order across processes} */
    public Call fair() {
      return with(it -> it.options.fair = true);
    }

    /**
     * {@return this call with {@link Locked#onLost}}
     *
     * @param policy what to do if the lock is lost
     */
    public Call onLost(Locked.OnLost policy) {
      return with(it -> it.options.onLost = Objects.requireNonNull(policy, "onLost"));
    }

    /**
     * {@return this call with {@link Locked#release}}
     *
     * @param policy whether the caller's transaction keeps the lock
     */
    public Call release(Locked.Release policy) {
      return with(it -> it.options.release = Objects.requireNonNull(policy, "release"));
    }

    /**
     * {@return this call with {@link Locked#refreshEntities}}
     *
     * @param refresh false to leave loaded JPA entities as they are
     */
    public Call refreshEntities(boolean refresh) {
      return with(it -> it.options.refreshEntities = refresh);
    }

    /**
     * {@return this call with {@link Locked#client}}
     *
     * @param client replaces the only or primary bean
     */
    public Call client(LockClient client) {
      return with(it -> it.client = Objects.requireNonNull(client, "client"));
    }

    /** {@return this call with {@link Locked#fenced}} */
    public Call fenced() {
      return with(it -> it.options.fenced = true);
    }

    /**
     * {@return this call with the equivalent of {@code @Transactional}}
     *
     * @param transaction runs the work inside the lock; even a checked exception rolls it back
     */
    public Call inTransaction(TransactionTemplate transaction) {
      return with(it -> it.transaction = Objects.requireNonNull(transaction, "transaction"));
    }

    /**
     * Acquires the lock, runs the work, and releases the lock.
     *
     * @param <T> the type of the result
     * @param work runs on the caller's thread
     * @return the work's result
     * @throws dev.holdfast.LockNotAcquiredException if the lock stayed busy, or if the call could
     *     not use it. In the second case, part of the work may have run, but it has committed no
     *     JDBC write
     * @throws java.util.concurrent.CancellationException if the wait was interrupted; the thread's
     *     interrupt status stays set
     */
    public <T extends @Nullable Object> T call(Supplier<T> work) {
      return calls.get().<T, RuntimeException>execute(work::get, null);
    }

    /**
     * Like {@link #call}, for work that throws a checked exception.
     *
     * @param <T> the type of the result
     * @param <E> the type of the exception
     * @param work runs on the caller's thread
     * @return the work's result
     * @throws E if the work does
     */
    public <T extends @Nullable Object, E extends Throwable> T callChecked(CheckedWork<T, E> work)
        throws E {
      return calls.get().<T, E>execute(work::call, null);
    }

    /**
     * Like {@link #call}, with a {@linkplain Locked#fallback fallback}.
     *
     * @param <T> the type of the result
     * @param work runs on the caller's thread
     * @param ifBusy runs instead, without the lock, if that stayed busy
     * @return the result of the one that ran
     */
    public <T extends @Nullable Object> T callOrElse(Supplier<T> work, Supplier<T> ifBusy) {
      return calls.get().<T, RuntimeException>execute(work::get, ifBusy::get);
    }

    /**
     * Like {@link #call}, for work without a result.
     *
     * @param work runs on the caller's thread
     */
    public void run(Runnable work) {
      call(returningTrue(work));
    }

    /**
     * Like {@link #run}, but reports a busy lock without throwing. It waits just as long.
     *
     * @param work runs on the caller's thread
     * @return false if the lock stayed busy, and the work did not run
     */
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
