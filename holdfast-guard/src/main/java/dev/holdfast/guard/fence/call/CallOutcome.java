package dev.holdfast.guard.fence.call;

import dev.holdfast.guard.fence.protocol.DatabaseAddress;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Enforces the rule that Holdfast reports only what it saw. It collects what has become of a call's
 * transactions, and describes that for an exception. Confined to the call's thread.
 */
public final class CallOutcome {

  private static final int MAX_NAMES = 4;

  /** Whether a statement has run through a fenced connection. */
  private boolean fencedStatement;

  /** How often writes have passed their check, or have left Holdfast's sight. */
  private long possibleCommits;

  /** The databases whose servers have shown that a rollback ended the transaction. */
  private final Set<String> rolledBack = new LinkedHashSet<>();

  void sawStatement() {
    fencedStatement = true;
  }

  public boolean hasFencedStatement() {
    return fencedStatement;
  }

  void mayCommit() {
    possibleCommits++;
  }

  /** Called if the server has refused the commit that was counted last. */
  public void commitRefused() {
    possibleCommits--;
  }

  long possibleCommits() {
    return possibleCommits;
  }

  void sawRollback(DatabaseAddress address) {
    if (rolledBack.size() < MAX_NAMES) {
      rolledBack.add(address.toString());
    }
  }

  public boolean mayHaveCommitted() {
    return possibleCommits > 0;
  }

  /** A sentence, without its full stop, about a call that has committed nothing. */
  public String describeRollback() {
    if (!rolledBack.isEmpty()) {
      return "Its transaction in %s was rolled back, and no fenced write was committed"
          .formatted(String.join(" and ", rolledBack));
    }
    return fencedStatement
        ? "No fenced write was committed"
        : "It has run no statement in a fenced transaction, so none of its work was fenced";
  }
}
