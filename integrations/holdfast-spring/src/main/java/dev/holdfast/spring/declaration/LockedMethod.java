package dev.holdfast.spring.declaration;

import static org.springframework.transaction.TransactionDefinition.PROPAGATION_MANDATORY;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spring.Locked.Mode;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.bytecode.KotlinBridge;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.Place;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A validated {@code @Locked} method, or a template call in the same form. It is plain data.
 *
 * @param propagation that of the method's own transaction
 */
public record LockedMethod(
    Place place, LockOptions options, Declaration declaration, int propagation) {

  /**
   * What only an annotated method declares.
   *
   * @param client the name of the client bean; empty for the only one
   * @param leaseParameter the index of the parameter that gets the lease; -1 for none
   * @param bridge converts the arguments and the result of each call; null if that is not needed
   */
  public record Declaration(
      List<LockName> names,
      String client,
      boolean scheduled,
      @Nullable Method fallback,
      int leaseParameter,
      ResultKind result,
      @Nullable KotlinBridge bridge) {

    /** That of a template call. */
    public static final Declaration NONE =
        new Declaration(List.of(), "", false, null, -1, ResultKind.VALUE, null);

    /** Evaluates the names for a call. */
    public List<String> evaluateNames(
        Object target, @Nullable Object[] args, Class<?> targetClass) {
      List<String> evaluated = new ArrayList<>(names.size());
      for (LockName name : names) {
        evaluated.addAll(evaluate(name, target, args, targetClass));
      }
      return evaluated;
    }

    private List<String> evaluate(
        LockName name, Object target, @Nullable Object[] args, Class<?> targetClass) {
      if (bridge == null || name.namesParameter()) {
        return name.evaluate(target, declaredArguments(args), targetClass);
      }
      // Released versions evaluate such a name on the bridge, whose value classes are boxed.
      // Another text would split the lock during a rolling deploy. Where they fail, there is no
      // text to keep.
      try {
        return name.evaluate(target, bridge.method(), args, targetClass);
      } catch (IllegalArgumentException boxed) {
        try {
          return name.evaluate(target, declaredArguments(args), targetClass);
        } catch (IllegalArgumentException bare) {
          boxed.addSuppressed(bare);
          throw boxed;
        }
      }
    }

    /** Converts a call's arguments to those that the names and the fallback expect. */
    public @Nullable Object[] declaredArguments(@Nullable Object[] arguments) {
      return bridge == null ? arguments : bridge.unbox(arguments);
    }
  }

  /** Rejects options that contradict each other. */
  public LockedMethod {
    Optional<Duration> lease = options.lease();
    Optional<Duration> atLeast = options.atLeast();
    if (lease.isPresent() && lease.get().toMillis() < 1) {
      throw new LockedDeclarationException(
          place.name() + ": the lease time " + DurationText.of(lease.get()) + " is too short");
    }
    if (lease.isPresent() && atLeast.isPresent() && atLeast.get().compareTo(lease.get()) > 0) {
      throw new LockedDeclarationException(
          "%s: the lease time %s is shorter than atLeast %s"
              .formatted(
                  place.name(), DurationText.of(lease.get()), DurationText.of(atLeast.get())));
    }
    if (options.permits() > 0) {
      rejectWithPermits(options.fenced(), "fenced", place.name());
      rejectWithPermits(options.mode() != Mode.EXCLUSIVE, "mode", place.name());
      rejectWithPermits(atLeast.isPresent(), "atLeast", place.name());
      rejectWithPermits(declaration.leaseParameter >= 0, "a Lease parameter", place.name());
    }
    if (options.release() == Release.AFTER_TRANSACTION
        && options.fenced()
        && suspends(propagation)) {
      throw cannotKeepLock(
          place.name(),
          "the method suspends its caller's transaction, which it therefore cannot fence");
    }
  }

  /** Describes a call of the template. The propagation is null unless the call declares one. */
  public static LockedMethod ofTemplate(
      Place place, LockOptions options, @Nullable Integer declared) {
    // Like MANDATORY, unknown work may begin no transaction, and may join a completed one.
    int propagation = declared == null ? PROPAGATION_MANDATORY : declared;
    return new LockedMethod(place, options, Declaration.NONE, propagation);
  }

  /** Creates the exception for a method or configuration that cannot be fenced. */
  public static LockedDeclarationException unfenceable(String methodName, String reason) {
    return new LockedDeclarationException(methodName + " cannot be fenced: " + reason);
  }

  /** The method, for messages. */
  public String methodName() {
    return place.name();
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  public boolean isAnnotated() {
    return declaration != Declaration.NONE;
  }

  /** Whether the method suspends its caller's transaction. */
  public boolean suspendsTransaction() {
    return suspends(propagation);
  }

  private static boolean suspends(int propagation) {
    return propagation == PROPAGATION_REQUIRES_NEW || propagation == PROPAGATION_NOT_SUPPORTED;
  }

  /** Throws if an option that needs a lock is set. */
  public static void rejectWithPermits(boolean isSet, String option, String methodName) {
    if (isSet) {
      throw new LockedDeclarationException(
          "%s: permits cannot be combined with %s, which needs a lock"
              .formatted(methodName, option));
    }
  }

  static LockedDeclarationException cannotKeepLock(String methodName, String obstacle) {
    return new LockedDeclarationException(
        "%s: release = AFTER_TRANSACTION is not supported, because %s. Put @Locked on the method that begins the transaction"
            .formatted(methodName, obstacle));
  }

  public boolean hasMinimumHold() {
    return !options.atLeast().orElse(Duration.ZERO).isZero();
  }

  /** Warns if the default wait makes a minimum hold delay duplicates, instead of rejecting them. */
  public void checkMinimumHold(Duration defaultWait, Reporter reporter) {
    if (hasMinimumHold() && exclusive() && options.waitFor().isEmpty() && !defaultWait.isZero()) {
      reporter.report(Warning.DUPLICATES_DELAYED, methodName(), DurationText.of(defaultWait));
    }
  }

  public ResultKind result() {
    return declaration.result;
  }

  /** Whether a busy lock's exception reaches the caller or the fallback. */
  public boolean reportsBusyLock() {
    Method fallback = declaration.fallback;
    return fallback == null
        ? !options.skipIfBusy()
        : List.of(fallback.getParameterTypes()).contains(LockNotAcquiredException.class);
  }

  public boolean usesPermits() {
    return options.permits() > 0;
  }

  /** Whether a release before the commit of the caller's transaction deserves a warning. */
  public boolean expectsCommitBeforeRelease() {
    return !suspendsTransaction() && options.release() != Release.AFTER_METHOD && !usesPermits();
  }

  public boolean exclusive() {
    return options.mode() != Mode.READ;
  }

  /**
   * Returns the arguments with the lease filled in, if the method has a {@code Lease} parameter and
   * the caller passed null.
   */
  public @Nullable Object[] withLease(@Nullable Object[] args, Supplier<dev.holdfast.Lease> held) {
    int leaseParameter = declaration.leaseParameter;
    if (leaseParameter < 0 || args[leaseParameter] != null) {
      return args;
    }
    @Nullable Object[] filled = args.clone();
    filled[leaseParameter] = held.get();
    return filled;
  }
}
