package dev.holdfast.guard.testing;

import java.util.List;
import java.util.stream.Stream;

/**
 * The body of a locked call, as a tree of steps.
 *
 * @param steps what the call does
 * @param caller what happens around the call
 */
public record Program(List<Step> steps, Caller caller) {

  public static final List<String> ROWS = List.of("a", "b", "c", "d");

  /** The row that the caller writes without the lock. */
  public static final String CALLERS_ROW = "z";

  public enum Caller {
    PLAIN,
    /** Opens the wrapper's scope around the call. */
    SCOPE,
    /** Writes in that scope before the call, and commits even if the call fails. */
    WRITES_AND_COMMITS,
    /** Writes in that scope before the call, and rolls back after it. */
    WRITES_AND_ROLLS_BACK
  }

  public enum Op {
    READ,
    /** Reads from the replica, on a connection of its own. */
    ROUTED_READ,
    /** Reads from the replica, in a new read-only transaction. */
    ROUTED_TRANSACTION,
    /** Reads a row, and then writes the sum. */
    DEPOSIT,
    ADD,
    SET,
    /** Sends its SQL as one string. */
    SCRIPT,
    /** Its SQL begins a transaction, or commits a write after it has ended one. */
    UNCHECKABLE_SCRIPT,
    THROW,
    /** Runs its body for each of two rows. Its number is the fetch size. */
    CURSOR,
    SAVEPOINT_RELEASED,
    SAVEPOINT_ROLLED_BACK,
    REQUIRED,
    REQUIRES_NEW,
    NESTED,
    READ_ONLY,
    /** Runs its body on a connection taken directly from the data source. */
    BORROW,
    MANUAL_COMMIT,
    MANUAL_ROLLBACK,
    /** Catches the program's own exception. */
    CATCH,
    /** Also catches Holdfast's exceptions. */
    CATCH_ALL,
    /** The wrapper's own transaction scope. */
    SCOPE,
    /** Commits on the current connection, as a library does. */
    COMMIT,
    ROLLBACK,
    /** Runs its body with auto-commit on. */
    AUTO_COMMIT
  }

  public record Step(Op op, String row, int number, List<Step> body, String sql) {
    public Step(Op op, String row, int number, List<Step> body) {
      this(op, row, number, body, "");
    }

    public static Step of(Op op, List<Step> body) {
      return new Step(op, "", 0, body);
    }

    Stream<Step> flatten() {
      return Stream.concat(Stream.of(this), body.stream().flatMap(Step::flatten));
    }

    @Override
    public String toString() {
      String arguments =
          !sql.isEmpty()
              ? sql.replace("\n", "\\n")
              : (row + " " + (number == 0 ? "" : number)).strip();
      return op + (arguments.isEmpty() ? "" : "(" + arguments + ")") + (body.isEmpty() ? "" : body);
    }
  }

  public List<Step> find(Op... ops) {
    return steps.stream()
        .flatMap(Step::flatten)
        .filter(it -> List.of(ops).contains(it.op()))
        .toList();
  }

  boolean hasTransactions() {
    return !find(
            Op.REQUIRED,
            Op.REQUIRES_NEW,
            Op.NESTED,
            Op.READ_ONLY,
            Op.MANUAL_COMMIT,
            Op.MANUAL_ROLLBACK)
        .isEmpty();
  }

  /** The same caller with a call that fails at once, which defines "nothing changed". */
  Program failingAtOnce() {
    return new Program(List.of(Step.of(Op.THROW, List.of())), caller);
  }
}
