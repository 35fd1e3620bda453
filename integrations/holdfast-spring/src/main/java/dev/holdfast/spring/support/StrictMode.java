package dev.holdfast.spring.support;

import dev.holdfast.spring.LockedDeclarationException;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Decides which warnings of one application context are failures. A <em>place</em> is a class or
 * one of its methods, as in {@code com.shop.Orders} or {@code Orders.pay(long)}. Immutable. This
 * class loads without spring-tx.
 */
public record StrictMode(boolean enabled, List<String> exemptions) {
  public static final StrictMode OFF = new StrictMode(false, List.of());

  private static final String EXEMPT = "holdfast.spring.strict-exempt";

  private static final Set<Warning> FAIL_AT_ONCE =
      EnumSet.of(
          Warning.SELF_INVOCATION,
          Warning.UNPROXYABLE_METHOD,
          Warning.UNPROXIED_BEAN,
          Warning.TARGET_IN_CYCLE,
          Warning.LIFECYCLE_CALLBACK,
          Warning.TRANSACTION_OUTSIDE_LOCK,
          Warning.UNSAFE_ADVICE,
          Warning.LAZY_RESULT,
          Warning.ASYNCHRONOUS_RESULT,
          Warning.COLLECTION_IN_NAME,
          Warning.AMBIGUOUS_NAME,
          Warning.EARLY_REACTIVE_RELEASE,
          Warning.LOCKED_IN_ENTITY_LISTENER,
          Warning.DETACHED_ARGUMENT,
          Warning.UNSAVED_ENTITY,
          Warning.REDIS_DATABASE_IGNORED,
          Warning.REDISSON_NOT_EXCLUDED);

  /** The caller's transaction causes these, and only its end shows whether it is a test's. */
  private static final Set<Warning> FAIL_AT_COMMIT =
      EnumSet.of(
          Warning.EARLY_RELEASE,
          Warning.EARLY_UNLOCK,
          Warning.STALE_SNAPSHOT,
          Warning.UNSUPPORTED_JPA_PROVIDER);

  /** Reads the properties of the factory's context. */
  public static StrictMode of(BeanFactory beans) {
    if (!Switches.isOn(beans, "holdfast.spring.strict")) {
      return OFF;
    }
    Environment environment = beans.getBean("environment", Environment.class);
    StringBuilder places = new StringBuilder(environment.getProperty(EXEMPT, ""));
    for (int i = 0; environment.containsProperty(EXEMPT + "[" + i + "]"); i++) {
      places.append(',').append(environment.getProperty(EXEMPT + "[" + i + "]"));
    }
    return new StrictMode(true, List.of(normalize(places.toString()).split(",", -1)));
  }

  /** Leaves only {@code Class} or {@code Class.method}, because some places have no package. */
  private static String normalize(String places) {
    return places
        .replaceAll("\\([^)]*\\)|\\s", "")
        .replaceAll("#|::", ".")
        .replaceAll("[^,]*[.$](?=\\p{Lu})", "");
  }

  /** Logs the warning once per place, and applies {@link #check} every time. */
  public void report(Warning warning, String place, @Nullable Object... arguments) {
    warning.logOnce(place, arguments);
    check(warning, place, arguments);
  }

  /** Whether this is a strict context, and the place is not exempt. */
  public boolean appliesTo(String place) {
    return enabled
        && exemptions.stream().noneMatch(it -> (normalize(place) + ".").startsWith(it + "."));
  }

  /**
   * If the warning is a failure here, throws or prevents the commit of the thread's transaction.
   */
  public void check(Warning warning, String place, @Nullable Object... arguments) {
    boolean atCommit = FAIL_AT_COMMIT.contains(warning);
    if (!(atCommit || FAIL_AT_ONCE.contains(warning)) || !appliesTo(place)) {
      return;
    }
    LockedDeclarationException failure =
        new LockedDeclarationException(
            "%s. This fails because of holdfast.spring.strict. If it is safe, add %s to %s"
                .formatted(
                    warning.format(arguments).replaceFirst("\\.$", ""), normalize(place), EXEMPT));
    if (!atCommit || !ThreadTransaction.isActive()) {
      throw failure;
    }
    new CommitFailure(failure).schedule();
  }

  private record CommitFailure(RuntimeException failure) implements TransactionSynchronization {
    void schedule() {
      // In a callback, it is too late to register for the commit.
      if (ThreadTransaction.isOpen()
          && !isCalledBy(
              "org.springframework.transaction.support.TransactionSynchronizationUtils")) {
        if (TransactionSynchronizationManager.getSynchronizations().stream()
            .noneMatch(CommitFailure.class::isInstance)) {
          TransactionSynchronizationManager.registerSynchronization(this);
        }
      } else {
        beforeCommit(TransactionSynchronizationManager.isCurrentTransactionReadOnly());
      }
    }

    @Override
    public void beforeCommit(boolean readOnly) {
      if (!readOnly
          && !isCalledBy("org.springframework.test.context.transaction.TransactionContext")) {
        throw failure;
      }
    }

    private static boolean isCalledBy(String className) {
      return Caller.find(className::equals).isPresent();
    }
  }
}
