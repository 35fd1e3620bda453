package dev.holdfast.spring.declaration;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spring.Locked.Mode;
import dev.holdfast.spring.Locked.OnLost;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The parsed and validated {@code @Locked} annotation of one method, or the options of a template
 * call.
 *
 * @param methodName the method, for messages
 * @param names the lock name templates; empty for a template call
 * @param permits the semaphore's number of permits; 0 if the method uses a lock
 * @param waitFor how long to wait; empty for the default
 * @param lease the fixed lease time; empty for a lease that is renewed
 * @param atLeast the minimum hold time; empty if none is declared
 * @param mode the lock mode
 * @param fair whether requests are served in strict FIFO order
 * @param skipIfBusy whether to skip the call if the lock is busy
 * @param scheduled whether the method is {@code @Scheduled}
 * @param suspendsTransaction whether the method suspends its caller's transaction
 * @param transactionUnknown whether that shows only as the work runs, as with a lambda
 * @param release when the lock is released, as declared
 * @param refreshEntities whether an open persistence context is refreshed first
 * @param onLost the policy for a lost lock
 * @param fallback the method to call if the lock is busy; null for none
 * @param leaseParameter the index of the parameter that gets the lease; -1 for none
 * @param result the kind of return type
 * @param client the name of the client bean; empty for the only one
 * @param fenced checks the fencing token before each of the method's commits; null unless the
 *     annotation sets {@code fenced}
 * @param reporter reports the mistakes of its calls
 */
public record LockedMethod(
    String methodName,
    List<LockName> names,
    int permits,
    Optional<Duration> waitFor,
    Optional<Duration> lease,
    Optional<Duration> atLeast,
    Mode mode,
    boolean fair,
    boolean skipIfBusy,
    boolean scheduled,
    boolean suspendsTransaction,
    boolean transactionUnknown,
    Release release,
    boolean refreshEntities,
    OnLost onLost,
    @Nullable Method fallback,
    int leaseParameter,
    ResultKind result,
    String client,
    @Nullable FencedMethod fenced,
    Reporter reporter) {

  /** Rejects options that contradict each other. */
  public LockedMethod {
    if (lease.isPresent() && lease.get().toMillis() < 1) {
      throw new LockedDeclarationException(
          methodName + ": the lease time " + DurationText.of(lease.get()) + " is too short");
    }
    if (lease.isPresent() && atLeast.isPresent() && atLeast.get().compareTo(lease.get()) > 0) {
      throw new LockedDeclarationException(
          "%s: the lease time %s is shorter than atLeast %s"
              .formatted(methodName, DurationText.of(lease.get()), DurationText.of(atLeast.get())));
    }
    if (permits > 0) {
      rejectWithPermits(fenced != null, "fenced", methodName);
      rejectWithPermits(mode != Mode.EXCLUSIVE, "mode", methodName);
      rejectWithPermits(atLeast.isPresent(), "atLeast", methodName);
      rejectWithPermits(leaseParameter >= 0, "a Lease parameter", methodName);
    }
    if (release == Release.AFTER_TRANSACTION && fenced != null && suspendsTransaction) {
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
    return transactionUnknown || (hasMinimumHold() && result == ResultKind.VALUE);
  }

  private boolean hasMinimumHold() {
    return atLeast.isPresent() && !atLeast.get().isZero();
  }

  /** Warns if the default wait makes a minimum hold delay duplicates, instead of rejecting them. */
  public void checkMinimumHold(Duration defaultWait) {
    if (hasMinimumHold() && exclusive() && waitFor.isEmpty() && !defaultWait.isZero()) {
      report(Warning.DUPLICATES_DELAYED, DurationText.of(defaultWait));
    }
  }

  public boolean usesPermits() {
    return permits > 0;
  }

  /** Whether a release before the commit of the caller's transaction deserves a warning. */
  public boolean expectsCommitBeforeRelease() {
    return !suspendsTransaction && release != Release.AFTER_METHOD && !usesPermits();
  }

  /** Calls the reporter, with this method as the place. */
  public void report(Warning warning, @Nullable Object... details) {
    reporter.report(warning, methodName, details);
  }

  public boolean exclusive() {
    return mode != Mode.READ;
  }

  /** Returns the lock, or the multi-lock of several names, with this method's options. */
  public DistributedLock lock(LockClient locks, List<String> lockNames) {
    List<DistributedLock> members =
        lockNames.stream()
            .map(name -> exclusive() ? locks.lock(name) : locks.readWriteLock(name).readLock())
            .toList();
    DistributedLock lock = members.size() == 1 ? members.get(0) : locks.multiLock(members);
    if (fair) {
      lock = lock.fair();
    }
    return lease.isPresent() ? lock.leaseTime(lease.get()) : lock;
  }

  /**
   * Returns the arguments with the lease filled in, if the method has a {@code Lease} parameter and
   * the caller passed null.
   */
  public @Nullable Object[] withLease(@Nullable Object[] args, dev.holdfast.Lease held) {
    if (leaseParameter < 0 || args[leaseParameter] != null) {
      return args;
    }
    @Nullable Object[] filled = args.clone();
    filled[leaseParameter] = held;
    return filled;
  }
}
