package dev.holdfast.spring.declaration;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spring.Locked.Mode;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.bytecode.KotlinBridge;
import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Reporter.Finding;
import dev.holdfast.spring.report.Warning;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A validated {@code @Locked} method, or a template call in the same form.
 *
 * @param methodName the method, for messages
 * @param suspendsTransaction whether the method suspends its caller's transaction
 * @param transactionUnknown whether {@code suspendsTransaction} cannot be known until the work
 *     runs, as with a lambda
 * @param fenced checks the fencing token before each commit; null unless the options ask for it
 */
public record LockedMethod(
    String methodName,
    LockOptions options,
    Declaration declaration,
    boolean suspendsTransaction,
    boolean transactionUnknown,
    @Nullable FencedMethod fenced,
    Reporter reporter) {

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
          methodName + ": the lease time " + DurationText.of(lease.get()) + " is too short");
    }
    if (lease.isPresent() && atLeast.isPresent() && atLeast.get().compareTo(lease.get()) > 0) {
      throw new LockedDeclarationException(
          "%s: the lease time %s is shorter than atLeast %s"
              .formatted(methodName, DurationText.of(lease.get()), DurationText.of(atLeast.get())));
    }
    if (options.permits() > 0) {
      rejectWithPermits(fenced != null, "fenced", methodName);
      rejectWithPermits(options.mode() != Mode.EXCLUSIVE, "mode", methodName);
      rejectWithPermits(atLeast.isPresent(), "atLeast", methodName);
      rejectWithPermits(declaration.leaseParameter >= 0, "a Lease parameter", methodName);
    }
    if (options.release() == Release.AFTER_TRANSACTION && fenced != null && suspendsTransaction) {
      throw cannotKeepLock(
          methodName,
          "the method suspends its caller's transaction, which it therefore cannot fence");
    }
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

  /** Whether only the end of a call shows if it frees its lock with uncommitted work. */
  public boolean isJudgedAtRelease() {
    return transactionUnknown || (hasMinimumHold() && result() == ResultKind.VALUE);
  }

  private boolean hasMinimumHold() {
    return !options.atLeast().orElse(Duration.ZERO).isZero();
  }

  /** Warns if the default wait makes a minimum hold delay duplicates, instead of rejecting them. */
  public void checkMinimumHold(Duration defaultWait) {
    if (hasMinimumHold() && exclusive() && options.waitFor().isEmpty() && !defaultWait.isZero()) {
      report(Warning.DUPLICATES_DELAYED, DurationText.of(defaultWait));
    }
  }

  public ResultKind result() {
    return declaration.result;
  }

  public boolean usesPermits() {
    return options.permits() > 0;
  }

  /** Whether a release before the commit of the caller's transaction deserves a warning. */
  public boolean expectsCommitBeforeRelease() {
    return !suspendsTransaction && options.release() != Release.AFTER_METHOD && !usesPermits();
  }

  /** Calls the reporter, with this method as the place. */
  public void report(Warning warning, @Nullable Object... details) {
    reporter.report(warning, methodName, details);
  }

  /** Like {@link #report}, for a mistake that the named transaction takes part in. */
  public void reportInTransaction(Warning warning, String transaction) {
    reporter.reportInTransaction(transaction, new Finding(warning, methodName, List.of()));
  }

  public boolean exclusive() {
    return options.mode() != Mode.READ;
  }

  /** Returns the lock, or the multi-lock of several names, with this method's options. */
  public DistributedLock lock(LockClient locks, List<String> lockNames) {
    DistributedLock lock = lock(locks, lockNames, exclusive());
    if (options.fair()) {
      lock = lock.fair();
    }
    return options.lease().map(lock::leaseTime).orElse(lock);
  }

  /** Returns the lock, or the multi-lock of several names, without options. */
  public static DistributedLock lock(LockClient locks, List<String> names, boolean exclusive) {
    Function<String, DistributedLock> member =
        name -> exclusive ? locks.lock(name) : locks.readWriteLock(name).readLock();
    return names.size() == 1
        ? member.apply(names.get(0))
        : locks.multiLock(names.stream().map(member).toList());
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
