package dev.holdfast.spring.template;

import dev.holdfast.Lease;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.Locked.Mode;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.declaration.LockOptions;
import dev.holdfast.store.support.MemberNames;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;

/**
 * Maps the methods of {@link HoldfastLock} to those of {@link Locking}.
 *
 * @param names distinct, and without the key prefix
 */
public record TemplateLock(
    Locking locking, List<String> names, Mode mode, boolean fair, boolean isFenced)
    implements HoldfastLock {

  private static final Optional<Duration> NO_LIMIT = Optional.empty();
  private static final Optional<Duration> RENEWED = Optional.empty();

  /** The multi-lock of locks that all belong to {@code locking}. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  public static HoldfastLock combine(Locking locking, List<HoldfastLock> locks) {
    if (locks.isEmpty()
        || !locks.stream()
            .allMatch(it -> it instanceof TemplateLock own && own.locking == locking)) {
      throw new IllegalArgumentException(
          "A multi-lock needs at least one lock, and all must come from this template");
    }
    List<TemplateLock> members = locks.stream().map(TemplateLock.class::cast).toList();
    Mode mode = members.get(0).mode;
    if (members.stream().anyMatch(it -> it.mode != mode)) {
      throw new IllegalArgumentException(
          "A multi-lock cannot combine read locks with others. Pass write locks for all of "
              + locks);
    }
    List<String> names = members.stream().flatMap(it -> it.names.stream()).distinct().toList();
    return new TemplateLock(
        locking,
        names,
        mode,
        members.stream().anyMatch(it -> it.fair),
        members.stream().anyMatch(it -> it.isFenced));
  }

  /** The options of the template call that equals an acquisition of this lock. */
  LockOptions options(Duration wait, Optional<Duration> leaseTime) {
    LockOptions.Builder options = new LockOptions.Builder();
    options.mode = mode;
    options.fair = fair;
    options.fenced = isFenced;
    options.release = Release.AFTER_TRANSACTION;
    options.waitFor = Optional.of(wait);
    options.lease(leaseTime, /* atMost= */ false);
    return options.build();
  }

  @Override
  public HoldfastLock fenced() {
    return new TemplateLock(locking, names, mode, fair, /* isFenced= */ true);
  }

  @Override
  public void lock() {
    acquireUninterruptibly(NO_LIMIT, RENEWED);
  }

  @Override
  public void lock(long leaseTime, TimeUnit unit) {
    acquireUninterruptibly(NO_LIMIT, leaseTime(leaseTime, unit));
  }

  @Override
  public void lockInterruptibly() throws InterruptedException {
    acquire(NO_LIMIT, RENEWED);
  }

  @Override
  public boolean tryLock() {
    return acquireUninterruptibly(Optional.of(Duration.ZERO), RENEWED);
  }

  @Override
  public boolean tryLock(long wait, TimeUnit unit) throws InterruptedException {
    return tryLock(wait, -1, unit);
  }

  @Override
  public boolean tryLock(long wait, long leaseTime, TimeUnit unit) throws InterruptedException {
    Duration limit = Duration.ofNanos(Math.max(0, unit.toNanos(wait)));
    return acquire(Optional.of(limit), leaseTime(leaseTime, unit));
  }

  private static Optional<Duration> leaseTime(long time, TimeUnit unit) {
    if (time == -1 || time == 0) {
      return RENEWED;
    }
    if (unit.toMillis(time) < 1) {
      throw new IllegalArgumentException(
          "A lease time must be at least one millisecond, or -1 for renewal: " + time + " " + unit);
    }
    return Optional.of(Duration.ofNanos(unit.toNanos(time)));
  }

  private boolean acquire(Optional<Duration> wait, Optional<Duration> leaseTime)
      throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException("Interrupted before acquiring " + this);
    }
    return locking.acquire(this, wait, leaseTime);
  }

  /** An interrupt withdraws the request, so the next attempt joins the end of the queue. */
  private boolean acquireUninterruptibly(Optional<Duration> wait, Optional<Duration> leaseTime) {
    boolean interrupted = false;
    try {
      while (true) {
        try {
          return acquire(wait, leaseTime);
        } catch (InterruptedException interrupt) {
          interrupted = true;
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  @Override
  public void unlock() {
    locking.holdsOf(this).unlock();
  }

  @Override
  public boolean isHeldByCurrentThread() {
    return locking.holdsOf(this).isHeld();
  }

  @Override
  public boolean isLocked() {
    return locking.holdsOf(this).isLocked();
  }

  @Override
  public String getName() {
    return String.join(", ", names);
  }

  @Override
  public int getHoldCount() {
    return (int) Math.min(locking.holdsOf(this).count(), Integer.MAX_VALUE);
  }

  @Override
  public long remainTimeToLive() {
    return locking.holdsOf(this).remainTimeToLive();
  }

  @Override
  public boolean forceUnlock() {
    return locking.holdsOf(this).forceUnlock();
  }

  @Override
  public Optional<Lease> currentLease() {
    return locking.holdsOf(this).currentLease();
  }

  @Override
  public Condition newCondition() {
    throw new UnsupportedOperationException("A distributed lock has no conditions");
  }

  @Override
  public String toString() {
    String options = (mode == Mode.READ ? ", read" : "") + (isFenced ? ", fenced" : "");
    return "HoldfastLock[" + MemberNames.join(names) + options + "]";
  }
}
