package dev.holdfast.guard.fence.protocol;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.spi.StoreLease.OwnRequest;
import dev.holdfast.sql.KeptTransactionSql;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.store.support.Blocking;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/**
 * Covers a commit that leaves no trace in its guard row, which a successor's {@link Observation}
 * would miss. The row must be locked already. If the store then still has the lease, any successor
 * comes later, and waits for that lock.
 */
final class StoreCheck {

  private static final Duration QUERY_WAIT = Duration.ofMillis(100);

  /** The claims that were confirmed since their rows were locked. */
  private final Set<Claim> confirmed = new HashSet<>();

  /** Called when the transaction may have released its row locks. */
  void forget() {
    confirmed.clear();
  }

  /**
   * Rejects a claim that its store does not confirm, if that store can be asked.
   *
   * @param counts selects the exclusive claims whose guard rows the check has updated
   * @param required false for mere queries, which must continue while the store is silent
   */
  void run(
      SqlDialect dialect,
      Proof proof,
      List<? extends Claim> claims,
      Predicate<Claim> counts,
      boolean required) {
    // PostgreSQL notes each row's last locker, and a lock row shows the grant itself.
    if (!proof.usesGuardTable() || dialect instanceof KeptTransactionSql) {
      return;
    }
    confirmed.addAll(proof.lockRows());
    Claim last = Claim.last(claims);
    long startNanos = last.ageNanos();
    for (Claim claim : claims) {
      if (confirmed.contains(claim) || (claim.exclusive && counts.test(claim))) {
        continue;
      }
      Duration left = QUERY_WAIT.minusNanos(last.ageNanos() - startNanos);
      if (!required && !(left.isPositive() && claim.lastQuestion.isDone())) {
        return;
      }
      try {
        requireHeld(claim, required ? claim.maxWait : left);
      } catch (ExecutionException | TimeoutException failure) {
        // A store with only exclusive locks cannot be asked. Its holders store their tokens first.
        if (!(failure.getCause() instanceof StoreRefusedException)) {
          if (!required) {
            return;
          }
          claim.requireLeases();
          throw claim.rejectAsRetryable(
              "the store has not confirmed its lease before the commit: "
                  + Objects.requireNonNullElse(failure.getCause(), failure));
        }
      }
      confirmed.add(claim);
    }
  }

  private static void requireHeld(Claim claim, Duration wait)
      throws ExecutionException, TimeoutException {
    if (claim.lease instanceof StoreLease lease && !ask(claim, lease, wait)) {
      claim.requireLeases();
      String name = claim.lease.name();
      throw claim.reject(
          new LockLostException(
              "Lease of '%s' was lost: the store no longer has it. Stop this work.".formatted(name),
              name,
              lease.storeAddress(),
              LossReason.STORE_SAID));
    }
  }

  /** Whether the store answers this check, so that an earlier holder has had to pass it. */
  static boolean isAvailable(Claim claim) {
    try {
      if (claim.lease instanceof StoreLease lease && ask(claim, lease, claim.maxWait)) {
        return true;
      }
    } catch (ExecutionException | TimeoutException unanswered) {
      // Storing the token at once is safe with every store.
    }
    // Checking the whole chain for each new claim would be quadratic.
    if (!claim.lease.isHeld()) {
      claim.requireLeases();
    }
    return false;
  }

  private static boolean ask(Claim claim, StoreLease lease, Duration wait)
      throws ExecutionException, TimeoutException {
    OwnRequest request = lease.ownRequest().orElse(null);
    if (request == null) {
      return false;
    }
    try {
      claim.lastQuestion = request.isGranted().toCompletableFuture();
      return Blocking.get(claim.lastQuestion, wait.toMillis(), MILLISECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new ExecutionException(interrupted);
    }
  }
}
