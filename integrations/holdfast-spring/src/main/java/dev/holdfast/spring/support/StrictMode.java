package dev.holdfast.spring.support;

import dev.holdfast.spring.LockedDeclarationException;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Decides which warnings of one application context are failures, and which are silenced. A
 * <em>place</em> is a class or one of its methods, as in {@code com.shop.Orders} or {@code
 * Orders.pay(long)}. Immutable. This class loads without spring-tx.
 *
 * @param exemptions the entries of the property, which has one empty entry if it is not set
 */
public record StrictMode(boolean enabled, List<String> exemptions) {
  /** For code that cannot read the properties. Its messages offer no exemption. */
  public static final StrictMode OFF = new StrictMode(false, List.of());

  private static final String EXEMPT = "holdfast.spring.strict-exempt";

  // Compiled once, because every call of an exempt place is compared with the list.
  private static final Pattern PARAMETERS_OR_SPACE = Pattern.compile("\\([^)]*\\)|\\s");
  private static final Pattern QUALIFIER = Pattern.compile("[^,]*[.$](?=\\p{Lu})");
  private static final Pattern KOTLIN_NAME = Pattern.compile("^(\\w+)[.$](\\p{Ll}\\w*)[-$].*");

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
    if (Switches.isOn(beans, "holdfast.spring.strict")) {
      return new StrictMode(true, readExemptions(beans));
    }
    try {
      return new StrictMode(false, readExemptions(beans));
    } catch (RuntimeException unreadable) {
      // For example, the list has a placeholder that only the tests define.
      return OFF;
    }
  }

  private static List<String> readExemptions(BeanFactory beans) {
    Environment environment = beans.getBean("environment", Environment.class);
    StringBuilder places = new StringBuilder(environment.getProperty(EXEMPT, ""));
    for (int i = 0; environment.containsProperty(EXEMPT + "[" + i + "]"); i++) {
      places.append(',').append(environment.getProperty(EXEMPT + "[" + i + "]"));
    }
    return List.of(normalize(places.toString()).split(",", -1));
  }

  /** Leaves only {@code Class} or {@code Class.method}, because some places have no package. */
  private static String normalize(String places) {
    String names = PARAMETERS_OR_SPACE.matcher(places).replaceAll("");
    return QUALIFIER.matcher(names.replace("::", ".").replace('#', '.')).replaceAll("");
  }

  /** Logs the warning once per place, and applies {@link #check} every time. */
  public void report(Warning warning, String place, @Nullable Object... arguments) {
    reportOncePer(place, warning, place, arguments);
  }

  /** Like {@link #report}, for a place that can have several warnings of one kind. */
  public void reportOncePer(
      String key, Warning warning, String place, @Nullable Object... arguments) {
    if (!isExempt(place) && warning.isFirst(key)) {
      log(warning, place, arguments);
    }
    check(warning, place, arguments);
  }

  /** Logs the warning with the exemption that silences it, unless the place is exempt. */
  public void log(Warning warning, String place, @Nullable Object... arguments) {
    if (exemptions.isEmpty()) {
      warning.log(arguments);
    } else if (!isExempt(place)) {
      warning.logWith(exemptionAdvice(place), arguments);
    }
  }

  /** Whether the application has listed the place, whose warnings are then not logged. */
  public boolean isExempt(String place) {
    return lists(place, exemptions.stream().filter(it -> !it.isEmpty()).toList());
  }

  /**
   * Whether this is a strict context, and the place is not exempt. An empty entry matches the
   * methods of an anonymous bean class, so those only cause warnings.
   */
  public boolean appliesTo(String place) {
    return enabled && !lists(place, exemptions);
  }

  private static boolean lists(String place, List<String> entries) {
    if (entries.isEmpty()) {
      return false;
    }
    String compiled = normalize(place) + ".";
    String source = sourceName(place) + ".";
    return entries.stream()
        .anyMatch(it -> compiled.startsWith(it + ".") || source.startsWith(it + "."));
  }

  /**
   * Kotlin compiles {@code Orders.pay} to names such as {@code Orders.pay-CE2eFd8}, and its lambdas
   * to classes such as {@code Orders$pay$1}.
   */
  private static String sourceName(String place) {
    return KOTLIN_NAME.matcher(normalize(place)).replaceFirst("$1.$2");
  }

  /** The sentence that says how to exempt the place. */
  public static String exemptionAdvice(String place) {
    return "If it is safe, add %s to %s".formatted(sourceName(place), EXEMPT);
  }

  /** The same for a release in a helper, which may be safe in only some transactions. */
  public static String exemptionAdvice(String helper, String transaction) {
    return ("If it is safe for every caller, add %s to %s. If only this transaction's releases are"
            + " safe, add %s to that list instead")
        .formatted(sourceName(helper), EXEMPT, sourceName(transaction));
  }

  /** Calls {@link #fail} if the warning is a failure here. */
  public void check(Warning warning, String place, @Nullable Object... arguments) {
    if ((FAIL_AT_COMMIT.contains(warning) || FAIL_AT_ONCE.contains(warning)) && appliesTo(place)) {
      fail(warning, exemptionAdvice(place), arguments);
    }
  }

  /** Throws, or prevents the commit of the thread's transaction. */
  public static void fail(Warning warning, String exemptionAdvice, @Nullable Object... arguments) {
    LockedDeclarationException failure =
        new LockedDeclarationException(
            warning.formatWith(
                "This fails because of holdfast.spring.strict. " + exemptionAdvice, arguments));
    if (!FAIL_AT_COMMIT.contains(warning) || !ThreadTransaction.isActive()) {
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
