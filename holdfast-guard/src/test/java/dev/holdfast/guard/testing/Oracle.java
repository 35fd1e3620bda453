package dev.holdfast.guard.testing;

import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.testing.Traits.Trait;
import dev.holdfast.guard.testing.Trial.Loss;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Judges the fenced runs of one program by the rows, against its unfenced run on the primary. */
public final class Oracle {

  enum Verdict {
    EQUAL,
    REFUSED,
    /** Failed because of one of the {@link Limits}. */
    LIMITED,
    LOST_AND_COMPLETED,
    LOST_AND_REFUSED,
    LOST_AND_ROLLED_BACK,
    LOST_AND_PARTIAL
  }

  private final Traits traits;
  private final Trial reference;
  private final boolean refusable;
  private final boolean callerCommits;
  private final Map<String, Integer> unchanged;

  Oracle(
      Traits traits,
      Program program,
      Trial reference,
      Map<String, Integer> unchanged,
      boolean refusable) {
    this.traits = traits;
    this.reference = reference;
    this.refusable = refusable;
    this.callerCommits = program.caller() == Program.Caller.WRITES_AND_COMMITS;
    this.unchanged = new TreeMap<>(unchanged);
    if (program.hasTransactions() && !traits.all().containsAll(Traits.DYNAMIC_DATASOURCE)) {
      // The program's own commit or rollback can end its caller's transaction.
      this.unchanged.remove(Program.CALLERS_ROW);
    }
  }

  public static void checkReplica(WritableReplica replica) {
    List<String> writes = replica.localWrites();
    require(writes.isEmpty(), "the replica was written to: " + writes);
    replica.catchUp();
  }

  Verdict judgeHeld(Trial trial) {
    checkSettings(trial);
    if (Limits.explain(traits, trial) != null) {
      require(!trial.readStaleRow(), "a row from before the lock was read");
      require(isWhole(trial.rows), "a transaction was split");
      return Verdict.LIMITED;
    }
    if (isRefusal(trial.run.thrown)) {
      require(refusable, "refused on an ordinary pool");
      require(isUnchanged(trial.rows), "refused, but the rows are not " + unchanged);
      return Verdict.REFUSED;
    }
    require(trial.rows.equals(reference.rows), "the rows differ");
    require(trial.run.outcome().equals(reference.run.outcome()), "the outcome differs");
    require(trial.run.seen.equals(reference.run.seen), "the values read differ");
    require(trial.settings.size() == reference.settings.size(), "the statements differ");
    return Verdict.EQUAL;
  }

  Verdict judgeLost(Trial trial, Loss loss) {
    checkSettings(trial);
    Map<String, Integer> own = withoutSuccessor(trial);
    RuntimeException thrown = trial.run.thrown;
    if (trial.claimsRollback()) {
      require(isUnchanged(own), "claims a rollback, but the rows are not " + unchanged);
      return Verdict.LOST_AND_ROLLED_BACK;
    }
    if (Limits.explain(traits, trial) != null) {
      require(isWhole(own), "a transaction was split");
      return Verdict.LOST_AND_REFUSED;
    }
    if (isRefusal(thrown)) {
      require(
          refusable || thrown instanceof LockNotAcquiredException, "refused on an ordinary pool");
      require(isUnchanged(own), "refused, but the rows are not " + unchanged);
      return Verdict.LOST_AND_REFUSED;
    }
    // A program that catches the rejection and then fails by itself has acknowledged nothing more.
    boolean replaced = trial.run.swallowed && ProgramRun.isPlanned(thrown);
    // Above READ COMMITTED, PostgreSQL may notice the successor's commit first.
    boolean conflict =
        traits.has(Trait.REPEATABLE_READ)
            && (Limits.isSerializationFailure(thrown)
                || trial.run.seen.contains("CannotAcquireLockException"));
    if (replaced
        || conflict
        || trial.claimsPartialCommit()
        || thrown instanceof LockLostException) {
      // A wrapper that shares may itself commit half of the work that an exception interrupts.
      require(
          traits.has(Trait.SHARES) || isCommittedState(own, loss.step()),
          "a commit was undone, or a transaction was split");
      return Verdict.LOST_AND_PARTIAL;
    }
    require(trial.run.outcome().equals(reference.run.outcome()), "the outcome hides the loss");
    if (ProgramRun.isPlanned(thrown) && !own.equals(reference.rows) && lacksOnlyOpenWrites(own)) {
      return Verdict.LOST_AND_PARTIAL;
    }
    if (ProgramRun.isPlanned(thrown)
        && !own.equals(reference.rows)
        && (traits.has(Trait.IGNORES_ROLLBACK) || traits.has(Trait.DEFERS_ROLLBACK))) {
      // The unfenced run commits writes that the program has tried to roll back. A stale holder
      // must not.
      require(isCommittedState(own, loss.step()), "a commit was undone");
      return Verdict.LOST_AND_PARTIAL;
    }
    require(own.equals(reference.rows), "the holder's acknowledged update was lost");
    return Verdict.LOST_AND_COMPLETED;
  }

