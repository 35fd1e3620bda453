package dev.holdfast.guard.testing;

import dev.holdfast.guard.testing.Program.Op;
import dev.holdfast.guard.testing.Program.Step;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/** Draws strings of several statements, and statements that only look like several. */
final class Scripts {

  // In each form, @ stands for an update, and ~ for a pause in which a successor can commit.

  private static final List<String> HARMLESS =
      List.of(
          "@;",
          "@; @",
          "@; SELECT 1",
          "SELECT 1; @",
          "SELECT ';'; SELECT count(*) FROM account",
          "@ AND id <> '; COMMIT'",
          "@ AND id <> 'it''s; BEGIN'; SELECT 1",
          "/* first; COMMIT */ @",
          "@ -- ; COMMIT\n");
  private static final List<String> HARMLESS_ON_POSTGRESQL = List.of("@ AND id <> $q$'; END$q$");
  private static final List<String> HARMLESS_ON_INNODB =
      List.of("@ # it's; COMMIT\n", "@ AND id <> \"; COMMIT\"");

  // A nested comment or an escaped quote counts as a possible commit, even where it hides none.
  private static final List<String> COMMITTING =
      List.of(
          "@; COMMIT",
          "@; /* it's done */ COMMIT",
          "@; -- done\nCOMMIT",
          "@ AND id <> '--'; COMMIT");
  private static final List<String> COMMITTING_ON_POSTGRESQL =
      List.of(
          "@; END",
          "@; /* /* */ */ COMMIT",
          "@ /* /* */; COMMIT */",
          "@ AND id <> '\\'; COMMIT",
          "@ AND id <> E'\\'; COMMIT'");
  private static final List<String> COMMITTING_ON_INNODB =
      List.of(
          "@; # done\nCOMMIT",
          "@; /*!40000 COMMIT */",
          "@ AND 1--1; COMMIT",
          "@ AND id <> '\\'; COMMIT'");

  private static final List<String> BEGINNING =
      List.of("BEGIN; ~; @; COMMIT", "START TRANSACTION; ~; @; COMMIT");
  private static final List<String> ENDING_FIRST = List.of("ROLLBACK; ~; @", "COMMIT; ~; @");
  private static final List<String> ENDING_TWICE =
      List.of("ROLLBACK; ~; @; COMMIT", "@; COMMIT; ~; @; COMMIT");

  private final SplittableRandom random;
  private final boolean postgresql;

  Scripts(SplittableRandom random, Traits traits) {
    this.random = random;
    postgresql = traits.database().isPostgresql();
  }

  Step harmless(String row, int amount) {
    List<String> forms = join(HARMLESS, postgresql ? HARMLESS_ON_POSTGRESQL : HARMLESS_ON_INNODB);
    return step(Op.SCRIPT, forms, row, amount);
  }

  /** Draws a script that ends its transaction, and leaves the auto-commit mode as it was. */
  Step ending(String row, int amount, boolean inTransaction) {
    List<String> committing =
        join(COMMITTING, postgresql ? COMMITTING_ON_POSTGRESQL : COMMITTING_ON_INNODB);
    // With auto-commit, each statement on InnoDB and each string on PostgreSQL commits by itself.
    // pgjdbc begins no transaction within a string, and InnoDB's BEGIN commits the open one.
    List<List<String>> checkable =
        !inTransaction
            ? List.of(committing)
            : postgresql
                ? List.of(committing, BEGINNING)
                : List.of(
                    committing, ENDING_FIRST, List.of("@; SET autocommit=1; SET autocommit=0"));
    List<List<String>> uncheckable =
        !inTransaction
            ? List.of(BEGINNING, ENDING_FIRST, ENDING_TWICE)
            : postgresql
                ? List.of(ENDING_FIRST, ENDING_TWICE)
                : List.of(
                    BEGINNING, ENDING_TWICE, List.of("SET autocommit=1; ~; @; SET autocommit=0"));
    return random.nextInt(3) == 0
        ? step(Op.UNCHECKABLE_SCRIPT, pick(uncheckable), row, amount)
        : step(Op.SCRIPT, pick(checkable), row, amount);
  }

  private Step step(Op op, List<String> forms, String row, int amount) {
    String update = "UPDATE account SET balance = balance + %d WHERE id = '%s'";
    String pause = postgresql ? "SELECT pg_sleep(0.05)" : "DO SLEEP(0.05)";
    String sql = pick(forms).replace("~", pause).replace("@", update.formatted(amount, row));
    return new Step(op, row, amount, List.of(), sql);
  }

  private static List<String> join(List<String> first, List<String> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
