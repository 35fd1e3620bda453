package dev.holdfast.spring.test;

import dev.holdfast.LockClient;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.LossReason;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.template.Locking;
import dev.holdfast.spring.template.NoLocking;
import dev.holdfast.store.support.Blocking;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.springframework.beans.BeanUtils;

/**
 * Provides a template for unit tests, makes the code under test lose its lock, and ends minimum
 * holds between tests.
 */
public final class TestLocks {

  private static final Duration RELEASE_WAIT = Duration.ofSeconds(30);
  private static final Duration NOTICE_WAIT = Duration.ofMillis(100);
  private static final int LISTED_NAMES_MAX = 20;

  private TestLocks() {}

  /**
   * Returns a template for a unit test, which needs no application context and no server. It runs
   * all work at once, including that of fenced calls, and need not be closed.
   *
   * <p>It takes no real lock: threads do not exclude each other, nothing is fenced, and {@code
   * Locks.currentLease()} is empty. A lock from {@code getLock} counts its holds, so an unlock
   * without a hold fails. It may be {@code fenced()}, its lease is never lost, and its {@code
   * forceUnlock()} frees a busy name. A member from {@code partitions} runs no worker, because no
   * application becomes ready.
   *
   * @param busyNames the locks that are busy, without any key prefix. A call for one of them ends
   *     as if its wait had elapsed, and {@code lock()} throws {@code LockNotAcquiredException}
   * @return a new template
   */
  public static HoldfastTemplate template(String... busyNames) {
    try {
      return BeanUtils.instantiateClass(
          HoldfastTemplate.class.getDeclaredConstructor(Locking.class),
          NoLocking.forTests(List.of(busyNames)));
    } catch (NoSuchMethodException mismatch) {
      throw new IllegalStateException(
          "The test starter must have the same version as holdfast-spring", mismatch);
    }
  }

  /**
   * Revokes every lease of a lock or semaphore. When this method returns, the leases are lost with
   * the reason {@link LossReason#REVOKED}, their loss callbacks have run, and they are released.
   *
   * <p>Call it from any thread, including the holder's own: typically from a stub that the locked
   * method calls. If the loss interrupts the calling thread, its interrupt status stays set.
   *
   * <p>For a method that locks several names, revoke any one of them.
   *
   * <p>The lock of a partition is released only when its worker has returned. If the worker belongs
   * to the given client, this method therefore returns as soon as the lease is lost.
   *
   * @param client the holder's client, or another client of the same store
   * @param name the full name, including any {@code holdfast.key-prefix}
   * @throws AssertionError if nobody holds the lock, or a holder does not release it within 30
   *     seconds. This is an {@code Error}, not an exception, so that the code under test is
   *     unlikely to catch it
   */
  public static void revoke(LockClient client, String name) {
    List<LockView.Holder> holders =
        client.inspect(name).stream().flatMap(view -> view.holders().stream()).toList();
    if (holders.isEmpty()) {
      throw new AssertionError(
          "Cannot revoke '%s': nobody holds it. In use: %s".formatted(name, namesInUse(client)));
    }
    if (ownsPartition(client, name)) {
      revokeWithoutRelease(client, name, holders.get(0).fencingToken());
      return;
    }
    for (LockView.Holder holder : holders) {
      RevokeOutcome outcome = revokeFromOutside(client, name, holder.fencingToken(), RELEASE_WAIT);
      // NOT_HELD means that an earlier iteration revoked a reader that shared the grant.
      if (outcome != RevokeOutcome.RELEASED && outcome != RevokeOutcome.NOT_HELD) {
        throw new AssertionError("'%s' was not released: %s".formatted(name, outcome));
      }
    }
  }

  /**
   * Frees every lock in the store that only its {@code atLeast} time keeps busy, whichever client
   * set it. A lease that the store still sees in use is left alone, and keeps its minimum hold.
   *
   * @param client any client of the store
   */
  public static void endMinimumHolds(LockClient client) {
    try (Stream<LockSummary> locks = client.list("*")) {
      for (String name : locks.map(LockSummary::name).toList()) {
        client.inspect(name).stream()
            .flatMap(view -> view.holders().stream())
            .filter(LockView.Holder::minimumHoldOnly)
            .forEach(
                holder -> revokeFromOutside(client, name, holder.fencingToken(), RELEASE_WAIT));
      }
    }
  }

  private static boolean ownsPartition(LockClient client, String name) {
    return client.partitionStatus().stream()
        .flatMap(member -> member.owned().stream().map(index -> member.name() + "/" + index))
        .anyMatch(name::equals);
  }

  /** The worker may be the caller, or be waiting for it. */
  private static void revokeWithoutRelease(LockClient client, String name, long token) {
    for (long attempt = 0; attempt < RELEASE_WAIT.dividedBy(NOTICE_WAIT); attempt++) {
      revokeFromOutside(client, name, token, NOTICE_WAIT);
      if (client.status().held().stream()
          .noneMatch(lease -> lease.name().equals(name) && lease.fencingToken() == token)) {
        return;
      }
    }
    throw new AssertionError("The lease of '%s' was not lost".formatted(name));
  }

  /** Uses another thread, because a thread that revokes its own hold has observed the loss. */
  private static RevokeOutcome revokeFromOutside(
      LockClient client, String name, long token, Duration wait) {
    CompletableFuture<RevokeOutcome> outcome = new CompletableFuture<>();
    Runnable revoke =
        () -> {
          try {
            outcome.complete(client.revoke(name, token, RevokeMode.HOLDER, wait));
          } catch (Throwable failure) {
            outcome.completeExceptionally(failure);
          }
        };
    new Thread(revoke, "holdfast-test-revoke").start();
    try {
      return Blocking.join(outcome);
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  private static List<String> namesInUse(LockClient client) {
    try (Stream<LockSummary> locks = client.list("*")) {
      return locks.limit(LISTED_NAMES_MAX).map(LockSummary::name).sorted().toList();
    }
  }
}
