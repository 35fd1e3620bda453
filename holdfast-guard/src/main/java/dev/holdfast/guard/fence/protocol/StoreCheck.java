package dev.holdfast.guard.fence.protocol;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.spi.StoreLease.OwnRequest;
import dev.holdfast.sql.SqlBatch;
import dev.holdfast.store.support.Blocking;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Has the store confirm a lease before a commit. The database's lock or the guard row must be
 * locked already: if the store then still has the lease, any successor comes later, and waits.
 * Confined to the connection's thread.
 */
public final class StoreCheck {

  /** Takes the database's own lock for these claims, which an unfenced successor awaits. */
  public interface NamedLocks {
    void take(List<Claim> claims) throws SQLException;

    /** Adds that to the batch if it can. {@link #take} then does nothing. */
    void takeIn(SqlBatch batch, List<Claim> claims);
  }

  /** Bounds the questions in flight to the store. */
  private static final int MAX_QUESTIONS = 256;

  private static final Duration QUERY_WAIT = Duration.ofMillis(100);

  /** The claims that were confirmed since their rows were locked, before a write or a query. */
  private final Set<Claim> confirmed = new HashSet<>();

  private final Set<Claim> confirmedForQueries = new HashSet<>();

  StoreCheck() {}

  /**
   * Asks the store about many leases together.
   *
   * @param await runs the task that awaits an answer, and throws if the lease is lost
   */
  public static <T> void verify(
      List<T> holders, Function<T, Lease> leaseOf, BiConsumer<T, Runnable> await) {
    List<Runnable> answers = new ArrayList<>();
    for (T holder : holders) {
      if (leaseOf.apply(holder) instanceof StoreLease stored) {
        Runnable answer = stored.startVerification();
        answers.add(() -> await.accept(holder, answer));
      }
      if (answers.size() == MAX_QUESTIONS) {
        answers.forEach(Runnable::run);
        answers.clear();
      }
    }
    answers.forEach(Runnable::run);
  }

  /** Called when the transaction may have released its locks. */
  void forget() {
    confirmed.clear();
    confirmedForQueries.clear();
  }

  /**
   * The claims whose successors could miss a commit that changes data, because they may store no
   * token. A lock row rules that out: the store grants nothing while that row is locked.
   */
  List<Claim> unconfirmed(Proof proof, List<? extends Claim> claims, CheckTiming timing) {
    if (timing != CheckTiming.BEFORE_STATEMENT && timing != CheckTiming.LOCK_BEFORE_STATEMENT) {
      confirmed.clear();
    }
    confirmed.addAll(proof.lockRows());
    List<Claim> open = new ArrayList<>(claims);
    open.removeIf(confirmed::contains);
    return open;
  }

  /** Rejects a claim that its store does not confirm. */
  void confirm(List<Claim> claims) {
    verify(claims, it -> it.lease, StoreCheck::rejectIfLost);
    confirmed.addAll(claims);
  }

  private static void rejectIfLost(Claim claim, Runnable answer) {
    try {
      answer.run();
    } catch (LockLostException lost) {
      claim.requireLeases();
      throw claim.reject(lost);
    }
  }

  /**
   * Covers a write that a query hides. It leaves no trace in the guard row, so a successor's {@link
   * Observation} would miss it. Mere queries must continue while the store is silent.
   */
  void afterQueries(Proof proof, List<? extends Claim> claims) {
    if (!proof.usesGuardTable()) {
      return;
    }
    confirmedForQueries.addAll(proof.lockRows());
    Claim last = Claim.last(claims);
    long startNanos = last.ageNanos();
    for (Claim claim : claims) {
      if (confirmedForQueries.contains(claim)) {
        continue;
      }
      Duration left = QUERY_WAIT.minusNanos(last.ageNanos() - startNanos);
      if (!(left.isPositive() && claim.lastQuestion.isDone())) {
        return;
      }
      try {
        requireHeld(claim, left);
      } catch (ExecutionException | TimeoutException failure) {
        // A store with only exclusive locks cannot be asked. Its holders store their tokens first.
        if (!(failure.getCause() instanceof StoreRefusedException)) {
          return;
        }
      }
      confirmedForQueries.add(claim);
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
