package dev.holdfast.spring.report;

import static dev.holdfast.spring.report.Rule.Frequency.EVERY_TIME;
import static dev.holdfast.spring.report.Rule.Frequency.IF_WARN_ON_UNPROXIED;
import static dev.holdfast.spring.report.Rule.Frequency.ONCE_PER_DETAILS;
import static dev.holdfast.spring.report.Rule.Frequency.ONCE_PER_PLACE;
import static dev.holdfast.spring.report.Rule.Severity.FAILS;
import static dev.holdfast.spring.report.Rule.Severity.FAILS_COMMIT;
import static dev.holdfast.spring.report.Rule.Severity.LOGS;
import static dev.holdfast.spring.report.Rule.Severity.LOGS_UNLESS_EXEMPT;
import static dev.holdfast.spring.report.Rule.Severity.REFUSES_COMMIT;

import dev.holdfast.spring.support.Switches;
import java.text.MessageFormat;
import java.util.Arrays;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The warnings about an application's code or setup. Each has a {@link Rule}, a {@link
 * MessageFormat} template, and a row in {@code docs/reference/spring-warnings.md}. In a template,
 * {@code {0}} is the place, and the details follow.
 */
public enum Warning {

  // Declarations.

  SELF_INVOCATION(
      new Rule(IF_WARN_ON_UNPROXIED, FAILS),
      "In {1}, {2} on an object of the same class: self-invocation bypasses the proxy and takes no"
          + " lock. Move the method to another bean, or call it through a @Lazy field of this bean''s"
          + " type"),
  UNREADABLE_CLASS(
      new Rule(IF_WARN_ON_UNPROXIED, LOGS_UNLESS_EXEMPT),
      "{1} cannot be checked for self-invocation, which would take no lock. Make this class file"
          + " readable as a resource: {2}"),
  UNPROXYABLE_METHOD(
      new Rule(IF_WARN_ON_UNPROXIED, FAILS),
      "{0} is @Locked and {1}, so it cannot be proxied: calls take no lock"),
  UNPROXIED_BEAN(
      new Rule(IF_WARN_ON_UNPROXIED, FAILS),
      "Bean ''{1}'' of {0} has @Locked methods and no proxy: calls take no lock. It was created too"
          + " early, as a dependency of a BeanPostProcessor, or it is final or not a Spring proxy"),
  TARGET_IN_CYCLE(
      new Rule(IF_WARN_ON_UNPROXIED, FAILS),
      "{0} takes no lock if a scheduler or listener container calls it. Bean ''{1}'' is in a"
          + " circular reference, and they cannot use its proxy, which does not forward {2}. Mark"
          + " the reference @Lazy. If that is a method, also make it public, not final, and part of the"
          + " bean''s interfaces if it is proxied by interface"),
  LIFECYCLE_CALLBACK(
      new Rule(IF_WARN_ON_UNPROXIED, FAILS),
      "{0} is @Locked and initializes or destroys its bean: Spring calls it without the proxy, and"
          + " that call takes no lock. Call it from another bean, or from an event listener"),
  TRANSACTION_OUTSIDE_LOCK(
      new Rule(EVERY_TIME, FAILS),
      "{0}: its transactions begin before their locks, and are committed after the release, so the"
          + " next holder may not see what they wrote. Give the lock advice a lower order than the"
          + " transaction advice"),
  SCHEDULE_WITHOUT_MINIMUM_HOLD(
      new Rule(EVERY_TIME, LOGS),
      "{0} is scheduled with fixedRate or fixedDelay and has no atLeast, so every instance runs it"
          + " in each period. Set atLeast to slightly less than the period, or to 0 if the lock"
          + " should only prevent overlapping runs"),
  DUPLICATES_DELAYED(
      new Rule(ONCE_PER_PLACE, LOGS),
      "{0} has atLeast and no waitFor, so a duplicate call waits up to {1} for the minimum hold to"
          + " end, and runs too if it does. Set waitFor to 0 to reject duplicates, or to another"
          + " time to confirm that they should wait"),
  INHERITED_READ_ONLY(
      new Rule(ONCE_PER_PLACE, LOGS_UNLESS_EXEMPT),
      "{0} is fenced and exclusive, but inherits readOnly from the @Transactional of its class."
          + " JPA does not store what a read-only transaction changes. Put @Transactional on the"
          + " method, with readOnly = true only if that transaction does not write"),
  LAZY_RESULT(
      new Rule(ONCE_PER_PLACE, FAILS),
      "{0} returns a {1}. If that is lazy, its work runs after the lock is released; return a"
          + " finished result, such as a List"),
  ASYNCHRONOUS_RESULT(
      new Rule(ONCE_PER_PLACE, FAILS),
      "{0} has returned a {1}, whose work runs after the lock is released; declare a"
          + " CompletableFuture, Mono, Flux or Flow as the return type of a @Locked method"),
  COLLECTION_IN_NAME(
      new Rule(ONCE_PER_PLACE, FAILS),
      Warning.IN_NAME
          + "{3}is a collection, which forms one name, so calls with overlapping collections do not"
          + " exclude each other. To lock each element, write names = \"product:#'{'#ids'}'\""
          + Warning.RENAMES_LOCK),
  AMBIGUOUS_NAME(new Rule(ONCE_PER_PLACE, FAILS), Warning.IN_NAME + "{3}" + Warning.RENAMES_LOCK),

