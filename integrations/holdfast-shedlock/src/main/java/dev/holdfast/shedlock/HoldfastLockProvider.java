package dev.holdfast.shedlock;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import org.jspecify.annotations.Nullable;

/**
 * A ShedLock provider backed by Holdfast: a job that is due in several processes runs in one.
 *
 * <pre>{@code
 * LockClient client = LockClient.connect("redis://localhost:6379");
 * LockProvider provider = new HoldfastLockProvider(client, "jobs");
 * }</pre>
 *
 * <p>ShedLock's two durations:
 *
 * <ul>
 *   <li><b>{@code lockAtMostFor}</b> ends the lock of a job that hangs. When the process dies, the
 *       job can run elsewhere sooner: within the client's session TTL, 30 seconds by default, once
 *       {@code lockAtLeastFor} has passed.
 *   <li><b>{@code lockAtLeastFor}</b> counts from the configuration's {@code createdAt}. It is
 *       stored before the job starts, and outlives the client and the process: see {@link
 *       DistributedLock#atLeast}.
 * </ul>
 *
 * <p>To replace another provider in a rolling deploy, use {@link #alsoLocking}.
 *
 * <p>A lock can be extended, for example with {@code LockExtender}, which replaces both durations.
 * A provider that keeps locks alive, such as ShedLock's {@code KeepAliveLockProvider}, may wrap
 * this one.
 *
 * <p>The application supplies ShedLock 6.6 or newer; Spring Boot is not required. Thread-safe. The
 * caller must close the client.
 */
public final class HoldfastLockProvider implements ExtensibleLockProvider {

  private final LockClient client;
  private final String prefix;
  private final @Nullable LockProvider oldProvider;

  /**
   * Creates a provider that uses ShedLock's lock names unchanged.
   *
   * @param client the lock client
   */
  public HoldfastLockProvider(LockClient client) {
    this.client = Objects.requireNonNull(client, "client");
    this.prefix = "";
    this.oldProvider = null;
  }

  /**
   * Creates a provider with a name prefix, to separate applications or environments that share a
   * store.
   *
   * @param client the lock client
   * @param prefix prepended to each name, with a colon
   */
  public HoldfastLockProvider(LockClient client, String prefix) {
    this.client = Objects.requireNonNull(client, "client");
    this.prefix = Objects.requireNonNull(prefix, "prefix") + ":";
    this.oldProvider = null;
  }

  private HoldfastLockProvider(HoldfastLockProvider base, LockProvider oldProvider) {
    this.client = base.client;
    this.prefix = base.prefix;
    this.oldProvider = oldProvider;
  }

  /**
   * Returns a provider that also takes the lock of the provider that it replaces. Deploy it to
   * every instance, and then deploy a version without the old provider. Any two instances that run
   * together then have a lock in common.
   *
   * <p>It takes Holdfast's lock first and releases it last. If the old provider refuses or throws,
   * Holdfast's lock is released at once, whatever {@code lockAtLeastFor} is. The old provider
   * receives the name without the prefix, both durations, and every call of {@code extend}. A
   * failure to release it is logged. If Holdfast refuses or throws, the old provider is not called.
   *
   * <p>An extension fails if either lock has ended, or if the old provider cannot extend locks. If
   * one lock has ended, the other is kept until the job ends.
   *
   * @param oldProvider the provider that the other instances use, with the same configuration
   * @return a new provider; this one is unchanged
   * @throws IllegalArgumentException if it is a {@code KeepAliveLockProvider}, which must wrap the
   *     returned provider instead, or if it takes the same locks as this provider
   * @throws IllegalStateException if this provider already has an old provider
   */
  public HoldfastLockProvider alsoLocking(LockProvider oldProvider) {
    Objects.requireNonNull(oldProvider, "oldProvider");
    if (this.oldProvider != null) {
      throw new IllegalStateException("This provider already has an old provider");
    }
    if (oldProvider instanceof KeepAliveLockProvider) {
      throw new IllegalArgumentException(
          "This KeepAliveLockProvider would extend only the old lock. Pass the provider that it"
              + " wraps, and put the KeepAliveLockProvider around the result.");
    }
    if (oldProvider instanceof HoldfastLockProvider other
        && other.client.equals(client)
        && other.prefix.equals(prefix)) {
      throw new IllegalArgumentException(
          "The old provider has the same client and prefix, so no job could take both locks");
    }
    return new HoldfastLockProvider(this, oldProvider);
  }

  /**
   * Acquires the lock if it is free. Never waits for another holder.
   *
   * @param configuration the name and the times
   * @return the lock; empty if it is busy, or if the calling thread is interrupted
   * @throws dev.holdfast.StoreUnavailableException if the store did not respond
   * @throws dev.holdfast.ClientClosedException if the client is closed
   */
  @Override
  public Optional<SimpleLock> lock(LockConfiguration configuration) {
    DistributedLock lock =
        client
            .lock(prefix + configuration.getName())
            .atLeast(JobLock.remainingMinimumHold(configuration));
    Optional<Lease> lease;
    try {
      lease = lock.tryAcquire(Duration.ZERO);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
    return lease.flatMap(held ->
        oldProvider == null
            ? JobLock.begin(configuration, held, /* storeEnforcesMinimumHold= */ true)
            : BothLocks.begin(configuration, held, oldProvider));
  }
}
