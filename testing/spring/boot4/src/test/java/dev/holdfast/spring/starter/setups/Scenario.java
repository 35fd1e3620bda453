package dev.holdfast.spring.starter.setups;

import static dev.holdfast.spring.starter.setups.Deployment.eventually;

import dev.holdfast.Lease;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.starter.setups.Deposit.Style;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * What two instances do to one empty account. Where the replica lags, it does so from the first
 * holder's read on: it then shows that holder's token, but no deposit.
 */
enum Scenario {
  /** Both instances compete for the lock, often enough for drivers to prepare their statements. */
  PLAIN_DEPOSITS,
  /** The holder loses its lock after its read, and does not know that a successor has committed. */
  STALE_WRITE,
  /** The same, but the holder's client has noticed the loss. */
  WRITE_AFTER_NOTICED_LOSS,
  /** As {@link #STALE_WRITE}, without a transaction. */
  STALE_AUTO_COMMIT,
  /** As {@link #WRITE_AFTER_NOTICED_LOSS}, without a transaction. */
  AUTO_COMMIT_AFTER_NOTICED_LOSS,
  /** The holder loses its lock while it is paused inside its commit, and a successor starts. */
  PAUSED_COMMIT,
  /** Each holder in turn reads in a read-only transaction, and writes in a second one. */
  TWO_TRANSACTIONS,
  /** As {@link #STALE_WRITE}, with those two transactions. */
  STALE_SECOND_TRANSACTION;

  private static final long HOLDER = 1;
  private static final long SUCCESSOR = 100;
  private static final int ROUNDS = 6;

  /** The calls of a scenario, by what they must do unless they are refused. */
  record Calls(List<Deposit> mustReturn, List<Deposit> mustRollBack, List<Deposit> mayDoEither) {
    Calls() {
      this(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    }

    List<Deposit> all() {
      List<Deposit> all = new ArrayList<>(mustRollBack);
      all.addAll(mayDoEither);
      all.addAll(mustReturn);
      return all;
    }
  }

  /** A write that passes neither a bean's data source nor a transaction manager is invisible. */
  boolean appliesTo(Setup setup) {
    boolean autoCommits = this == STALE_AUTO_COMMIT || this == AUTO_COMMIT_AFTER_NOTICED_LOSS;
    return !autoCommits || setup.wrapper() != Wrapper.PROXY_REMOVED_LATER;
  }

  /** Runs the scenario until all of its calls have ended. */
  Calls run(Deployment on, long id) {
    Calls calls =
        switch (this) {
          case PLAIN_DEPOSITS -> compete(on, id);
          case STALE_WRITE -> loseLock(on, id, Accounts::deposit, on::endLease);
          case WRITE_AFTER_NOTICED_LOSS ->
              loseLock(on, id, Accounts::deposit, on::endLeaseWithNotice);
          case STALE_AUTO_COMMIT -> loseLock(on, id, Accounts::depositWithAutoCommit, on::endLease);
          case AUTO_COMMIT_AFTER_NOTICED_LOSS ->
              loseLock(on, id, Accounts::depositWithAutoCommit, on::endLeaseWithNotice);
          case PAUSED_COMMIT -> pauseInCommit(on, id);
          case TWO_TRANSACTIONS -> takeTurns(on, id, Accounts::depositInTwoTransactions);
          case STALE_SECOND_TRANSACTION ->
              loseLock(on, id, Accounts::depositInTwoTransactions, on::endLease);
        };
    calls.all().forEach(Deposit::awaitEnd);
    return calls;
  }

  private static Calls takeTurns(Deployment on, long id, Style style) {
    Calls calls = new Calls();
    calls.mustReturn.add(
        Deposit.start(on.first, style, id, HOLDER, on.database::beginLag).awaitEnd());
    calls.mustReturn.add(Deposit.start(on.second, style, id, SUCCESSOR, () -> {}).awaitEnd());
    return calls;
  }

  private static Calls compete(Deployment on, long id) {
    Calls calls = takeTurns(on, id, Accounts::deposit);
    for (int round = 0; round < ROUNDS; round++) {
      calls.mustReturn.add(Deposit.start(on.first, Accounts::deposit, id, HOLDER, () -> {}));
      calls.mustReturn.add(Deposit.start(on.second, Accounts::deposit, id, SUCCESSOR, () -> {}));
    }
    return calls;
  }

  private static Calls loseLock(Deployment on, long id, Style style, Consumer<Lease> endLease) {
    Calls calls = new Calls();
    CompletableFuture<Lease> lease = new CompletableFuture<>();
    CompletableFuture<Void> resumed = new CompletableFuture<>();
    Runnable pause =
        () -> {
          lease.complete(Locks.currentLease().orElseThrow());
          resumed.join();
        };
    Deposit holder = Deposit.start(on.first, style, id, HOLDER, pause);
    calls.mustRollBack.add(holder);
    try {
      eventually().until(() -> lease.isDone() || holder.ended().isDone());
      if (lease.isDone()) {
        on.database.beginLag();
        endLease.accept(lease.join());
      }
      calls.mustReturn.add(Deposit.start(on.second, style, id, SUCCESSOR, () -> {}).awaitEnd());
    } finally {
      resumed.complete(null);
    }
    return calls;
  }

  private static Calls pauseInCommit(Deployment on, long id) {
    Calls calls = new Calls();
    CompletableFuture<Lease> lease = new CompletableFuture<>();
    try (CommitGate gate = on.pauseCommit(id, HOLDER)) {
      Deposit holder =
          Deposit.start(
              on.first,
              Accounts::deposit,
              id,
              HOLDER,
              () -> lease.complete(Locks.currentLease().orElseThrow()));
      calls.mayDoEither.add(holder);
      eventually().until(() -> gate.isReached() || holder.ended().isDone());
      if (!gate.isReached()) {
        if (holder.failure() == null) {
          throw new AssertionError("The holder committed without reaching the gate");
        }
        // It lost no lock, so only a refusal excuses its failure.
        return new Calls(List.of(holder), List.of(), List.of());
      }
      on.database.beginLag();
      on.endLease(lease.join());
      AtomicBoolean hasRead = new AtomicBoolean();
      Deposit successor =
          Deposit.start(on.second, Accounts::deposit, id, SUCCESSOR, () -> hasRead.set(true));
      calls.mustReturn.add(successor);
      on.awaitUnlessBlocked(() -> hasRead.get() || successor.ended().isDone());
    }
    return calls;
  }
}