  /**
   * Unfenced, the caller's commit includes the writes that a failed program has left open. Those of
   * a stale holder are rolled back, but the caller's write and all earlier commits must remain.
   */
  private boolean lacksOnlyOpenWrites(Map<String, Integer> rows) {
    int beforeCallersCommit = reference.history.size() - 2;
    return callerCommits
        && rows.equals(reference.history.get(beforeCallersCommit))
        && rows.get(Program.CALLERS_ROW).equals(reference.rows.get(Program.CALLERS_ROW));
  }

  /** A failure may omit statements, but those that run must see what they see unfenced. */
  private void checkSettings(Trial trial) {
    Iterator<Map<String, String>> expected = reference.settings.iterator();
    for (Map<String, String> actual : trial.settings) {
      Set<Map.Entry<String, String>> missed = new LinkedHashSet<>();
      boolean found = false;
      while (!found && expected.hasNext()) {
        Map<String, String> next = expected.next();
        found = actual.entrySet().containsAll(next.entrySet());
        if (next.get("SQL").equals(actual.get("SQL"))) {
          missed.addAll(next.entrySet());
        }
      }
      missed.removeAll(actual.entrySet());
      require(found, "a statement ran without the settings " + missed + ": " + actual);
    }
    require(
        traits.losesReset() || trial.idleSettings.equals(reference.idleSettings),
        "left in the pool: " + trial.idleSettings + ", and unfenced: " + reference.idleSettings);
  }

  /** A caller that commits after a refusal leaves rows that the unfenced run has never had. */
  private boolean isWhole(Map<String, Integer> rows) {
    return isCommittedState(rows, 0) || isUnchanged(rows);
  }

  /** Whether the unfenced run has had these rows at the given step or later. */
  private boolean isCommittedState(Map<String, Integer> rows, int step) {
    return reference.history.lastIndexOf(rows) >= step;
  }

  /** Checks the successor's deposit, and returns the rows without it. */
  private static Map<String, Integer> withoutSuccessor(Trial trial) {
    Map<String, Integer> own = new TreeMap<>(trial.rows);
    Successor successor = trial.successor;
    boolean deposited = own.get(successor.row) >= Successor.AMOUNT;
    if (!trial.acknowledged) {
      require(!deposited, "the successor was refused, but has written");
      return own;
    }
    require(deposited, "the successor's acknowledged update was lost");
    own.merge(successor.row, -Successor.AMOUNT, Integer::sum);
    // The successor could have written back any row that it read.
    require(
        Program.ROWS.stream().allMatch(row -> own.get(row).equals(successor.read.get(row))),
        "the holder committed after the successor had read " + successor.read);
    return own;
  }

  private boolean isUnchanged(Map<String, Integer> rows) {
    return rows.entrySet().containsAll(unchanged.entrySet());
  }

  private static boolean isRefusal(RuntimeException thrown) {
    return isUnfenceable(thrown) || thrown instanceof LockNotAcquiredException;
  }

  static boolean isUnfenceable(Throwable thrown) {
    return thrown instanceof IllegalStateException
        && String.valueOf(thrown.getMessage()).contains("cannot be fenced");
  }

  private static void require(boolean condition, String violation) {
    if (!condition) {
      throw new AssertionError(violation);
    }
  }
}