  // Other advice.
  RETRY_INSIDE_LOCK(
      new Rule(EVERY_TIME, LOGS),
      "{0} is retried inside its lock, so a busy lock is not retried and a lost one is not acquired"
          + " again. {1}"),
  RESILIENCE4J_RETRY_INSIDE_LOCK(
      new Rule(ONCE_PER_PLACE, LOGS_UNLESS_EXEMPT),
      "{0} has @Retry inside its lock, so a busy or lost lock is not acquired again. Move that"
          + " annotation to a caller in another bean"),
  TIME_LIMITER_INSIDE_LOCK(
      new Rule(ONCE_PER_PLACE, FAILS),
      "{0} has @TimeLimiter inside its lock, so its work continues unlocked after a timeout. Move"
          + " that annotation to a caller in another bean"),
  FALLBACK_INSIDE_LOCK(
      new Rule(ONCE_PER_DETAILS, LOGS_UNLESS_EXEMPT),
      "{0} has @{1} inside its lock, so its fallback cannot handle that lock''s failures. Move that"
          + " annotation to a caller in another bean"),
  RETRY_BLOCKED(
      new Rule(ONCE_PER_PLACE, LOGS_UNLESS_EXEMPT),
      "{0} is retried outside its lock, so no further attempt can run until atLeast has passed."
          + " Retry inside the method instead, with a RetryTemplate or retryWhen. Replace any"
          + " @Transactional with a transaction inside each attempt"),
  /** This fails, because the busy lock also hides the publisher's own failure. */
  REACTIVE_RETRY_BLOCKED(new Rule(ONCE_PER_PLACE, FAILS), RETRY_BLOCKED.template),
  RETRY_REPEATS_COMMIT(
      new Rule(ONCE_PER_DETAILS, FAILS),
      "{0} is retried after a {1}, which can repeat committed writes. Add that exception to the"
          + " retry''s {2}, or list it among those to retry if the method is idempotent"),

  // Transactions.

  EARLY_RELEASE(
      new Rule(ONCE_PER_PLACE, FAILS_COMMIT),
      "{0} is called within a transaction, and its lock is released before that is committed: the"
          + " next holder may not see what was written. Acquire the lock outside the transaction"),

  EARLY_UNLOCK(
      new Rule(ONCE_PER_PLACE, FAILS_COMMIT),
      "{0} releases a lock before its transaction is committed ({2}): the next holder may not see"
          + " what was written. "
          + Warning.USE_GET_LOCK
          + " A lock that protects no rows needs no change"),

