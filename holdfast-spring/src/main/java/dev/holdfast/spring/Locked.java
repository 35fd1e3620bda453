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
 * Runs a method under a distributed lock: for all calls in all processes that use the same store
 * and the same name, one at a time.
 *
 * <pre>{@code
 * @Locked("order:#{#orderId}")
 * @Transactional
 * public void pay(String orderId, Lease lease) { ... lease.fencingToken() ... }
 * }</pre>
 *
 * <p>The lock is taken before a transaction of the method begins and released after it has ended. A
 * thread that has a lock by this annotation takes it again without waiting. A parameter of type
 * {@link Lease} gets the lease when the caller gives null; anywhere else in the thread there is
 * {@link Locks#currentLease()}. When the lock is lost before the method ends, the call ends by
 * {@link LockLostException}, even if its transaction has committed: use {@link #fenced} to protect
 * database writes.
 *
 * <p>On a class it stands for all its public methods that have none of their own. A method that
 * returns a {@link java.util.concurrent.CompletionStage}, a {@code Mono} or a {@code Flux} holds
 * the lock until that ends. Only calls through the bean are locked, not those of the object to
 * itself: what can be seen of that at the start is warned of.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.TYPE})
public @interface Locked {

  /** How others are excluded. */
  enum Mode {
    /** Nobody else, reader or writer. */
    EXCLUSIVE,
    /** Writers: any number of readers run together. */
    READ,
    /** The same as {@link #EXCLUSIVE}, for the side that writes. */
    WRITE
  }

  /** What is done when somebody else holds the lock all the time. */
  enum IfBusy {
    /** {@link #SKIP} on methods that are {@code @Scheduled}, and {@link #THROW} on all others. */
    AUTO,
    /** Throws {@link LockNotAcquiredException}. */
    THROW,
    /**
     * Does nothing and returns null, an empty {@code Optional}, or an empty publisher. Refused at
     * the start on methods that return a primitive.
     */
    SKIP
  }

  /** What is done when the lock is lost while the method runs. */
  enum OnLost {
    /** The method goes on, and its call ends by {@link LockLostException}. */
    REPORT,
    /** As {@link #REPORT}, and its thread is interrupted at once. */
    INTERRUPT,
    /**
     * The method goes on, its call ends as it does, and the loss is logged: for methods whose every
     * write is checked by a guard, which refuses it if somebody else came in.
     */
    LOG
  }

  /**
   * The name, see {@link #name}.
   *
   * @return the template
   */
  @AliasFor("name")
  String value() default "";

  /**
   * The name of the lock: text with expressions <code>#{…}</code> of the Spring Expression Language
   * and placeholders <code>${…}</code>. Parameters are variables: <code>#{#orderId}</code>, or
   * <code>#{#p0}</code> for the first one; a bean has an {@code @} before its name; the object and
   * the method are <code>#{target}</code> and <code>#{method}</code>. A part that is null or empty
   * is refused.
   *
   * @return the template
   */
  @AliasFor("value")
  String name() default "";

  /**
   * How long a call waits for the lock: a duration such as {@code 500ms}, {@code 5s} or {@code
   * PT5S}, or a placeholder of one. {@code 0} does not wait.
   *
   * @return the wait; empty for the default, which is 0 on methods that are {@code @Scheduled}
   */
  String waitFor() default "";

  /**
   * A bound of the lease, which is then not renewed: whatever happens, others get the lock after
   * that time.
   *
   * @return a duration as for {@link #waitFor}; empty for a lease that is renewed until the method
   *     ends
   */
  @AliasFor("atMost")
  String lease() default "";

  /**
   * The same as {@link #lease}, the name that jobs know.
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
   * @return a duration as for {@link #waitFor}; empty for no such time
   */
  String atLeast() default "";

  /**
   * How others are excluded.
   *
   * @return the mode
   */
  Mode mode() default Mode.EXCLUSIVE;

  /**
   * Whether requests are served in strict order over all processes.
   *
   * @return true for strict order
   */
  boolean fair() default false;

  /**
   * What is done when somebody else holds the lock all the time, unless there is a {@link
   * #fallback}.
   *
   * @return what is done
   */
  IfBusy ifBusy() default IfBusy.AUTO;

  /**
   * A method of the same class that is called when somebody else holds the lock all the time. It
   * has the same parameters, or these and a {@link LockNotAcquiredException}, and a result that
   * fits.
   *
   * @return the name of the method; empty for none
   */
  String fallback() default "";

  /**
   * What is done when the lock is lost.
   *
   * @return what is done
   */
  OnLost onLost() default OnLost.REPORT;

  /**
   * Whether the database rejects this method's transactions once the lock is lost. Every JDBC or
   * JPA transaction that the method begins on its thread checks the fencing token before its first
   * statement, and the lease before it commits.
   *
   * <p>A rejected call throws {@link FencedRollbackException} if it has committed nothing, and
   * {@link PartialCommitException} otherwise, whatever {@link #onLost} says. A call that loses the
   * lock after its last commit returns normally, and the loss is logged. A combination that cannot
   * be fenced throws {@link LockedDeclarationException}, at startup where possible.
   *
   * @return true to fence the method's transactions
   */
  boolean fenced() default false;

  /**
   * The name of the {@code LockClient} bean, where there are several.
   *
   * @return the name of the bean; empty for the only or primary one
   */
  String client() default "";
}
