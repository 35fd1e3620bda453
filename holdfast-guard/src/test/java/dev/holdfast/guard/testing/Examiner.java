package dev.holdfast.guard.testing;

import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.testing.Limits.Limit;
import dev.holdfast.guard.testing.Oracle.Verdict;
import dev.holdfast.guard.testing.Program.Op;
import dev.holdfast.guard.testing.Program.Step;
import dev.holdfast.guard.testing.ProgramRun.Invoker;
import dev.holdfast.guard.testing.Traits.Trait;
import dev.holdfast.guard.testing.Trial.Loss;
import dev.holdfast.guard.testing.Trial.Rig;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import javax.sql.DataSource;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.transaction.CannotCreateTransactionException;

/** Draws the programs of one case, runs them unfenced and fenced, and has the oracle judge them. */
final class Examiner implements AutoCloseable {

  /**
   * A fenced run that the oracle has accepted.
   *
   * @param number the last part of its path
   */
  record Result(int number, String path, Verdict verdict, boolean usedReplica, boolean deposited) {

    /** Whether the call failed although it held its lock. */
    boolean failed() {
      return verdict == Verdict.REFUSED || verdict == Verdict.LIMITED;
    }
  }

  private record Api(
      Invoker unfenced,
      Invoker fenced,
      BiFunction<SplittableRandom, Traits, Program> generator,
      boolean refusable) {}

  private static final int LOSSES = 2;
  private static final int TRACE_LINES = 40;

  private final Case subject;
  private final Traits traits;
  private final Rig rig;
  private final Invoker plain;
  private final Api database;
  private boolean needsFirstWrite;

  /** Holdfast remembers what it has learned about servers and wrappers per application. */
  Examiner(Case subject, Site site, WritableReplica replica, Applications applications) {
    this.subject = subject;
    traits = subject.traits();
    needsFirstWrite =
        traits.hidesReplication() && traits.has(Trait.POOL_RUNS_TEST_QUERY) && traits.setsTenant();
    Wrapper wrapper = new Wrapper(traits, site::url);
    AbstractBank bank = applications.start(site, wrapper);
    rig = new Rig(site, replica, wrapper, bank, applications);
    plain = bank.unfenced();
    // A second data source of the same pools, which has no Spring proxy.
    DataSource source = wrapper.initializedDataSource();
    database =
        new Api(
            Invoker.ofTransaction(source),
            Invoker.of(FencedDatabase.of(source), bank.locks()),
            ProgramGenerator::drawOnOneConnection,
            // Without auto-commit, it accepts only the connections of pools that it knows.
            !traits.isOrdinary()
                || (traits.has(Trait.AUTO_COMMIT_OFF)
                    && traits.setsTenant()
                    && !traits.isBarePool()));
  }

  private Api api(int number) {
    if (number >= Case.FIRST_OF_DATABASE) {
      return database;
    }
    AbstractBank bank = rig.bank();
    boolean refusable = !traits.isOrdinary();
    return number < Case.FIRST_TRANSACTIONAL
        ? new Api(plain, bank.fenced(), ProgramGenerator::draw, refusable)
        : new Api(
            bank.transactional(false),
            bank.transactional(true),
            ProgramGenerator::drawInTransaction,
            refusable);
  }

  /** Runs a program with its lock held, with lost locks, and through the alternative APIs. */
  List<Result> examine(int number) throws SQLException {
    String path = subject.path() + "/" + number;
    Api api = api(number);
    if (needsFirstWrite && number < Case.FIRST_OF_DATABASE) {
      needsFirstWrite = false;
      runFirstWrite(path);
    }
    Map<String, Invoker> alternatives =
        number < Case.FIRST_OF_DATABASE && subject.comparesAlternatives(number)
            ? rig.bank().alternatives(number >= Case.FIRST_TRANSACTIONAL)
            : Map.of();
    SplittableRandom random = Case.random(path);
    for (int attempt = 0; attempt < 20; attempt++) {
      Program program = api.generator().apply(random, traits);
      Trial reference = new Trial(rig, program, path);
      reference.runUnfenced(api.unfenced());
      RuntimeException thrown = reference.run.thrown;
      if (!reference.run.swallowed
          && !reference.wroteReadOnly
          && (thrown == null || ProgramRun.isPlanned(thrown))) {
        List<Loss> losses = drawLosses(random, program, reference.history.size() - 1);
        return runFenced(api, alternatives, number, program, path, reference, losses);
      }
      // Sharing breaks some programs, such as one whose inner commit ends an outer savepoint.
      // Spring also refuses a savepoint after a caught exception has doomed the transaction.
      if (thrown != null
          && !ProgramRun.isPlanned(thrown)
          && !traits.has(Trait.SHARES)
          && !(thrown instanceof CannotCreateTransactionException)
          && !Limits.isSerializationFailure(thrown)) {
        throw failure(new AssertionError("fails unfenced"), facts(path, program), reference);
      }
    }
    throw new AssertionError("No program works unfenced; " + Case.replay(path));
  }