  UNCOMMITTED_WRITES(
      new Rule(ONCE_PER_PLACE, REFUSES_COMMIT),
      "{0} may have written under a lock, and releases it before its transaction is committed ({2}). The"
          + " next holder could overwrite that, so the commit is refused. "
          + Warning.USE_GET_LOCK),

  WRITES_BEFORE_FUTURE(
      new Rule(ONCE_PER_PLACE, REFUSES_COMMIT),
      "{0} may have written in its caller''s transaction ({1}), but returns a future, whose lock can"
          + " end before that is committed. The next holder could overwrite the write, so the commit is"
          + " refused. Call it outside the transaction, or return the result itself. If the lock"
          + " protects no rows, declare release = AFTER_METHOD"),

  OLD_SNAPSHOT_WRITE(
      new Rule(ONCE_PER_PLACE, REFUSES_COMMIT),
      "{0} has read rows that may be older than lock ''{1}'', so the write that follows is rolled"
          + " back. Its transaction took its snapshot before the lock, at REPEATABLE READ. "
          + Warning.LOCK_FIRST),

  DEFAULT_RELEASE_IGNORED(
      new Rule(ONCE_PER_PLACE, LOGS),
      "{0} is asynchronous, so its lock is released when its work ends, and not after its"
          + " caller''s transaction as holdfast.default-release says. Acquire the lock outside any"
          + " such transaction, and declare release = AFTER_METHOD to confirm"),
  STALE_SNAPSHOT(
      new Rule(ONCE_PER_PLACE, FAILS_COMMIT),
      "{0} acquires a lock inside a transaction at REPEATABLE READ or SERIALIZABLE{1}. If that has"
          + " read before, it keeps its older snapshot, and can overwrite what the previous holder"
          + " wrote. "
          + Warning.LOCK_FIRST),

  // Kotlin. Correct programs can cause these, so they do not fail in strict mode.

  KOTLIN_SELF_INVOCATION(
      new Rule(IF_WARN_ON_UNPROXIED, LOGS_UNLESS_EXEMPT),
      "In {1}, {2} calls {3} on this: self-invocation bypasses the proxy and takes no lock. Move"
          + " the function to another bean"),
  UNPROXYABLE_FUNCTION(
      new Rule(IF_WARN_ON_UNPROXIED, LOGS_UNLESS_EXEMPT),
      "{1}.{2} is @Locked and {3}, so it cannot be proxied: calls take no lock. Make it an open"
          + " function of a bean"),
  UNLOCKED_BRIDGE(
      new Rule(IF_WARN_ON_UNPROXIED, LOGS_UNLESS_EXEMPT),
      "{1}.{2} is @Locked, but calls through its generic supertype take no lock: Spring cannot"
          + " match an override that has a value class, such as an id or Result, to the generic"
          + " function. Move the work and its annotations, including any @Transactional, to a"
          + " function of another bean. For most overrides of an interface, it is enough to compile"
          + " with Kotlin 2.4 or later"),
  UNINHERITED_ANNOTATION(
      new Rule(IF_WARN_ON_UNPROXIED, LOGS_UNLESS_EXEMPT),
      "{1}.{2} overrides a generic @Locked function with a primitive or a value class, so it does"
          + " not inherit the annotation, and can run without the lock. Repeat @Locked and any"
          + " @Transactional on the override"),
  DEFAULT_BEFORE_LOCK(
      new Rule(IF_WARN_ON_UNPROXIED, LOGS_UNLESS_EXEMPT),
      "A default argument of {1}.{2} calls {3} before the lock is acquired. If that reads what the"
          + " lock protects, move the call into the function"),
  SUSPENDING_RESULT(
      new Rule(ONCE_PER_PLACE, LOGS_UNLESS_EXEMPT),
      "{0} returns a suspend lambda, which runs after the lock is released; return its result"),
  CALLERS_SCOPE(
      new Rule(ONCE_PER_PLACE, LOGS_UNLESS_EXEMPT),
      "{0} receives a CoroutineScope. A coroutine that it launches there can run after the lock is"
          + " released; use coroutineScope in a suspend function instead"),
  SKIP_WITHOUT_NULL(
      new Rule(ONCE_PER_PLACE, LOGS_UNLESS_EXEMPT),
      "{0} returns null if it is skipped, but its result is not nullable. A Result then counts as"
          + " a success. Make the result nullable, or use ifBusy = THROW"),
  COROUTINE_IN_TRANSACTION(
      new Rule(ONCE_PER_PLACE, LOGS_UNLESS_EXEMPT),
      "{0} is called on a thread with an open transaction, which cannot keep a coroutine''s lock"
          + " until the commit: the next holder may not see what was written. Acquire the lock"
          + " outside the transaction"),
  VALUE_CLASS_IN_NAME(
      new Rule(ONCE_PER_PLACE, LOGS_UNLESS_EXEMPT),
      Warning.IN_NAME
          + "uses the value class {3}, which has two texts. A parameter or property usually gives its"
          + " bare value. A collection, a nullable or generic type, or a string template can give"
          + " its toString(), which names another lock. Override toString() to return the"
          + " value''s text, or pass plain values. That renames every lock with the second text,"
          + " also inside a data class, so for one rolling deploy, lock both the old and the new"
          + " name there. Check other uses of toString() too, such as cache keys"),
  SHIFTED_PARAMETER(
      new Rule(ONCE_PER_PLACE, LOGS_UNLESS_EXEMPT),
      "{0}: #{1} in the lock''s name ''{2}'' may be another parameter than you expect, because"
          + " Kotlin passes a receiver or context parameters first. Write #root.args[N], where N"
          + " counts those too. If that renames the lock, list both forms in names for one rolling"
          + " deploy"),

