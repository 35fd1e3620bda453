package dev.holdfast.guard.testing;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.testing.Traits.Trait;
import java.sql.SQLException;

/** The documented limits under which a correct program may fail although it holds its lock. */
final class Limits {

  enum Limit {
    UNCHECKABLE_SCRIPT,
    OLD_SNAPSHOT,
    KEPT_SNAPSHOT_ON_REPLICA,
    KEPT_SNAPSHOT_CONFLICT,
    COMMIT_HELD_BACK
  }

  private Limits() {}

  static boolean isSerializationFailure(Throwable thrown) {
    return thrown != null
        && ((thrown instanceof SQLException error && "40001".equals(error.getSQLState()))
            || isSerializationFailure(thrown.getCause()));
  }

  /** The limit that explains why the run has failed, possibly after some commits; else null. */
  static Limit explain(Traits traits, Trial trial) {
    RuntimeException thrown = trial.run.thrown;
    Throwable reason = trial.claimsPartialCommit() ? thrown.getCause() : thrown;
    // No check can come between the statements of a script.
    boolean script = trial.run.uncheckableScriptFailed;
    // Only a commit renews an old snapshot, and the transaction may be the wrapper's own.
    boolean oldSnapshot =
        traits.has(Trait.POOL_RUNS_TEST_QUERY)
            && (traits.database().isPostgresql()
                ? traits.has(Trait.SETS_LOCAL) && traits.has(Trait.REPEATABLE_READ)
                : traits.setsTenant());
    // A wrapper's transaction is kept on PostgreSQL, with its snapshot. That can lack a replica's
    // progress, or an inner transaction's change of the guard row.
    boolean keepsSnapshot =
        traits.has(Trait.REPEATABLE_READ)
            && (traits.has(Trait.SETS_LOCAL)
                || (traits.has(Trait.SETS_SESSION) && traits.has(Trait.AUTO_COMMIT_OFF)));
    // FencedDatabase cannot see its commit reach a pool bean.
    boolean commitIsHeldBack = traits.has(Trait.DEFERS_COMMIT) && traits.has(Trait.POOL_IS_BEAN);
    boolean unfenceable = Oracle.isUnfenceable(reason);
    boolean retryable = reason instanceof LockNotAcquiredException;
    // The program may catch the refusal, and then fail by itself.
    boolean caught =
        ProgramRun.isPlanned(thrown)
            && trial.run.exceptions.stream().anyMatch(Oracle::isUnfenceable);
    if (script && (unfenceable || caught)) {
      return Limit.UNCHECKABLE_SCRIPT;
    }
    if (oldSnapshot && (unfenceable || retryable)) {
      return Limit.OLD_SNAPSHOT;
    }
    if (keepsSnapshot && traits.has(Trait.SETS_LOCAL) && trial.reachedReplica() && retryable) {
      return Limit.KEPT_SNAPSHOT_ON_REPLICA;
    }
    if (keepsSnapshot && trial.hasGuardTable() && isSerializationFailure(reason)) {
      return Limit.KEPT_SNAPSHOT_CONFLICT;
    }
    return commitIsHeldBack && unfenceable ? Limit.COMMIT_HELD_BACK : null;
  }
}