  /**
   * If MySQL's user lacks REPLICATION CLIENT, only a write makes the primary known. Until then, a
   * call can read from the old snapshot of a wrapper's transaction, but must not write the result.
   */
  private void runFirstWrite(String path) throws SQLException {
    Step deposit = new Step(Op.DEPOSIT, "a", 5, List.of());
    Program program =
        new Program(List.of(Step.of(Op.MANUAL_COMMIT, List.of(deposit))), Program.Caller.PLAIN);
    Trial trial = new Trial(rig, program, path);
    trial.runFenced(rig.bank().fenced(), null);
    int balance = trial.rows.get(deposit.row());
    boolean correct =
        trial.run.thrown == null
            ? balance == deposit.number()
            : balance == 0 && Limits.explain(traits, trial) == Limit.OLD_SNAPSHOT;
    if (!correct) {
      throw failure(new AssertionError("the first write is wrong"), facts(path, program), trial);
    }
  }

  private List<Result> runFenced(
      Api api,
      Map<String, Invoker> alternatives,
      int number,
      Program program,
      String path,
      Trial reference,
      List<Loss> losses)
      throws SQLException {
    Trial failing = new Trial(rig, program.failingAtOnce(), path);
    // This invoker begins no transaction, whose rollback could undo the caller's write.
    failing.runUnfenced(plain);
    Oracle oracle = new Oracle(traits, program, reference, failing.rows, api.refusable());
    List<Result> results = new ArrayList<>();
    for (Loss loss : losses) {
      Trial trial = new Trial(rig, program, path);
      List<String> facts = facts(path, program);
      facts.addAll(List.of(Objects.toString(loss, "lock held"), "unfenced: " + reference));
      Verdict verdict = judge(trial, api.fenced(), loss, oracle, facts);
      results.add(new Result(number, path, verdict, trial.reachedReplica(), trial.acknowledged));
      if (loss != null && !subject.losesLockInAlternatives(number)) {
        continue;
      }
      for (Map.Entry<String, Invoker> alternative : alternatives.entrySet()) {
        List<String> more = new ArrayList<>(facts);
        more.addAll(List.of("annotation: " + trial, "through " + alternative.getKey()));
        Trial repeated = new Trial(rig, program, path);
        Verdict second = judge(repeated, alternative.getValue(), loss, oracle, more);
        // A stale holder races with its successor, so only the oracle can judge a lost lock.
        if (loss == null && (second != verdict || !repeated.hasResultsOf(trial))) {
          throw failure(new AssertionError("differs from the annotation"), more, repeated);
        }
      }
    }
    return results;
  }

  private Verdict judge(Trial trial, Invoker fenced, Loss loss, Oracle oracle, List<String> facts)
      throws SQLException {
    try {
      trial.runFenced(fenced, loss);
      if (traits.has(Trait.REPLICA)) {
        Oracle.checkReplica(rig.replica());
      }
      // A call can end before the step at which it was to lose the lock.
      return trial.successor == null ? oracle.judgeHeld(trial) : oracle.judgeLost(trial, loss);
    } catch (AssertionError | RuntimeException e) {
      throw failure(e, facts, trial);
    }
  }

  /** Null holds the lock. Its place varies, so that a context's first call can lose the lock. */
  private static List<Loss> drawLosses(SplittableRandom random, Program program, int steps) {
    List<Step> writes = program.find(Op.DEPOSIT, Op.ADD, Op.SET, Op.SCRIPT, Op.UNCHECKABLE_SCRIPT);
    List<Loss> losses = new ArrayList<>();
    for (int i = 0; i < LOSSES; i++) {
      String row =
          writes.isEmpty() ? Program.ROWS.get(0) : writes.get(random.nextInt(writes.size())).row();
      losses.add(
          new Loss(
              random.nextInt(steps),
              random.nextInt(4),
              random.nextInt(3) == 0,
              row,
              random.nextBoolean()));
    }
    losses.add(random.nextInt(4) == 0 ? LOSSES : 0, null);
    return losses;
  }

  private List<String> facts(String path, Program program) {
    return new ArrayList<>(
        List.of(
            Case.replay(path),
            "wrapper " + traits,
            "options " + traits.options(),
            program.toString()));
  }

  private static AssertionError failure(Throwable violation, List<String> facts, Trial trial) {
    List<String> lines = new ArrayList<>(List.of(String.valueOf(violation.getMessage())));
    lines.addAll(facts);
    lines.add("this run: " + trial);
    if (trial.run.thrown != null) {
      lines.add("cause:    " + NestedExceptionUtils.getMostSpecificCause(trial.run.thrown));
    }
    int skipped = Case.ONLY.isEmpty() ? Math.max(0, trial.trace.size() - TRACE_LINES) : 0;
    lines.add(skipped == 0 ? "SQL:" : "SQL, after " + skipped + " statements that a replay shows:");
    trial.trace.stream()
        .skip(skipped)
        .forEach(sql -> lines.add("  " + (Case.ONLY.isEmpty() ? shorten(sql) : sql)));
    AssertionError failure = new AssertionError(String.join("\n  ", lines), trial.run.thrown);
    failure.addSuppressed(violation);
    return failure;
  }

  private static String shorten(String text) {
    String line = text.replaceAll("\\s+", " ");
    return line.length() <= 170
        ? line
        : line.substring(0, 110) + " ... " + line.substring(line.length() - 55);
  }

  @Override
  public void close() {
    try (Wrapper _ = rig.wrapper()) {
      rig.bank().close();
    }
  }
}