  // Fencing.

  GUARD_TABLE_MISSING(
      new Rule(EVERY_TIME, LOGS),
      "The guard table {0} is missing in database ''{1}'', so fenced methods cannot write there."
          + " Create it with a migration, or set holdfast.jdbc.initialize-schema=always"),
  UNPROXIED_DATA_SOURCE(
      new Rule(ONCE_PER_PLACE, LOGS),
      "A data source of {1} has no fencing proxy. Transaction manager beans and JdbcTemplate are"
          + " fenced, but connections taken from it directly are not. {2}"),
  UNOBSERVABLE_POOL(new Rule(EVERY_TIME, LOGS), "A method that uses {0} cannot be fenced: {1}"),
  PROBE_FAILED(
      new Rule(EVERY_TIME, LOGS), "A statement that fenced writes need has failed on {0}: {1}"),
  UNOBSERVABLE_MANAGER(
      new Rule(EVERY_TIME, LOGS),
      "The transaction manager {0} accepts no listener, so its commits are fenced only if it uses"
          + " a data source bean"),
  UNSUPPORTED_DATABASE(
      new Rule(EVERY_TIME, LOGS), "Fenced methods can read from {0}, but cannot write to it"),
  NOTHING_FENCED(
      new Rule(ONCE_PER_PLACE, LOGS),
      "{0} is fenced, but none of its calls so far has run a fenced JDBC statement."
          + " Writes through MongoDB, Redis, R2DBC or another thread are not fenced; protect them"
          + " with a guard"),

  // Reactive calls.

