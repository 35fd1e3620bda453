package dev.holdfast.spring.report;

import dev.holdfast.guard.fence.call.CallWarning;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.LockedSettings;
import dev.holdfast.spring.report.Rule.Severity;
import dev.holdfast.spring.support.Caller;
import dev.holdfast.spring.support.ThreadTransaction;
import java.lang.System.Logger.Level;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Logs the warnings of one application context, and throws them in strict mode, as each one's
 * {@link Rule} says. Thread-safe. This class loads without spring-tx.
 */
public final class Reporter {

  /** For code that has no application context. It only logs, and offers no exemption. */
  public static final Reporter LOG_ONLY = new Reporter(StrictMode.OFF, () -> true);

  /** Keys can be transaction names, of which an application may have any number. */
  static final int MAX_KEYS = 10_000;

  /** By warning. The fence's warnings share one entry. */
  private static final Map<Object, Set<String>> SEEN = new ConcurrentHashMap<>();

  /** The form of the names that Spring gives to transactions, of which there are only so many. */
  private static final Pattern METHOD_NAME = Pattern.compile("([\\w$]+\\.)*\\p{Lu}[\\w$]*\\.[^.]+");

  /** A mistake that counts only if its transaction commits. That one's name is a further detail. */
  public record Finding(Warning warning, String place, List<String> details) {}

  private final StrictMode strict;
  private final BooleanSupplier warnOnUnproxied;

  private Reporter(StrictMode strict, BooleanSupplier warnOnUnproxied) {
    this.strict = strict;
    this.warnOnUnproxied = warnOnUnproxied;
  }

  /** Reads the properties of the factory's context. Creates no bean. */
  public static Reporter of(BeanFactory beans) {
    var settings = beans.getBeanProvider(LockedSettings.class);
    return new Reporter(
        StrictMode.of(beans), () -> settings.getIfAvailable(LockedSettings::defaults).warn());
  }

  /**
   * Reports a mistake. In strict mode, this may throw or prevent the thread's commit.
   *
   * @param place the warning's subject, such as a method or a property; exemptions name its text
   */
  public void report(Warning warning, Object place, @Nullable Object... details) {
    warn(warning, place, details);
    String name = String.valueOf(place);
    if (fails(warning, name)) {
      fail(warning, warning.format(place, details), StrictMode.exemptionAdvice(name));
    }
  }

  /** Like {@link #report}, but never fails. */
  public void warn(Warning warning, Object place, @Nullable Object... details) {
    String name = String.valueOf(place);
    boolean exemptible = warning.rule.severity() != Severity.LOGS && strict.offersExemptions();
    if (!(exemptible && strict.isExempt(name)) && isDue(warning, name, details)) {
      String text = warning.format(place, details);
      log(exemptible ? join(text, StrictMode.exemptionAdvice(name)) : text);
    }
  }

  /** Whether the application has declared the place safe. */
  public boolean isExempt(String place) {
    return strict.isExempt(place);
  }

  /** Whether it has declared the place safe, or the transaction of this name. */
  public boolean isExempt(String place, String transaction) {
    String method = methodOf(transaction);
    return strict.isExempt(place) || (!method.isEmpty() && strict.isExempt(method));
  }

  /** Throws with or without strict mode, unless the place is exempt. */
  public void refuse(Warning warning, String place, Object... details) {
    if (!strict.isExempt(place)) {
      throw refusal(warning, place, details);
    }
  }

  /** Like the next method, for a mistake that the named transaction takes part in. */
  public LockedDeclarationException refusal(Finding finding, String transaction) {
    String advice = exemptionAdvice(finding.warning, finding.place, methodOf(transaction));
    return new LockedDeclarationException(join(describe(finding, transaction), advice));
  }

  /** Returns the failure for a mistake that is refused with or without strict mode. */
  public LockedDeclarationException refusal(Warning warning, String place, Object... details) {
    String text = warning.format(place, details);
    return new LockedDeclarationException(join(text, StrictMode.exemptionAdvice(place)));
  }

  /**
   * Reports a mistake that the caller's transaction takes part in. A helper may lock for many
   * transactions, so each of them is reported, and can be exempted.
   *
   * @param transaction its name; empty if that is unknown
   * @return whether only the transaction's exemption has prevented the report
   */
  public boolean reportInTransaction(String transaction, Finding finding) {
    Warning warning = finding.warning;
    String place = finding.place;
    String method = methodOf(transaction);
    if (isExempt(place, transaction)) {
      return !strict.isExempt(place);
    }
    boolean due = isDue(warning, key(place, transaction));
    boolean fails = fails(warning, place, method);
    if (due || fails) {
      String text = describe(finding, transaction);
      String advice = exemptionAdvice(warning, place, method);
      if (due) {
        log(strict.offersExemptions() ? join(text, advice) : text);
      }
      if (fails) {
        fail(warning, text, advice);
      }
    }
    return false;
  }

  private static String key(String place, String transaction) {
    return METHOD_NAME.matcher(transaction).matches() ? place + transaction : place;
  }

