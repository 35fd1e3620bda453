package dev.holdfast.guard.fence.table;

import static java.util.concurrent.TimeUnit.SECONDS;

import dev.holdfast.Lease;
import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.spi.StoreLease.Confirmation;
import dev.holdfast.spi.Token;
import dev.holdfast.store.support.Blocking;
import dev.holdfast.store.support.LeaseTimes;
import dev.holdfast.store.support.ShellWords;
import java.sql.Connection;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/** Finds out why a guard table has a higher token than a lease. Runs only after a rejection. */
public final class Rejections {

  /** The highest token above which a store can be raised. */
  static final long RAISABLE_MAX = Token.of(Token.FLOOR_MAX, Token.HANDOFFS_MAX);

  /** Short, because the caller's transaction may have locked the guard's row. */
  private static final int WAIT_SECONDS = 1;

  private static final String BEHIND =
      "The lock store confirms this lease, so the store's tokens are behind, as after a restore or"
          + " a move. Make sure that no writer uses another lock store, then run this, with the"
          + " store's login if it needs one: holdfast tokens raise --url %s --above %d";

  private static final String NOT_BEHIND =
      "The lock store confirms this lease, so acquire a new one. If that is rejected too, the row"
          + " has a token of a reader, another lock or another lock store.";

  private Rejections() {}

  /** Returns the exception for a single lock's lease whose row has accepted a higher token. */
  public static StaleTokenException explain(
      Lease lease, long accepted, GuardTable table, Connection connection) {
    String guard = "table " + table.name;
    Optional<Duration> leaseTime = LeaseTimes.expired(lease, lease.name());
    if (leaseTime.isPresent()) {
      return StaleTokenException.afterLeaseTime(
          lease.name(), guard, lease.fencingToken(), accepted, leaseTime.get());
    }
    Confirmation store;
    try {
      store = confirm(lease).orElse(null);
    } catch (TimeoutException slow) {
      // This constructor adds the hint that assumes nothing about the lease.
      return new StaleTokenException(lease.name(), guard, lease.fencingToken(), accepted);
    }
    String advice = null;
    if (store != null && lease instanceof StoreLease storeLease) {
      // Only a token that the store has never issued shows that it is behind.
      advice =
          store.highestToken() < accepted && accepted <= RAISABLE_MAX
              ? BEHIND.formatted(
                  ShellWords.quote(store.location()),
                  storeLease.raiseTarget(Math.max(accepted, table.highestToken(connection))))
              : NOT_BEHIND;
    }
    return new StaleTokenException(lease.name(), guard, lease.fencingToken(), accepted, advice);
  }

  private static Optional<Confirmation> confirm(Lease lease) throws TimeoutException {
    if (!lease.isHeld() || !(lease instanceof StoreLease storeLease)) {
      return Optional.empty();
    }
    try {
      return Blocking.get(storeLease.confirm().toCompletableFuture(), WAIT_SECONDS, SECONDS)
          .filter(_ -> lease.isHeld());
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    } catch (ExecutionException | RuntimeException unconfirmed) {
      return Optional.empty();
    }
  }
}