  EARLY_REACTIVE_RELEASE(
      new Rule(ONCE_PER_PLACE, FAILS),
      "{0} is called within a transaction, and its lock is released before that is committed: the"
          + " next holder may not see what was written. A reactive transaction cannot keep a lock,"
          + " so acquire the lock around the transaction"),
  /** It does not fail, because code that unlocks before it yields the thread is correct. */
  SHARED_THREAD(
      new Rule(ONCE_PER_PLACE, LOGS_UNLESS_EXEMPT),
      "{0} takes a lock from getLock on thread {1}, which many requests share. This lock belongs to"
          + " the thread, so it does not exclude those that run there before the unlock. Put @Locked"
          + " on a method that returns the Mono or Flux, or run the code from lock to unlock as one"
          + " task on a thread that may block"),
  UNPROXIED_CONNECTION_FACTORY(
      new Rule(EVERY_TIME, LOGS),
      "The R2DBC connection factory ''{0}'' ({1}) cannot be proxied, so a lock is released without"
          + " waiting for its cancelled statements. Wrap it in a ConnectionPool, and use only that"),
  STATEMENT_OUTLASTS_LOCK(
      new Rule(EVERY_TIME, LOGS),
      "A cancelled R2DBC statement has not ended after {0}. Its lock is released, and the statement"
          + " may still take effect; see holdfast.cancellation-timeout"),
  REQUEST_CANCELLED_UNDER_LOCK(
      new Rule(EVERY_TIME, LOGS),
      "Cancelled a request that still held a lock {0} after its client had disconnected. A write in"
          + " flight may take effect after the release; see holdfast.cancellation-timeout"),

  // JPA.

  UNSUPPORTED_JPA_PROVIDER(
      new Rule(ONCE_PER_PLACE, FAILS_COMMIT),
      "{0} is called with an open persistence context of {1}, which cannot be refreshed: that needs"
          + " Hibernate 6.3 to 7. Entities loaded before the lock may be stale, and updates may be"
          + " lost. Set spring.jpa.open-in-view=false and acquire the lock outside the transaction,"
          + " or declare refreshEntities = false and call EntityManager.refresh in the method"),
  UNOBSERVABLE_HIBERNATE(
      new Rule(ONCE_PER_PLACE, LOGS),
      "Holdfast cannot observe this version of Hibernate ({1}). Each locked call now rereads all"
          + " loaded entities, which replaces values that a native query computed, and fails if it"
          + " cannot. Upgrade Holdfast, or load entities only inside the lock"),
  LOCKED_IN_ENTITY_LISTENER(
      new Rule(ONCE_PER_PLACE, FAILS),
      "{0} is called from an entity listener, where entities cannot be refreshed. Those loaded"
          + " before the lock may be stale, and updates may be lost. Acquire the lock first"),
  ENTITY_NOT_REREAD(
      new Rule(ONCE_PER_PLACE, LOGS),
      "A {0} that was loaded before a lock is left as it is and may be stale: a native query"
          + " computed it, or its row is not visible. If it is changed under the lock, load it"
          + " there; if it is never changed, declare it @Immutable"),
  MANY_ENTITIES_REREAD(
      new Rule(ONCE_PER_PLACE, LOGS),
      "A query under a lock rereads {1} entities, such as {0}, that were loaded before the lock. In"
          + " a loop, pass the entity, find it by id, or load only ids beforehand"),
  UNSAVED_ENTITY(
      new Rule(ONCE_PER_PLACE, FAILS),
      "{0} has changed the entity {1} outside a transaction, and has not saved it through its"
          + " thread''s EntityManager under the lock. Add @Transactional to a @Locked method, or"
          + " inTransaction to a HoldfastTemplate call"),
  DISCARDED_CHANGE(
      new Rule(ONCE_PER_PLACE, LOGS_UNLESS_EXEMPT),
      "{0} has {1} under a lock, but no read-write transaction has stored that under the lock. The"
          + " change was discarded, because a later transaction could store it without the lock."
          + " Add @Transactional to a @Locked method, or inTransaction to a HoldfastTemplate call."
          + " With getLock, call a @Transactional method of another bean before the unlock."
          + " In a commit callback, use the propagation REQUIRES_NEW."
          + " An exemption can lose updates, unless the entity has a @Version or is never saved"),
  DETACHED_ARGUMENT(
      new Rule(ONCE_PER_DETAILS, FAILS),
      "{0} receives a {1} that is not managed and has no @Version. If it was loaded before the"
          + " lock, saving it overwrites what other holders have written since. Pass its id, and"
          + " load it in the method"),

