package dev.holdfast.spring.fence;

import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.PartialCommitException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.transaction.TransactionException;

/** One call of a fenced method and the outcome of its transactions. Confined to its thread. */
final class Fence {

  final Lease lease;
  final boolean exclusive;

  /** This call and the fenced calls that enclose it, outermost first: the order of locking. */
  final List<Fence> chain;

  /** The thread's unfinished transactions, innermost first. Shared by the chain. */
  final Deque<FencedTransaction> open;

  /** Where a check of this token has been committed, so that no earlier holder can still write. */
  final Set<DataSource> claimed = new HashSet<>();

  private final String where;
  private final String store;
  private boolean begun;
  private boolean uncovered;
  private boolean gap;
  private boolean mayHaveCommitted;
  private @Nullable RuntimeException rejection;

  Fence(String where, Lease lease, String store, boolean exclusive, @Nullable Fence outer) {
    this.where = where;
    this.lease = lease;
    this.store = store;
    this.exclusive = exclusive;
    this.open = outer == null ? new ArrayDeque<>() : outer.open;
    this.chain = new ArrayList<>(outer == null ? List.of() : outer.chain);
    chain.add(this);
  }

  void transactionBegun() {
    begun = true;
  }

  /** Recorded before the commit, because a commit that fails may still have taken effect. */
  void committing() {
    mayHaveCommitted = true;
  }

  void suspended() {
    uncovered = true;
  }

  /**
   * A new transaction or fenced call takes over from whatever was suspended.
   *
   * @param directly whether it did the suspending itself, so that nothing ran in between
   */
  void covered(BooleanSupplier directly) {
    for (Fence fence : chain) {
      if (fence.uncovered && !directly.getAsBoolean()) {
        fence.resumed();
      }
      fence.uncovered = false;
    }
  }

  void resumed() {
    if (uncovered) {
      gap = true;
      chain.forEach(Fence::committing);
    }
  }

  /** Spring offers no hook to install a barrier for NOT_SUPPORTED, so it is refused afterwards. */
  void requireNoGap() {
    if (gap) {
      throw refusal(
          "it suspended its transaction (NOT_SUPPORTED), and what ran meanwhile was not checked."
              + " Move that work out of the transaction");
    }
  }

  void requireLease() {
    if (rejection != null) {
      throw lost(lease.name(), rejection);
    }
    try {
      lease.requireRemaining(Duration.ZERO);
    } catch (LockLostException lost) {
      throw reject(lost);
    }
  }

  /** Rejects the current transaction and all later ones of this call. */
  HoldfastException reject(RuntimeException cause) {
    rejection = cause;
    return lost(lease.name(), cause);
  }

  /** Judged by the outermost call, whose caller may be the one that retries. */
  private HoldfastException lost(String lockName, Throwable cause) {
    return chain.get(0).mayHaveCommitted
        ? new PartialCommitException(where, lockName, store, cause)
        : new FencedRollbackException(where, lockName, store, cause);
  }

  LockedDeclarationException refusal(String reason) {
    return FencedMethod.refusal(where, reason);
  }

  /** The method has returned. That counts as success only if it has not swallowed a rejection. */
  void returned() {
    if (rejection != null) {
      throw lost(lease.name(), rejection);
    }
    requireNoGap();
    if (!begun) {
      throw refusal(
          "it returned without beginning a transaction, so nothing it did was checked. Add"
              + " @Transactional, or use a TransactionTemplate on every path");
    }
  }

  /** The exception for the caller of a method that has failed. */
  Throwable failed(Throwable failure) {
    if (failure instanceof FencedRollbackException inner && mayHaveCommitted) {
      return lost(inner.lockName(), Objects.requireNonNull(inner.getCause()));
    }
    // To the caller this exception would mean that the method has not run.
    if (failure instanceof LockNotAcquiredException busy && mayHaveCommitted) {
      return lost(busy.lockName(), busy);
    }
    if (failure instanceof DataAccessException || failure instanceof TransactionException) {
      if (failure.getCause() instanceof LockedDeclarationException refusal) {
        return refusal;
      }
      // A database that has ended a paused holder's session also fails the rollback, and Spring
      // then throws that error instead of ours.
      if (rejection != null || (!mayHaveCommitted && !lease.isHeld())) {
        return lost(lease.name(), failure);
      }
    }
    return failure;
  }
}
