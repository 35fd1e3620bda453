package dev.holdfast.spring.integration;

import dev.holdfast.LockClient;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;
import org.springframework.integration.support.locks.ExpirableLockRegistry;
import org.springframework.integration.support.locks.RenewableLockRegistry;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.util.ClassUtils;

/**
 * Lets Spring Integration keep its locks with Holdfast: those of aggregators, of file handlers, of
 * leader initiators, and whatever else takes a lock registry.
 *
 * <p>One jar for Spring Integration 6.5 and 7. In 6.5 a registry has no type parameter, so this
 * class gives none; in 7 it is a {@code LockRegistry<DistributedLock>}, and the compiler warns of
 * an unchecked conversion where it is assigned to one.
 *
 * <p><b>Locks</b> belong to the thread that locked them and are reentrant. Two registries are two
 * owners, as with Spring's own, even on one client. A lock is held until it is unlocked, however
 * long that takes, and ends within the client's session TTL when the process dies: there is no time
 * after which a lock expires under a thread that works, unless one was given for it or for the
 * registry and no {@linkplain #setRenewalTaskScheduler renewal scheduler} is set. Failures:
 *
 * <ul>
 *   <li>{@code unlock()} throws {@link java.util.ConcurrentModificationException} if the lock was
 *       lost or has expired, and {@link IllegalStateException} if the thread does not own it;
 *   <li>locking methods throw {@code org.springframework.dao.CannotAcquireLockException} when the
 *       store can't be reached, and on the first re-entry after a loss that the thread was not
 *       notified of.
 * </ul>
 *
 * <p>Thread-safe. The client remains the caller's, who closes it after all that uses this.
 */
@SuppressWarnings("rawtypes")
public final class HoldfastLockRegistry implements ExpirableLockRegistry, RenewableLockRegistry {

  private static final boolean TIMED_LOCKS_ARE_KNOWN =
      ClassUtils.isPresent(
          "org.springframework.integration.support.locks.DistributedLock",
          HoldfastLockRegistry.class.getClassLoader());

  private final LockClient client;
  private final String prefix;
  private final Holds holds = new Holds();
  private final Expiry expiry;

  /**
   * A registry whose locks have a prefix, to tell registries apart that share a store.
   *
   * @param client where the locks are
   * @param registryKey stands before each key and a colon; registries of all processes with the
   *     same one exclude each other
   */
  public HoldfastLockRegistry(LockClient client, String registryKey) {
    this(client, registryKey, Expiry.NEVER);
  }

  /**
   * A registry whose locks expire, so that a thread that hangs does not keep its lock.
   *
   * @param client where the locks are
   * @param registryKey the prefix of the lock names
   * @param expireAfter the time to live of locks that are acquired without one
   * @throws IllegalArgumentException if {@code expireAfter} is not positive
   */
  public HoldfastLockRegistry(LockClient client, String registryKey, Duration expireAfter) {
    this.expiry = new Expiry(expireAfter);
    this.client = Objects.requireNonNull(client, "client");
    this.prefix = Objects.requireNonNull(registryKey, "registryKey") + ":";
  }

  /**
   * The lock of a key. Costs nothing and keeps nothing, so there is no limit to their number.
   *
   * @param lockKey a text; other processes know the key by nothing else
   * @return the lock; with Spring Integration 7 a {@code DistributedLock}
   * @throws IllegalArgumentException if the key is no {@link String}, or too long: with the
   *     registry's key at most 1,024 bytes in UTF-8
   */
  @Override
  public Lock obtain(Object lockKey) {
    dev.holdfast.DistributedLock lock = client.lock(name(lockKey));
    return TIMED_LOCKS_ARE_KNOWN
        ? TimedLock.of(lock, holds, expiry)
        : new RegistryLock(lock, holds, expiry);
  }

  private String name(Object lockKey) {
    if (lockKey instanceof String key) {
      return prefix + key;
    }
    throw new IllegalArgumentException(
        "The key of a lock must be a String, not "
            + (lockKey == null ? "null" : "a " + lockKey.getClass().getName())
            + ". Convert it to a string that is the same in every process.");
  }

  /**
   * Forgets locks that were lost or have expired, and that their threads have not unlocked. Nothing
   * else is kept of locks that are not held.
   *
   * @param age how many milliseconds ago they were acquired, at least
   */
  @Override
  public void expireUnusedOlderThan(long age) {
    holds.forgetOver(age);
  }

  /**
   * Lets a lock that was taken for a time last as long again from now on. Any other is renewed by
   * its client, so that nothing is left to do here.
   *
   * @param lockKey the key of a lock that the calling thread owns
   * @throws IllegalStateException if it does not, or not any more
   */
  @Override
  public void renewLock(Object lockKey) {
    Hold hold = holds.owned(name(lockKey));
    hold.renew(expiry.effective(hold.ttl()));
  }

  /**
   * Lets a lock last for a time from now on, whether that is shorter or longer than what was left.
   *
   * @param lockKey the key of a lock that the calling thread owns
   * @param ttl the time, not negative
   * @throws IllegalStateException if it does not, or not any more
   */
  @Override
  public void renewLock(Object lockKey, Duration ttl) {
    holds.owned(name(lockKey)).renew(expiry.effective(ttl));
  }

  /**
   * Turns on automatic renewal: locks acquired or renewed from now on are held until they are
   * unlocked, whatever their time to live. The client renews them; no task is scheduled.
   *
   * @param renewalTaskScheduler any scheduler; null turns automatic renewal off
   */
  @Override
  public void setRenewalTaskScheduler(@Nullable TaskScheduler renewalTaskScheduler) {
    expiry.setRenewing(renewalTaskScheduler != null);
  }

  @Override
  public String toString() {
    return "HoldfastLockRegistry[" + prefix + "… in " + client.store() + "]";
  }
}