  // Properties.

  UNKNOWN_PROPERTY(new Rule(EVERY_TIME, LOGS), "The property {0} is unknown and ignored.{1}"),
  SECRET_IN_PROPERTY_NAME(
      new Rule(EVERY_TIME, LOGS),
      "The property {0}*** is unknown and ignored. If you meant {0}, put ''='' after the name."),
  DURATION_WITHOUT_UNIT(
      new Rule(EVERY_TIME, LOGS),
      "{0}={1} has no unit and means {1} milliseconds. Write {1}s for seconds, or {1}ms."),
  SWITCH_STAYS_ON(
      new Rule(EVERY_TIME, LOGS),
      "{0} is ''{1}'', which counts as true. To turn it off, write false without spaces."),
  SUSPECT_KEY_PREFIX(
      new Rule(EVERY_TIME, LOGS),
      "holdfast.key-prefix {0}. That is part of every lock name. Instances with different prefixes"
          + " do not exclude each other, so stop all of them before you change it."),
  OVERRIDDEN_OPTION(
      new Rule(EVERY_TIME, LOGS),
      "{0} overrides the option {1} in the address of the lock store. Remove one of them.{2}"),
  STORE_ON_LOCALHOST(
      new Rule(EVERY_TIME, LOGS),
      "No host is configured for the lock store, so Holdfast uses localhost ({0}), which instances"
          + " on other hosts do not share. Name the host in holdfast.url or spring.data.redis.host;"
          + " spring.redis.* and Redisson''s settings do not apply."),
  REDIS_DATABASE_IGNORED(
      new Rule(ONCE_PER_PLACE, FAILS),
      "{0}.{1} names database {2}, but the locks are in database {3}, so instances that use this"
          + " number do not share them. To keep them there, name database {3} in both {0}.database"
          + " and any {0}.url, or in holdfast.url"),
  REDIS_CLIENT_GUESSED(
      new Rule(EVERY_TIME, LOGS),
      "Jedis and Lettuce are both on the class path, and Holdfast cannot tell whether Lettuce is"
          + " there only for its locks. Spring Data Redis will use {1}. Set {0} to jedis or lettuce"
          + " to choose, which also removes this warning."),
  REDISSON_NOT_EXCLUDED(
      new Rule(EVERY_TIME, FAILS),
      "Holdfast and the RedissonClient ''{0}'' can hold the same lock at once: {1}. If no process"
          + " locks through Redisson, set holdfast.redis.layout=native to end this warning.");

  private static final String USE_GET_LOCK =
      "In place of {1}, use a lock from HoldfastTemplate.getLock, whose unlock waits for the commit."
          + " It adds any holdfast.key-prefix; the full name must stay the same. Lock before the"
          + " transaction''s first statement, or run it at READ_COMMITTED.";

  private static final String LOCK_FIRST =
      "Acquire the lock before its first statement or outside it, or give the caller"
          + " @Transactional(isolation = READ_COMMITTED). "
          + Switches.READ_COMMITTED_POOL;

  private static final String IN_NAME = "{0}: #'{'{1}'}' in the lock''s name ''{2}'' ";

  /** The last two sentences cover the values that {@code names} would expand or reject. */
  private static final String RENAMES_LOCK =
      ". That can rename the lock, so for one rolling deploy, list both the old and the new form in"
          + " names. If the old name prints a collection, an Optional or an object with a null field,"
          + " append .toString() there. If it concatenates such values or missing ones, let a bean"
          + " method return its exact text";

  @SuppressWarnings("ImmutableEnumChecker") // A record of two enums.
  final Rule rule;

  final String template;

  Warning(Rule rule, String template) {
    this.rule = rule;
    this.template = template;
  }

  /** The message, for example for an exception. */
  public String format(Object place, @Nullable Object... details) {
    return MessageFormat.format(
        template, Stream.concat(Stream.of(place), Arrays.stream(details)).toArray());
  }
}
