package dev.holdfast.spring;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.core.annotation.AliasFor;

/**
 * Runs a method under a distributed lock, shared by all processes that use the same store and name.
 *
 * <pre>{@code
 * @Locked("order:#{#orderId}")
 * @Transactional
 * public void pay(String orderId, Lease lease) { ... lease.fencingToken() ... }
 * }</pre>
 *
 * <p>The lock is acquired before the method's transaction begins, and released after it ends. If
 * the caller begins the transaction, see {@link #release}. Nested annotated calls on one thread are
 * reentrant. A {@link Lease} parameter receives the lease if the caller passes null; {@link
 * Locks#currentLease()} also returns it. By default, if the lock is lost before the method ends,
 * the call throws {@link LockLostException}, even if its transaction has committed: use {@link
 * #fenced} to protect database writes.
 *
 * <p>On a class, it applies to all public methods without their own annotation. A method that
 * returns a {@link java.util.concurrent.CompletionStage}, {@code Mono} or {@code Flux} holds the
 * lock until that completes. With {@code holdfast-kotlin}, the same applies to a {@code suspend}
 * function and a {@code Flow}; both are cancelled if the lock is lost. Other results whose work
 * runs later, such as a {@code Callable}, fail startup. Self-invocation bypasses the proxy and
 * takes no lock; detectable cases cause a warning at startup.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.TYPE})
public @interface Locked {

  /** The lock mode. */
  enum Mode {
    /** Excludes all other readers and writers. */
    EXCLUSIVE,
    /** Excludes writers; readers run concurrently. */
    READ,
    /** An alias for {@link #EXCLUSIVE}, for methods whose counterparts use {@link #READ}. */
    WRITE
  }

  /** What to do if the lock is not acquired within the wait. */
  enum IfBusy {
    /** {@link #SKIP} on methods that are {@code @Scheduled}, and {@link #THROW} on all others. */
    AUTO,
    /** Throws {@link LockNotAcquiredException}. */
    THROW,
    /**
     * Skips the method and returns null, an empty {@code Optional} or an empty publisher. Rejected
     * at startup if the method returns a primitive.
     */
    SKIP
  }

  /** What to do if the lock is lost while the method runs. */
  enum OnLost {
    /** The method continues, and the call then throws {@link LockLostException}. */
    REPORT,
    /** Like {@link #REPORT}, but also interrupts the method's thread immediately. */
    INTERRUPT,
    /**
     * The loss is only logged. For methods whose writes are all protected by a fencing-token check.
     */
    LOG
  }

  /** When to release a lock that was acquired inside the caller's transaction. */
  enum Release {
    /** As in {@link ReleaseSettings}; {@link #AFTER_METHOD} unless configured. */
    DEFAULT,
    /** When the method ends, so the next holder may not see its uncommitted writes. */
    AFTER_METHOD,
    /**
     * When the caller's transaction has committed or rolled back. If the caller has none, when the
     * method ends.
     */
    AFTER_TRANSACTION
  }

  /**
   * An alias for {@link #name}.
   *
   * @return the template
   */
  @AliasFor("name")
  String value() default "";

  /**
   * The name of the lock: text with expressions <code>#{…}</code> of the Spring Expression Language
   * and placeholders <code>${…}</code>. Parameters are variables: <code>#{#orderId}</code>, or
   * <code>#{#p0}</code> for the first one. Refer to a bean by prefixing its name with {@code @}.
   * The target object and the method are <code>#{target}</code> and <code>#{method}</code>. An
   * expression that evaluates to null or an empty string is rejected.
   *
   * @return the template
   */
  @AliasFor("value")
  String name() default "";

  /**
   * Several names, instead of {@link #name}, which are acquired as one {@linkplain
   * dev.holdfast.LockClient#multiLock(java.util.Collection) multi-lock}: all or none, and without
   * deadlock in any argument order. Each is a template as for {@link #name}. An expression whose
   * value is a collection or an array yields one name per element, as in <code>
   * product:#{#ids}</code>. A call needs 1 to 128 different names. Read their tokens with {@link
   * Lease#fencingToken(String)}.
   *
   * @return the templates
   */
  String[] names() default {};

  /**
   * Allows this many concurrent calls across all instances, instead of one. Each call holds a
   * permit of the {@linkplain dev.holdfast.DistributedSemaphore semaphore} with the method's {@link
   * #name}, which is independent of the lock with that name. An instance sets the semaphore's total
   * when it first uses the name. Permits have no fencing token, so {@link #fenced}, {@link #names},
   * {@link #mode}, {@link #atLeast} and a {@link Lease} parameter are rejected at startup.
   *
   * @return a positive number or a property placeholder; empty for a lock
   */
  String permits() default "";

  /**
   * How long a call waits for the lock: a duration such as {@code 500ms}, {@code 5s} or {@code
   * PT5S}, or a property placeholder. With {@code 0}, the call does not wait.
   *
   * @return the wait; empty for the default, which is 0 on methods that are {@code @Scheduled}
   */
  String waitFor() default "";

  /**
   * A fixed lease time. The lease is not renewed, and expires even if the method is still running.
   *
   * @return a duration as for {@link #waitFor}; empty for a lease that is renewed until the method
   *     ends
   */
  @AliasFor("atMost")
  String lease() default "";

  /**
   * An alias for {@link #lease}, for scheduled jobs.
   *
   * @return a duration as for {@link #waitFor}
   */
  @AliasFor("lease")
  String atMost() default "";

  /**
   * The minimum hold time, counted from the acquisition, so that other instances do not repeat a
   * short job. The call returns when the method ends. The store keeps the lock for the remaining
   * time, even if this process exits or crashes.
   *
   * @return a duration as for {@link #waitFor}; empty for no minimum
   */
  String atLeast() default "";

  /**
   * The lock mode.
   *
   * @return the mode
   */
  Mode mode() default Mode.EXCLUSIVE;

  /**
   * Whether requests are served in strict FIFO order across all processes.
   *
   * @return true for strict order
   */
  boolean fair() default false;

  /**
   * What to do if the lock is not acquired within the wait and there is no {@link #fallback}.
   *
   * @return the policy
   */
  IfBusy ifBusy() default IfBusy.AUTO;

  /**
   * A method of the same class to call if the lock is not acquired within the wait. It must have
   * the same parameters, optionally followed by a {@link LockNotAcquiredException}, and a
   * compatible return type.
   *
   * @return the name of the method; empty for none
   */
  String fallback() default "";

  /**
   * What to do if the lock is lost while the method runs.
   *
   * @return the policy
   */
  OnLost onLost() default OnLost.REPORT;

  /**
   * When to release the lock if the caller has an open transaction. With {@link
   * Release#AFTER_TRANSACTION}, later calls in that transaction reenter the lock, and a lost lease
   * prevents its commit unless {@link #onLost} is {@link OnLost#LOG}. It is rejected at startup for
   * asynchronous and reactive methods.
   *
   * <p>At REPEATABLE READ or SERIALIZABLE, a transaction that has read before the call keeps its
   * older snapshot. In that case a warning is logged, and a call of a {@linkplain #fenced fenced}
   * method is refused. In all other cases, a fenced method's token is also checked when the
   * caller's transaction commits.
   *
   * @return the policy
   */
  Release release() default Release.DEFAULT;

  /**
   * Whether the database rejects this method's writes once the lock is lost. Before the first JDBC
   * statement on the method's thread, the fencing token is recorded in the lock's guard row, a
   * database row that stores the lock's highest token. Both the token and the lease are checked
   * before every commit. If the SQL store keeps the lock in the same database, the lock's own row
   * is checked, and no guard row is needed.
   *
   * <p>A rejected call throws {@link FencedRollbackException} if it has committed nothing, and
   * {@link PartialCommitException} otherwise, regardless of {@link #onLost}. A call that loses the
   * lock after its last commit returns normally, and the loss is logged. If the wait for the guard
   * row exceeds {@link FencingTimeouts#maxWait}, the call throws {@link LockNotAcquiredException},
   * as it would for a busy lock. A configuration that cannot be fenced causes a {@link
   * LockedDeclarationException}, at startup where possible.
   *
   * @return true to fence the method's transactions
   */
  boolean fenced() default false;

  /**
   * Whether entities that Hibernate or MyBatis has cached on this thread are reloaded once the lock
   * is acquired. Disable this only for a method that uses none of those entities: with
   * open-in-view, a stale entity can overwrite what the previous holder wrote.
   *
   * @return false to avoid reloading a large persistence context at every call
   */
  boolean refreshEntities() default true;

  /**
   * The name of the {@code LockClient} bean, where there are several.
   *
   * @return the name of the bean; empty for the only or primary one
   */
  String client() default "";
}