  private static String exemptionAdvice(Warning warning, String place, String method) {
    if (method.isEmpty() || method.equals(place)) {
      return StrictMode.exemptionAdvice(place);
    }
    // An old snapshot depends on the transaction alone. A release can be safe for every caller.
    return warning == Warning.STALE_SNAPSHOT || warning == Warning.OLD_SNAPSHOT_WRITE
        ? StrictMode.exemptionAdvice(method)
        : StrictMode.exemptionAdvice(place, method);
  }

  /** Empty for a name that an exemption cannot list. */
  private static String methodOf(String transaction) {
    return transaction.contains(".") ? transaction : "";
  }

  /** Reports a transaction's findings together, because its name can exempt them too. */
  public void reportAtCommit(String transaction, Collection<Finding> findings, boolean committed) {
    boolean isMethod = !methodOf(transaction).isEmpty();
    // A helper may lock for many transactions, so each of those can be exempted. But if the
    // transaction's method has a finding itself, its exemption must not hide the others.
    boolean silences = isMethod && findings.stream().noneMatch(it -> it.place.equals(transaction));
    Function<Finding, String> text = it -> describe(it, transaction);
    Function<Finding, String> advice =
        it ->
            silences
                ? StrictMode.exemptionAdvice(it.place, transaction)
                : StrictMode.exemptionAdvice(it.place);
    for (Finding it : findings) {
      boolean exempt = strict.isExempt(it.place) || (silences && strict.isExempt(transaction));
      if (!exempt && isDue(it.warning, it.place + transaction)) {
        log(join(text.apply(it), advice.apply(it)));
      }
    }
    for (Finding it : findings) {
      boolean refuses = it.warning.rule.severity() == Severity.REFUSES_COMMIT;
      String exemptible = refuses && !silences ? "" : methodOf(transaction);
      if (!committed && fails(it.warning, it.place, exemptible)) {
        fail(it.warning, text.apply(it), advice.apply(it));
      }
    }
  }

  private static String describe(Finding finding, String transaction) {
    String name = transaction.isEmpty() ? ThreadTransaction.UNNAMED : transaction;
    Object[] details = Stream.concat(finding.details.stream(), Stream.of(name)).toArray();
    String text = finding.warning.format(finding.place, details);
    boolean named = text.startsWith(name + " ") || text.contains("(" + name + ")");
    return transaction.isEmpty() || named ? text : join(text, "The transaction is " + name);
  }

  /**
   * Whether to run a costly check: once per place and transaction, or every time if its finding
   * would fail.
   */
  public boolean needsCheck(Warning warning, String place, String transaction) {
    return !strict.isExempt(place)
        && (fails(warning, place, methodOf(transaction))
            || isFirst(warning, "check " + key(place, transaction)));
  }

  /** Logs a {@link CallWarning} of the fence once per key, or every time if that is null. */
  public static void relay(@Nullable String key, String message) {
    if (key == null || isFirst(CallWarning.class, key)) {
      log(message);
    }
  }

  /**
   * Called when an application context starts, so that earlier contexts of the JVM do not hide its
   * warnings. A context that is still running may repeat its own.
   */
  public static void forgetAll() {
    SEEN.clear();
  }

  private boolean isDue(Warning warning, String place, @Nullable Object... details) {
    return switch (warning.rule.frequency()) {
      case EVERY_TIME -> true;
      case IF_WARN_ON_UNPROXIED -> warnOnUnproxied.getAsBoolean();
      case ONCE_PER_PLACE -> isFirst(warning, place);
      case ONCE_PER_DETAILS -> isFirst(warning, place + Arrays.toString(details));
    };
  }

  /** Records the key. False for all further keys once the warning has {@link #MAX_KEYS}. */
  static boolean isFirst(Object warning, String key) {
    Set<String> seen = SEEN.computeIfAbsent(warning, it -> ConcurrentHashMap.newKeySet());
    return seen.size() < MAX_KEYS && seen.add(key);
  }

  private boolean fails(Warning warning, String place) {
    Severity severity = warning.rule.severity();
    return (severity == Severity.FAILS || severity == Severity.FAILS_COMMIT)
        && strict.appliesTo(place);
  }

  private boolean fails(Warning warning, String place, String method) {
    return warning.rule.severity() == Severity.REFUSES_COMMIT
        ? !isExempt(place, method)
        : fails(warning, place) && (method.isEmpty() || strict.appliesTo(method));
  }

  private static void fail(Warning warning, String text, String advice) {
    boolean refuses = warning.rule.severity() == Severity.REFUSES_COMMIT;
    String message =
        join(text, (refuses ? "" : "This fails because of holdfast.spring.strict. ") + advice);
    var failure = new LockedDeclarationException(message);
    if (!(refuses || warning.rule.severity() == Severity.FAILS_COMMIT)
        || !ThreadTransaction.isActive()) {
      throw failure;
    }
    new CommitFailure(failure).schedule();
  }

  private static String join(String text, String lastSentence) {
    return text.replaceFirst("\\.$", "") + ". " + lastSentence;
  }

  private static void log(String message) {
    System.getLogger(Reporter.class.getName()).log(Level.WARNING, message);
  }

  private record CommitFailure(RuntimeException failure) implements TransactionSynchronization {
    void schedule() {
      // In a callback, it is too late to register for the commit.
      if (ThreadTransaction.isOpen() && !Caller.isTransactionCallback()) {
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
      if (!readOnly && !Caller.isTestFramework()) {
        throw failure;
      }
    }
  }
}
