package dev.holdfast.spring.support;

import java.lang.System.Logger.Level;
import java.text.MessageFormat;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The warnings about an application's code or setup. Each has a logger, named within {@code
 * dev.holdfast.spring}, and a {@link MessageFormat} template. Thread-safe.
 *
 * <p>Only those about calls that bypass the proxy, such as {@link #SELF_INVOCATION}, can be turned
 * off everywhere, with {@code holdfast.spring.warn-on-unproxied}. {@link StrictMode} turns some
 * into failures, and silences those of exempt places.
 */
public enum Warning {

  // Declarations.

  SELF_INVOCATION(
      "intercept.LockedChecks",
      "In {0}, {1} on an object of the same class: self-invocation bypasses the proxy and takes no"
          + " lock. Move the method to another bean"),
  UNREADABLE_CLASS(
      "intercept.LockedChecks",
      "{0} cannot be checked for self-invocation, which would take no lock. Make this class file"
          + " readable as a resource: {1}"),
  UNPROXYABLE_METHOD(
      "intercept.LockedChecks",
      "{0} is @Locked and {1}, so it cannot be proxied: calls take no lock"),
  UNPROXIED_BEAN(
      "intercept.LockedChecks",
      "Bean ''{0}'' of {1} has @Locked methods and no proxy: calls take no lock. It was created too"
          + " early, as a dependency of a BeanPostProcessor, or it is final or not a Spring proxy"),
  TARGET_IN_CYCLE(
      "intercept.LockedChecks",
      "{0} takes no lock if a scheduler or listener container calls it. Bean ''{1}'' is in a"
          + " circular reference, and they cannot use its proxy, which does not forward {2}. Mark"
          + " the reference @Lazy. If that is a method, also make it public, not final, and part of the"
          + " bean''s interfaces if it is proxied by interface"),
  LIFECYCLE_CALLBACK(
      "intercept.LockedChecks",
      "{0} is @Locked and initializes or destroys its bean: Spring calls it without the proxy, and"
          + " that call takes no lock. Call it from another bean, or from an event listener"),
  TRANSACTION_OUTSIDE_LOCK(
      "intercept.LockedChecks",
      "{0}: its transactions begin before their locks, and are committed after the release, so the"
          + " next holder may not see what they wrote. Give the lock advice a lower order than the"
          + " transaction advice"),
  SCHEDULE_WITHOUT_MINIMUM_HOLD(
      "intercept.LockedChecks",
      "{0} is scheduled with fixedRate or fixedDelay and has no atLeast, so every instance runs it"
          + " in each period. Set atLeast to slightly less than the period, or to 0 if the lock"
          + " should only prevent overlapping runs"),
  DUPLICATES_DELAYED(
      "intercept.LockedChecks",
      "{0} has atLeast and no waitFor, so a duplicate call waits up to {1} for the minimum hold to"
          + " end, and runs too if it does. Set waitFor to 0 to reject duplicates, or to another"
          + " time to confirm that they should wait"),
  INHERITED_READ_ONLY(
      "intercept.LockedChecks",
      "{0} is fenced and exclusive, but inherits readOnly from the @Transactional of its class."
          + " JPA does not store what a read-only transaction changes. Put @Transactional on the"
          + " method, with readOnly = true only if that transaction does not write"),
  /** Other advice that does not do what its annotation suggests. */
  ADVICE_ORDER("intercept.RetryOrder", "{0} {1}"),
  /** Other advice that can lose or repeat an update, or run work without the lock. */
  UNSAFE_ADVICE("intercept.RetryOrder", "{0} {1}"),
  RETRY_INSIDE_LOCK(
      "intercept.RetryOrder",
      "{0} is retried inside its lock, so a busy lock is not retried and a lost one is not acquired"
          + " again. {1}"),
  LAZY_RESULT(
      "intercept.DeferredWork",
      "{0} returns a {1}. If that is lazy, its work runs after the lock is released; return a"
          + " finished result, such as a List"),
  ASYNCHRONOUS_RESULT(
      "intercept.DeferredWork",
      "{0} has returned a {1}, whose work runs after the lock is released; declare a"
          + " CompletableFuture, Mono, Flux or Flow as the return type of a @Locked method"),
  COLLECTION_IN_NAME(
      "intercept.LockName",
      "{0}is a collection, which forms one name, so calls with overlapping collections do not"
          + " exclude each other. To lock each element, write names = \"product:#'{'#ids'}'\""
          + Warning.RENAMES_LOCK),
  AMBIGUOUS_NAME("intercept.LockName", "{0}{1}" + Warning.RENAMES_LOCK),

  // Transactions.

  EARLY_RELEASE(
      "intercept.OpenTransactions",
      "{0} is called within a transaction, and its lock is released before that is committed: the"
          + " next holder may not see what was written. {1}"),
  EARLY_UNLOCK(
      "intercept.OpenTransactions",
      "{0} releases a lock before its transaction is committed ({2}): the next holder may not see"
          + " what was written. Acquire the lock outside the transaction, with HoldfastTemplate, which"
          + " adds any holdfast.key-prefix; the full name must stay the same. Or run the transaction"
          + " at READ_COMMITTED, and lock with Locks.acquireForTransaction(client, name, wait) in"
          + " place of {1}. That also rereads JPA entities and clears MyBatis''s session cache. A"
          + " lock that protects no rows needs neither change"),
  RELEASE_IN_CALLBACK(
      "intercept.OpenTransactions",
      "{0} has a commit callback whose lock is released before its writes are committed. {1}"),
  DEFAULT_RELEASE_IGNORED(
      "intercept.OpenTransactions",
      "{0} is asynchronous, so its lock is released when its work ends, and not after its"
          + " caller''s transaction as holdfast.default-release says. Acquire the lock outside any"
          + " such transaction, and declare release = AFTER_METHOD to confirm"),
  STALE_SNAPSHOT(
      "intercept.OpenTransactions",
      "{0} acquires a lock inside a transaction at REPEATABLE READ or SERIALIZABLE. If that has"
          + " read before, it keeps its older snapshot, and can overwrite what the previous holder"
          + " wrote. Acquire the lock outside the transaction, or give the caller"
          + " @Transactional(isolation = READ_COMMITTED). With JPA or MyBatis, also replace a direct"
          + " lock or acquire call with Locks.acquireForTransaction, which rereads entities and"
          + " clears the session cache"),

  // Kotlin. Correct programs can cause these, so they do not fail in strict mode.

  KOTLIN_SELF_INVOCATION(
      "intercept.LockedChecks",
      "In {0}, {1} calls {2} on this: self-invocation bypasses the proxy and takes no lock. Move"
          + " the function to another bean"),
  UNPROXYABLE_FUNCTION(
      "intercept.LockedChecks",
      "{0}.{1} is @Locked and {2}, so it cannot be proxied: calls take no lock. Make it an open"
          + " function of a bean"),
  UNLOCKED_BRIDGE(
      "intercept.LockedChecks",
      "{0}.{1} is @Locked, but calls through its generic supertype take no lock: Spring cannot"
          + " match an override that has a value class, such as an id or Result, to the generic"
          + " function. Move the work and its annotations, including any @Transactional, to a"
          + " function of another bean"),
  UNINHERITED_ANNOTATION(
      "intercept.LockedChecks",
      "{0}.{1} overrides a generic @Locked function with a primitive or a value class, so it does"
          + " not inherit the annotation, and can run without the lock. Repeat @Locked and any"
          + " @Transactional on the override"),
  DEFAULT_BEFORE_LOCK(
      "intercept.LockedChecks",
      "A default argument of {0}.{1} calls {2} before the lock is acquired. If that reads what the"
          + " lock protects, move the call into the function"),
  SUSPENDING_RESULT(
      "intercept.DeferredWork",
      "{0} returns a suspend lambda, which runs after the lock is released; return its result"),
  CALLERS_SCOPE(
      "intercept.DeferredWork",
      "{0} receives a CoroutineScope. A coroutine that it launches there can run after the lock is"
          + " released; use coroutineScope in a suspend function instead"),
  SKIP_WITHOUT_NULL(
      "intercept.LockedChecks",
      "{0} returns null if it is skipped, but its result is not nullable. A Result then counts as"
          + " a success. Make the result nullable, or use ifBusy = THROW"),
  COROUTINE_IN_TRANSACTION(
      "intercept.OpenTransactions",
      "{0} is called on a thread with an open transaction, which cannot keep a coroutine''s lock"
          + " until the commit: the next holder may not see what was written. Acquire the lock"
          + " outside the transaction"),
  VALUE_CLASS_IN_NAME(
      "intercept.LockName",
      "{0}uses the value class {1}, which has two texts. A parameter or property usually gives its"
          + " bare value. A collection, a nullable or generic type, or a string template can give"
          + " its toString(), which names another lock. Override toString() to return the"
          + " value''s text, or pass plain values. That renames every lock with the second text,"
          + " also inside a data class, so for one rolling deploy, lock both the old and the new"
          + " name there. Check other uses of toString() too, such as cache keys"),
  SHIFTED_PARAMETER(
      "intercept.LockName",
      "{0}: #{1} in the lock''s name ''{2}'' may be another parameter than you expect, because"
          + " Kotlin passes a receiver or context parameters first. Write #root.args[N], where N"
          + " counts those too. If that renames the lock, list both forms in names for one rolling"
          + " deploy"),

  // Fencing.

  GUARD_TABLE_MISSING(
      "fence.Fencing",
      "The guard table {0} is missing in database ''{1}'', so fenced methods cannot write there."
          + " Create it with a migration, or set holdfast.jdbc.initialize-schema=always"),
  UNPROXIED_DATA_SOURCE(
      "fence.Fencing",
      "A data source of {0} has no fencing proxy. Transaction manager beans and JdbcTemplate are"
          + " fenced, but connections taken from it directly are not. {1}"),
  UNOBSERVABLE_POOL("fence.Fencing", "A method that uses {0} cannot be fenced: {1}"),
  PROBE_FAILED("fence.Fencing", "A statement that fenced writes need has failed on {0}: {1}"),
  UNOBSERVABLE_MANAGER(
      "fence.Fencing",
      "The transaction manager {0} accepts no listener, so its commits are fenced only if it uses"
          + " a data source bean"),
  UNSUPPORTED_DATABASE("fence.Fencing", "Fenced methods can read from {0}, but cannot write to it"),

  NOTHING_FENCED(
      "fence.FencedTransaction",
      "{0} is fenced, but none of its calls so far has run a fenced JDBC statement."
          + " Writes through MongoDB, Redis, R2DBC or another thread are not fenced; protect them"
          + " with a guard"),

  /** Any {@code CallWarning}. */
  FENCED_CALL("fence.FencedTransaction", "{0}"),

  // Reactive calls.

  EARLY_REACTIVE_RELEASE(
      "reactive.CallersTransaction",
      "{0} is called within a transaction, and its lock is released before that is committed: the"
          + " next holder may not see what was written. A reactive transaction cannot keep a lock,"
          + " so acquire the lock around the transaction"),
  UNPROXIED_CONNECTION_FACTORY(
      "reactive.ConnectionFactoryPostProcessor",
      "The R2DBC connection factory ''{0}'' ({1}) cannot be proxied, so a lock is released without"
          + " waiting for its cancelled statements. Wrap it in a ConnectionPool, and use only that"),
  STATEMENT_OUTLASTS_LOCK(
      "reactive.TrackedConnection",
      "A cancelled R2DBC statement has not ended after {0}. Its lock is released, and the statement"
          + " may still take effect; see holdfast.cancellation-timeout"),
  REQUEST_CANCELLED_UNDER_LOCK(
      "reactive.RequestCancellation",
      "Cancelled a request that still held a lock {0} after its client had disconnected. A write in"
          + " flight may take effect after the release; see holdfast.cancellation-timeout"),

  // JPA.

  UNSUPPORTED_JPA_PROVIDER(
      "jpa.PersistenceContexts",
      "{0} is called with an open persistence context of {1}, which cannot be refreshed: that needs"
          + " Hibernate 6.3 to 7. Entities loaded before the lock may be stale, and updates may be"
          + " lost. Set spring.jpa.open-in-view=false and acquire the lock outside the transaction,"
          + " or declare refreshEntities = false and call EntityManager.refresh in the method"),
  UNOBSERVABLE_HIBERNATE(
      "jpa.PersistenceContexts",
      "Holdfast cannot observe this version of Hibernate ({0}). Each locked call now rereads all"
          + " loaded entities, which replaces values that a native query computed, and fails if it"
          + " cannot. Upgrade Holdfast, or load entities only inside the lock"),
  LOCKED_IN_ENTITY_LISTENER(
      "jpa.PersistenceContexts",
      "{0} is called from an entity listener, where entities cannot be refreshed. Those loaded"
          + " before the lock may be stale, and updates may be lost. Acquire the lock first"),
  ENTITY_NOT_REREAD(
      "jpa.PersistenceContexts",
      "A {0} that was loaded before a lock is left as it is and may be stale: a native query"
          + " computed it, or its row is not visible. If it is changed under the lock, load it"
          + " there; if it is never changed, declare it @Immutable"),
  MANY_ENTITIES_REREAD(
      "jpa.PersistenceContexts",
      "A query under a lock rereads {1} entities, such as {0}, that were loaded before the lock. In"
          + " a loop, pass the entity, find it by id, or load only ids beforehand"),
  UNSAVED_ENTITY(
      "jpa.PersistenceContexts",
      "{0} has changed {1} outside a transaction, and has not saved it through its thread''s"
          + " EntityManager under the lock. Add @Transactional to a @Locked method, or"
          + " inTransaction to a HoldfastTemplate call"),
  DETACHED_ARGUMENT(
      "jpa.PersistenceContexts",
      "{0} receives a {1} that is not managed and has no @Version. If it was loaded before the"
          + " lock, saving it overwrites what other holders have written since. Pass its id, and"
          + " load it in the method"),

  // Properties.

  UNKNOWN_PROPERTY("boot.UnknownProperties", "{0} and ignored. The nearest valid name is {1}.{2}"),
  SECRET_IN_PROPERTY_NAME(
      "boot.UnknownProperties",
      "The property {0}*** is unknown and ignored. If you meant {0}, put ''='' after the name."),
  DURATION_WITHOUT_UNIT(
      "boot.SuspectValues",
      "{0}={1} has no unit and means {1} milliseconds. Write {1}s for seconds, or {1}ms."),
  SWITCH_STAYS_ON(
      "boot.SuspectValues",
      "{0} is ''{1}'', which counts as true. To turn it off, write false without spaces."),
  SUSPECT_KEY_PREFIX(
      "boot.SuspectValues",
      "holdfast.key-prefix {0}. That is part of every lock name. Instances with different prefixes"
          + " do not exclude each other, so stop all of them before you change it."),
  OVERRIDDEN_OPTION(
      "boot.StoreReport",
      "{0} overrides the option {1} in the address of the lock store. Remove one of them.{2}"),
  STORE_ON_LOCALHOST(
      "boot.StoreReport",
      "No host is configured for the lock store, so Holdfast uses localhost ({0}), which instances"
          + " on other hosts do not share. Name the host in holdfast.url or spring.data.redis.host;"
          + " spring.redis.* and Redisson''s settings do not apply."),
  REDIS_DATABASE_IGNORED("boot.StoreReport", "{0}"),
  REDISSON_NOT_EXCLUDED(
      "boot.RedissonCheck",
      "Holdfast and the RedissonClient ''{0}'' can hold the same lock at once: {1}. If no process"
          + " locks through Redisson, set holdfast.redis.layout=native to end this warning.");

  /** The last two sentences cover the values that {@code names} would expand or reject. */
  private static final String RENAMES_LOCK =
      ". That can rename the lock, so for one rolling deploy, list both the old and the new form in"
          + " names. If the old name prints a collection, an Optional or an object with a null field,"
          + " append .toString() there. If it concatenates such values or missing ones, let a bean"
          + " method return its exact text";

  /** Keys can be transaction names, of which an application may have any number. */
  static final int MAX_KEYS = 10_000;

  private static final Map<Warning, Set<String>> SEEN =
      Arrays.stream(values())
          .collect(Collectors.toUnmodifiableMap(it -> it, it -> ConcurrentHashMap.newKeySet()));

  private final String logger;
  private final String template;

  Warning(String logger, String template) {
    this.logger = "dev.holdfast.spring." + logger;
    this.template = template;
  }

  /** The message, for example for an exception. */
  public String format(@Nullable Object... arguments) {
    return MessageFormat.format(template, arguments);
  }

  String formatWith(String lastSentence, @Nullable Object... arguments) {
    return format(arguments).replaceFirst("\\.$", "") + ". " + lastSentence;
  }

  /** Logs the warning, followed by another sentence. */
  public void logWith(String lastSentence, @Nullable Object... arguments) {
    System.getLogger(logger).log(Level.WARNING, formatWith(lastSentence, arguments));
  }

  /** Logs the warning every time. */
  public void log(@Nullable Object... arguments) {
    System.getLogger(logger).log(Level.WARNING, format(arguments));
  }

  /**
   * Logs the warning if {@link #isFirst} allows it.
   *
   * @param key the warning's subject, such as a method; it is not one of the arguments
   */
  public void logOnce(String key, @Nullable Object... arguments) {
    if (isFirst(key)) {
      log(arguments);
    }
  }

  /**
   * Records the key, and returns whether it is new to this warning since an application context
   * last started. False for all further keys once the warning has {@link #MAX_KEYS}. Call this
   * directly to run a costly check only once.
   */
  public boolean isFirst(String key) {
    Set<String> seen = SEEN.getOrDefault(this, Set.of());
    return seen.size() < MAX_KEYS && seen.add(key);
  }

  /**
   * Called when an application context starts, so that earlier contexts of the JVM do not hide its
   * warnings. A context that is still running may repeat its own.
   */
  public static void forgetAll() {
    SEEN.values().forEach(Set::clear);
  }
}
