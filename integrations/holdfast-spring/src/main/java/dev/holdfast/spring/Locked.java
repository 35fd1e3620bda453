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
 * public void pay(long orderId, Lease lease) { ... lease.fencingToken() ... }
 * }</pre>
 *
 * <p>The lock is acquired before the method's transaction begins, and released after it ends. If
 * the caller begins the transaction, see {@link #release}. Nested annotated calls on one thread are
 * reentrant. A {@link Lease} parameter receives the lease if the caller passes null; {@link
 * Locks#currentLease()} also returns it.
 *
 * <p>A JDBC write on the method's thread commits before the next holder reads, or not at all. If
 * the lock is lost before the method ends, the call throws {@link LockLostException}, whose message
 * says whether an earlier commit stays. Use {@link #fenced} if the method reads from a replica, or
 * if the store can have two primaries.
 *
 * <p>On a class, it applies to all public methods without their own annotation. Self-invocation and
 * private, static or final methods bypass the proxy and take no lock. Most detectable cases fail
 * startup. Spring's calls to initialize or destroy the bean take no lock either, and cause a
 * warning.
 *
 * <p>A method that returns a {@link java.util.concurrent.CompletionStage}, {@code Mono} or {@code
 * Flux} holds the lock until that completes. Each subscription acquires the lock again, and is not
 * reentrant. Cancelling a future releases the lock but does not stop its worker, which should check
 * the future or the lease. With {@code holdfast-kotlin}, a {@code suspend} function and a {@code
 * Flow} hold the lock to their end too.
 *
 * <p>Other results whose work runs later fail startup, also inside a {@code ResponseEntity}, {@code
 * Optional}, future or {@code Mono}: a {@code Future} without {@code @Async}, other publishers, the
 * types of RxJava and Mutiny, {@code Callable}, {@code DeferredResult}, {@code WebAsyncTask},
 * {@code StreamingResponseBody} and emitters. Annotate a method that the work calls instead. A
 * result that may be lazy, such as a {@code Stream}, {@code Iterator} or {@code Supplier}, causes a
 * warning.
 *
 * <p>Spring Retry's {@code @Retryable} runs outside the lock, so that each attempt acquires it
 * again. All retries of a bean stay inside the lock, with a warning at startup, if:
 *
 * <ul>
 *   <li>a retryable method has {@link #atLeast}, so that a new attempt would find the lock held;
 *   <li>a policy covers {@link LockLostException} or {@link PartialCommitException} without naming
 *       it, and so would repeat a call that has committed;
 *   <li>the bean has a {@code @Recover} method, which would run without the lock, and no {@code
 *       retryFor} names a lock exception; or
 *   <li>an explicit order of either advice puts them there.
 * </ul>
 *
 * <p>Spring Framework's own {@code @Retryable} always runs outside the lock. Startup warns if it
 * can repeat a committed call, or if {@link #atLeast} blocks its retries.
 *
 * @see HoldfastTemplate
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
     * at startup if the method returns a primitive, or is a {@code suspend} function whose result
     * is neither nullable nor {@code Unit}.
     */
    SKIP
  }

  /** What to do if the lock is lost while the method runs. */
  enum OnLost {
    /**
     * The method continues, but its JDBC writes do not commit. The call throws {@link
     * LockLostException}. A {@code suspend} function or {@code Flow} is cancelled instead of
     * continuing.
     */
    REPORT,
    /**
     * Like {@link #REPORT}, but also interrupts the method's thread immediately. Rejected at
     * startup if the method suspends, or returns a future, publisher or flow.
     */
    INTERRUPT,
    /**
     * The loss is only logged, and writes still commit. For methods whose writes are all protected
     * by a fencing-token check.
     */
    LOG
  }

  /** When to release a lock that was acquired inside the caller's transaction. */
  enum Release {
    /**
     * When the caller's transaction ends if the method may have written in it, and otherwise when
     * the method ends. {@link ReleaseSettings} can select one of the others instead.
     */
    DEFAULT,
    /** When the method ends, so the next holder may not see its uncommitted writes. */
    AFTER_METHOD,
    /**
     * When the caller's transaction has committed or rolled back. If the caller has none, when the
     * method ends. A caller that reads before the lock must run at READ COMMITTED, or a write that
     * follows a query of its older snapshot is refused.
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
   * The target object and the method are <code>#{target}</code> and <code>#{method}</code>.
   * Parameter names need the compiler flag {@code -parameters}. Mistakes are reported at startup
   * where possible, and otherwise by the first call.
   *
   * <p>A call throws {@link IllegalArgumentException} if a value is null, blank, or an empty
   * collection or {@code Optional}. It does so too for an array, an object without its own {@code
   * toString}, and a {@code Set.of} or {@code Map.of} with several entries, whose text varies
   * between equal values.
   *
   * <p>Ambiguous values are rejected in a {@linkplain #fenced fenced} method and in {@link #names},
   * and otherwise cause a warning: a present {@code Optional}, another unsorted set or map, a
   * record with a null field, and a null or empty operand or element beside one with a value.
   *
   * <p>These rules also apply to the elements of a collection, and to the operands of {@code +},
   * {@code concat}, {@code format}, {@code formatted}, {@code join} and {@code valueOf}, where an
   * array counts as its elements. Operands are evaluated again for the check, so avoid side
   * effects. The result of {@code toString()} is text, but if it is called on a parameter or its
   * field, such a value causes a warning. Operands inside a projection, or in an expression of
   * {@link #names} that yields a collection, are not checked. One that calls a bean or precedes
   * {@code ?:} may not be either.
   *
   * <p>Values that have several forms cause a warning, and fail only in strict mode: a {@code
   * Date}, {@code Calendar}, {@code XMLGregorianCalendar}, {@code OffsetDateTime}, {@code
   * ZonedDateTime}, {@code OffsetTime}, {@code BigDecimal} or {@code InetAddress} that the
   * expression does not normalize, and a hash code that varies, such as an enum's. These and
   * unsorted sets are also found in fields that an object prints as {@code field=value}, as records
   * do.
   *
   * <p>Of any other method, such as a bean's or a formatter's, only the result is checked. Names
   * are compared exactly, whatever the database's collation.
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
   * product:#{#ids}</code>. A call needs 1 to 1,024 different names. Read their tokens with {@link
   * Lease#fencingToken(String)}.
   *
   * <p>A template may contain one collection or array; convert another {@code Iterable}, such as a
   * Kotlin range, to a list. All other attributes apply to each name. A nested call reenters the
   * names that its thread holds and acquires the rest, which can depart from the sorted order.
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
   * <p>Calls are served in FIFO order, and a nested call reuses its caller's permit. If the store
   * has another total, it is replaced under the lock {@code NAME:permits}; that wait counts toward
   * {@link #waitFor}.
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
   * <p>If the method ends in time and {@link Release#AFTER_TRANSACTION a transaction keeps the
   * lock}, the lease is extended until that transaction ends, for up to 10 minutes after the
   * method. A process that crashes or pauses still loses the lock within the lease time. A lease
   * time below 100 ms is not extended, nor is that of an unfenced method with {@link OnLost#LOG}.
   *
   * @return a duration as for {@link #waitFor}; empty for a lease that is renewed until the method
   *     ends
   */
  @AliasFor("atMost")
  String lease() default "";

  /**
   * The maximum hold time, as for a scheduled job. Like {@link #lease}, but a hard limit: it is not
   * extended for a transaction that keeps the lock, so it must last until the commit. Use only one
   * of the two.
   *
   * @return a duration as for {@link #waitFor}; empty for no limit
   */
  @AliasFor("lease")
  String atMost() default "";

  /**
   * The minimum hold time, counted from the acquisition, so that other instances do not repeat a
   * short job. The call returns when the method ends. The store keeps the lock for the remaining
   * time, even if this process exits or crashes. To reject duplicate calls rather than delay them,
   * also set {@link #waitFor} to 0.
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
   * compatible return type. It runs without the lock, without fencing and without a transaction of
   * its own. The fallback of a {@code suspend} function must suspend too.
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
   * When to release the lock if the caller has an open transaction. While that transaction keeps
   * the lock, later calls reenter it, and a lost lease prevents the commit unless {@link #onLost}
   * is {@link OnLost#LOG}. A read lock cannot be upgraded. {@link Release#AFTER_TRANSACTION} is
   * rejected at startup for asynchronous and reactive methods, if all transaction managers are
   * reactive, and for a fenced method that suspends its caller's transaction. Any other fenced
   * method needs it to join its caller's transaction.
   *
   * <p>At REPEATABLE READ, a transaction that has read before the call keeps its older snapshot. If
   * it queries that under the lock and then writes, its commit throws {@link
   * LockedDeclarationException}. A call of a {@linkplain #fenced fenced} method is refused at once,
   * also at SERIALIZABLE.
   *
   * <p>A fenced call is also refused if its caller's transaction is read-only and has run a
   * statement, uses a data source without a proxy, or is one of several managers' transactions.
   * Otherwise its token is also checked when the caller's transaction commits, and {@link
   * FencingTimeouts#idleTimeout} applies until then. With several locks, the loss of an earlier
   * call's lock may show only at that commit.
   *
   * @return the policy
   */
  Release release() default Release.DEFAULT;

  /**
   * Whether the database checks the lock's token, which also covers lagging replicas and a store
   * with two primaries. That needs every caller of the name to be fenced. Fenced and unfenced
   * callers still wait for each other's commits.
   *
   * <p>Before the first JDBC statement on the method's thread, the fencing token is recorded in the
   * lock's guard row, a database row that stores the lock's highest token. Both the token and the
   * lease are checked before every commit. If the SQL store keeps the lock in the same database,
   * the lock's own row is checked, and no guard row is needed.
   *
   * <p>A rejected call throws {@link FencedRollbackException} if it has committed no JDBC write,
   * and {@link PartialCommitException} otherwise, regardless of {@link #onLost}. Other effects,
   * such as writes to MongoDB or on other threads, are neither fenced nor undone. A call that loses
   * the lock after its last commit returns normally, and the loss is logged. If the wait for the
   * guard row exceeds {@link FencingTimeouts#maxWait}, the call throws {@link
   * LockNotAcquiredException}, and no fallback runs. A configuration that cannot be fenced causes a
   * {@link LockedDeclarationException}, at startup where possible.
   *
   * <p>The commit of a table id generator is checked too, but does not make a later rollback
   * partial. A schema switch inside a read-only transaction is refused if the new schema has its
   * own guard table; call {@code Connection.setSchema} before the first statement instead.
   *
   * @return true to fence the method's transactions
   */
  boolean fenced() default false;

  /**
   * Whether entities that Hibernate or MyBatis has cached on this thread are reloaded once the lock
   * is acquired. Disable this only for a method that uses none of those entities: with
   * open-in-view, a stale entity can overwrite what the previous holder wrote.
   *
   * <p>Entities stay managed, and their {@code @PostLoad} callbacks run again. The caller's
   * unflushed changes are merged, not flushed. The call throws Spring's {@code
   * ObjectOptimisticLockingFailureException} before the method runs if the caller and another
   * holder changed the same attribute, the {@code @Version} of a changed entity has moved, or the
   * row of a changed entity or an argument is gone. A rollback detaches all entities; a retry with
   * the failed call's argument receives the current entity instead. MyBatis's cache is cleared.
   *
   * <p>With more than 100 loaded entities, only the first call reloads them all. Later calls reload
   * an entity that the method receives or finds by id, with its loaded collections and up to 100
   * entities that it leads to. A JPQL or criteria query in a transaction reloads all loaded
   * entities of its tables, which is slow in a loop. Any other entity is compared with its row only
   * if the method changes it, and the flush throws if it was stale.
   *
   * <p>The same comparison covers an entity that cannot be reloaded faithfully:
   *
   * <ul>
   *   <li>One from a native query, unless that selects only plain columns of the entity's own
   *       table. It is reloaded if its {@code @Version} has moved. Without a version, a computed
   *       value looks like another holder's update at the flush: the row's value is kept, and
   *       changing that attribute is a conflict. Streamed results and those of stored procedures
   *       are not recognized as computed.
   *   <li>On PostgreSQL, one whose row is missing from a view or under row-level security, because
   *       the method's transaction may set a tenant that reveals it.
   * </ul>
   *
   * <p>A row that {@code @SQLRestriction} hides counts as deleted only if it has changed. Nothing
   * is reloaded for a method that suspends or returns a publisher or flow.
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
