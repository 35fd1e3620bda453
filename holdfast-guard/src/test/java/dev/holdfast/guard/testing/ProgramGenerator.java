package dev.holdfast.guard.testing;

import dev.holdfast.guard.testing.Program.Caller;
import dev.holdfast.guard.testing.Program.Op;
import dev.holdfast.guard.testing.Program.Step;
import dev.holdfast.guard.testing.Traits.Trait;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/** Draws a program that never waits for its own row locks, nor reads its writes from a replica. */
public final class ProgramGenerator {

  private static final int DEPTH = 3;
  private static final List<Op> LEAVES =
      List.of(Op.READ, Op.READ, Op.DEPOSIT, Op.DEPOSIT, Op.DEPOSIT, Op.ADD, Op.SET);
  private static final List<Op> BLOCKS = List.copyOf(EnumSet.range(Op.CURSOR, Op.CATCH_ALL));

  /** A borrowed connection. The id 0 stands for one borrow per statement. */
  private record Loan(int id, boolean transactional, boolean readOnly) {}

  private final SplittableRandom random;
  private final Traits traits;
  private final Scripts scripts;

  /** The loan that may have locked each row. */
  private final Map<String, Loan> owners = new HashMap<>();

  private final Set<String> written = new HashSet<>();
  private int loans;
  private int writes;
  private int openCursors;

  private ProgramGenerator(SplittableRandom random, Traits traits) {
    this.random = random;
    this.traits = traits;
    scripts = new Scripts(random, traits);
  }

  public static Program draw(SplittableRandom random, Traits traits) {
    return new ProgramGenerator(random, traits).program();
  }

  /** Draws a program whose call begins a Spring transaction. */
  static Program drawInTransaction(SplittableRandom random, Traits traits) {
    ProgramGenerator generator = new ProgramGenerator(random, traits);
    Loan loan = new Loan(++generator.loans, true, false);
    return new Program(generator.borrow(Op.REQUIRED, 0, loan, loan).body(), Caller.PLAIN);
  }

  /** Draws a program that uses only the connection that its call has borrowed. */
  public static Program drawOnOneConnection(SplittableRandom random, Traits traits) {
    ProgramGenerator generator = new ProgramGenerator(random, traits);
    List<Step> steps = new ArrayList<>();
    for (int left = random.nextInt(2, 6); left > 0; left--) {
      steps.add(generator.onOneConnection(0));
    }
    if (random.nextInt(4) == 0) {
      steps.add(Step.of(Op.THROW, List.of()));
    }
    return new Program(
        steps, traits.has(Trait.SHARES) ? generator.pick(List.of(Caller.values())) : Caller.PLAIN);
  }

  private Step onOneConnection(int depth) {
    if (depth == DEPTH || random.nextBoolean()) {
      return access(pick(LEAVES), pick(Program.ROWS));
    }
    // A commit or rollback would end an enclosing savepoint or cursor.
    if (depth == 0 && endsByScript()) {
      return scripts.ending(pick(Program.ROWS), amount(), true);
    }
    if (depth == 0 && random.nextBoolean()) {
      Op op = pick(List.of(Op.COMMIT, Op.COMMIT, Op.ROLLBACK, Op.AUTO_COMMIT));
      return Step.of(op, op == Op.AUTO_COMMIT ? List.of(onOneConnection(DEPTH)) : List.of());
    }
    Op op = pick(List.of(Op.CURSOR, Op.SAVEPOINT_RELEASED, Op.SAVEPOINT_ROLLED_BACK, Op.CATCH_ALL));
    return new Step(
        op,
        "",
        random.nextInt(3),
        List.of(onOneConnection(op == Op.CATCH_ALL ? depth : depth + 1)));
  }

  private Program program() {
    boolean scoped = traits.has(Trait.SHARES) && random.nextInt(6) > 0;
    Loan none = new Loan(0, scoped && traits.has(Trait.BEGINS), false);
    List<Step> steps = block(0, none, none, 3);
    if (!scoped) {
      return new Program(steps, Caller.PLAIN);
    }
    if (random.nextInt(3) == 0) {
      return new Program(
          steps,
          pick(List.of(Caller.SCOPE, Caller.WRITES_AND_COMMITS, Caller.WRITES_AND_ROLLS_BACK)));
    }
    // Only a read precedes the scope, because no refusal could undo an earlier commit.
    Step scope = Step.of(Op.SCOPE, steps);
    return new Program(
        random.nextInt(3) == 0 ? List.of(read(), scope) : List.of(scope), Caller.PLAIN);
  }

  /** Statements use {@code current}, whereas Spring's transactions join {@code spring}. */
  private List<Step> block(int depth, Loan current, Loan spring, int throwsOneIn) {
    List<Step> steps = new ArrayList<>();
    for (int left = depth == 0 ? random.nextInt(2, 5) : random.nextInt(1, 3); left > 0; left--) {
      boolean nests = depth < DEPTH && random.nextInt(5) < 2;
      steps.add(nests ? nest(depth + 1, current, spring) : leaf(current));
    }
    if (random.nextInt(throwsOneIn) == 0) {
      steps.add(Step.of(Op.THROW, List.of()));
    }
    return steps;
  }

  private Step nest(int depth, Loan current, Loan spring) {
    Op op = pick(BLOCKS);
    return switch (op) {
      case CURSOR -> {
        openCursors++;
        List<Step> body = block(depth, current, spring, 10);
        openCursors--;
        yield new Step(op, "", random.nextInt(3), body);
      }
      case SAVEPOINT_RELEASED, SAVEPOINT_ROLLED_BACK -> {
        // MySQL's driver allows no savepoint on a read-only connection.
        if (current.transactional() && !current.readOnly()) {
          yield Step.of(op, block(depth, current, spring, 10));
        }
        Step savepoint = borrow(op, depth, new Loan(++loans, true, false), spring);
        yield Step.of(Op.MANUAL_COMMIT, List.of(savepoint));
      }
      case REQUIRED, NESTED, READ_ONLY, REQUIRES_NEW -> {
        if (spring.id() != 0 && op != Op.REQUIRES_NEW) {
          yield Step.of(spring.readOnly() ? Op.REQUIRED : op, block(depth, spring, spring, 8));
        }
        Loan loan = new Loan(++loans, true, op == Op.READ_ONLY);
        yield borrow(op, depth, loan, loan);
      }
      case BORROW, MANUAL_COMMIT, MANUAL_ROLLBACK ->
          borrow(op, depth, new Loan(++loans, op != Op.BORROW, false), spring);
      default -> {
        // An exception matters most when it leaves a transaction.
        Step inner = nest(depth, current, spring);
        List<Step> body = new ArrayList<>(inner.body());
        if (random.nextBoolean()) {
          body.add(Step.of(Op.THROW, List.of()));
        }
        yield Step.of(op, List.of(new Step(inner.op(), "", inner.number(), body)));
      }
    };
  }

  private Step borrow(Op op, int depth, Loan loan, Loan spring) {
    List<Step> body = block(depth, loan, spring, 10);
    String row = pick(Program.ROWS);
    // Here, no savepoint or cursor is open on the loan.
    boolean savepoint = op == Op.SAVEPOINT_RELEASED || op == Op.SAVEPOINT_ROLLED_BACK;
    boolean inTransaction = loan.transactional() || traits.has(Trait.AUTO_COMMIT_OFF);
    if (!savepoint && isWritable(row, loan) && endsByScript()) {
      written.add(row);
      owners.put(row, loan);
      body.add(scripts.ending(row, amount(), inTransaction));
    }
    // A cursor repeats its body, so a later step there also precedes this one.
    if (openCursors == 0) {
      owners.values().removeIf(loan::equals);
    }
    return Step.of(op, body);
  }

  private Step leaf(Loan loan) {
    String row = pick(Program.ROWS);
    if (traits.has(Trait.REPLICA)
        && openCursors == 0
        && !written.contains(row)
        && random.nextBoolean()) {
      return new Step(
          random.nextInt(3) == 0 ? Op.ROUTED_TRANSACTION : Op.ROUTED_READ, row, 0, List.of());
    }
    Op op = pick(LEAVES);
    if (op == Op.READ || !isWritable(row, loan)) {
      return read();
    }
    boolean needsCommit = !loan.transactional() && traits.has(Trait.AUTO_COMMIT_OFF);
    written.add(row);
    if (loan.id() != 0 || openCursors > 0) {
      owners.put(row, loan);
    }
    Step write = access(op, row);
    return needsCommit ? Step.of(Op.MANUAL_COMMIT, List.of(write)) : write;
  }

  private boolean isWritable(String row, Loan loan) {
    return !loan.readOnly() && owners.getOrDefault(row, loan).equals(loan);
  }

  private Step access(Op op, String row) {
    return op != Op.READ && traits.has(Trait.SCRIPTS) && random.nextInt(4) == 0
        ? scripts.harmless(row, amount())
        : new Step(op, row, amount(), List.of());
  }

  /** On a shared connection, the script would end the transactions of other borrowers. */
  private boolean endsByScript() {
    return traits.has(Trait.SCRIPTS) && !traits.has(Trait.SHARES) && random.nextInt(3) == 0;
  }

  /** Powers of two show which writes a balance contains. */
  private int amount() {
    return 1 << (writes++ % 12);
  }

  private Step read() {
    return new Step(Op.READ, pick(Program.ROWS), 0, List.of());
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
