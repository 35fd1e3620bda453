package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.holdfast.LockClient;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.spring.starter.fenced.Cluster.Target;
import dev.holdfast.spring.starter.fenced.Oracle.Verdict;
import dev.holdfast.spring.starter.fenced.Program.Op;
import dev.holdfast.spring.starter.fenced.Program.Step;
import dev.holdfast.spring.starter.fenced.ProgramRun.Invoker;
import dev.holdfast.spring.starter.fenced.Traits.Trait;
import dev.holdfast.spring.starter.fenced.Trial.Loss;
import dev.holdfast.spring.starter.fenced.Trial.Rig;
import dev.holdfast.testing.Depth;
import dev.holdfast.testing.server.DatabaseProgram;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.springframework.transaction.CannotCreateTransactionException;

/**
 * Runs generated programs through generated wrappers, to show that fencing changes nothing while
 * the lock is held, loses no update when it is lost, and never writes to a replica.
 *
 * <p>{@code -Dseed=7 -Dgenerated.case=MYSQL/SQL/2/4} replays program 4 of wrapper 2. A shorter path
 * replays all that is below it, which matters if a failure depends on what Holdfast learned from
 * earlier calls. {@code -Dgenerated.scale=3} runs three wrappers of each family.
 */
@Tag("slow")
class GeneratedEquivalenceTest {

  private record Api(
      Invoker unfenced, Invoker fenced, BiFunction<SplittableRandom, Traits, Program> generator) {}

  private static final long SEED = Depth.seed();
  private static final String ONLY = System.getProperty("generated.case", "");
  private static final int WRAPPERS =
      Traits.FAMILIES * Integer.getInteger("generated.scale", Depth.isFull() ? 2 : 1);
  private static final int PROGRAMS = Depth.isFull() ? 20 : 6;

  /** Programs from this number on run through {@link FencedDatabase}, and not the annotation. */
  private static final int FIRST_OF_DATABASE = 100;

  private static final int LOSSES = 2;
  private static final int TRACE_LINES = 40;

  private final Set<Verdict> verdicts = EnumSet.noneOf(Verdict.class);
  private int replicaRuns;
  private int deposits;
  private Cluster cluster;
  private Site site;
  private WritableReplica replica;

  @TestFactory
  List<DynamicTest> postgresql() {
    return tests(Database.POSTGRESQL);
  }

  @TestFactory
  List<DynamicTest> mariadb() {
    return tests(Database.MARIADB);
  }

  @TestFactory
  @Tag("full")
  List<DynamicTest> mysql() {
    return tests(Database.MYSQL.assumeAvailable());
  }

  @AfterEach
  void stop() {
    try {
      closeSite();
    } finally {
      if (cluster != null) {
        cluster.close();
      }
    }
  }

  private List<DynamicTest> tests(Database database) {
    List<DynamicTest> tests = new ArrayList<>();
    for (Store store : List.of(Store.MEMORY, Store.SQL)) {
      for (int index : indexes(2, WRAPPERS)) {
        String path = database + "/" + store + "/" + index;
        if (ONLY.isEmpty() ? isLeftToFullDepth(database, store, index) : !isReplayed(path)) {
          continue;
        }
        Traits traits = Traits.draw(index, random(path));
        // JUnit's default timeout does not cover dynamic tests.
        tests.add(
            dynamicTest(
                path + " " + traits,
                () ->
                    assertTimeoutPreemptively(
                        Duration.ofMinutes(5),
                        () -> checkWrapper(database, store, traits, path),
                        replay(path))));
      }
    }
    if (ONLY.isEmpty()) {
      tests.add(dynamicTest("the run is not vacuous", this::assertNotVacuous));
    }
    return tests;
  }

  /** To save time, only the scope of dynamic-datasource and the replica meet both stores. */
  private static boolean isLeftToFullDepth(Database database, Store store, int index) {
    int turn = index + (database == Database.MARIADB ? 1 : 0);
    return !Depth.isFull()
        && index != 1
        && index != 2
        && store == (turn % 2 == 0 ? Store.MEMORY : Store.SQL);
  }

  private static boolean isReplayed(String path) {
    return path.startsWith(ONLY) || ONLY.startsWith(path);
  }

  private void assertNotVacuous() {
    assertThat(verdicts)
        .as("seed %d", SEED)
        .contains(Verdict.EQUAL, Verdict.LOST_AND_ROLLED_BACK, Verdict.LOST_AND_PARTIAL);
    assertThat(deposits).as("deposits of successors, seed %d", SEED).isGreaterThan(WRAPPERS);
    assertThat(replicaRuns).as("calls that used the replica, seed %d", SEED).isPositive();
  }

  private void checkWrapper(Database database, Store store, Traits traits, String path) {
    long start = System.nanoTime();
    openSite(database, store);
    Map<Verdict, Integer> counts = new EnumMap<>(Map.of(Verdict.REFUSED, 0));
    Bank.Setup setup = site.application(Target.PRIMARY);
    if (!traits.has(Trait.REPLICA)) {
      setup.with(Site.SHORT_WAIT);
    }
    // Holdfast remembers what it has learned about servers and wrappers per application context.
    try (Wrapper wrapper = new Wrapper(traits, site::url);
        Bank bank = setup.wrapped(unused -> wrapper.dataSource()).start()) {
      Rig rig = new Rig(site, replica, wrapper, bank);
      Invoker plain = Invoker.of(bank.context.getBean(Service.Plain.class));
      Invoker fenced = Invoker.of(bank.context.getBean(Service.Fenced.class));
      // A second data source of the same pools, which has no Spring proxy.
      DataSource source = wrapper.dataSource();
      if (source instanceof Wrapper.Router router) {
        router.initialize();
      }
      List<Api> apis =
          List.of(
              new Api(plain, fenced, ProgramGenerator::draw),
              new Api(
                  Invoker.ofTransaction(source),
                  Invoker.of(FencedDatabase.of(source), bank.context.getBean(LockClient.class)),
                  ProgramGenerator::drawOnOneConnection));
      for (int index : ONLY.split("/", -1).length > 3 ? indexes(3, 0) : programIndexes()) {
        checkProgram(rig, apis.get(index / FIRST_OF_DATABASE), path + "/" + index)
            .forEach(it -> counts.merge(it, 1, Integer::sum));
      }
    } catch (RuntimeException | AssertionError e) {
      // Replication may have stopped, which must not fail the next wrapper too.
      closeSite();
      throw e;
    } finally {
      verdicts.addAll(counts.keySet());
      System.out.printf(
          "Seed %d, %s %s: %s in %d ms%n",
          SEED, path, traits, counts, (System.nanoTime() - start) / 1_000_000);
    }
  }

  private static int[] programIndexes() {
    return IntStream.concat(
            IntStream.range(0, PROGRAMS),
            IntStream.range(FIRST_OF_DATABASE, FIRST_OF_DATABASE + PROGRAMS / 2))
        .toArray();
  }

  private List<Verdict> checkProgram(Rig rig, Api api, String path) {
    SplittableRandom random = random(path);
    Traits traits = rig.wrapper().traits;
    for (int attempt = 0; attempt < 20; attempt++) {
      Program program = api.generator().apply(random, traits);
      Trial reference = new Trial(rig, program, path);
      reference.runUnfenced(api.unfenced());
      RuntimeException thrown = reference.run.thrown;
      if (!reference.run.swallowed
          && !reference.wroteReadOnly
          && (thrown == null || ProgramRun.isPlanned(thrown))) {
        Trial failing = new Trial(rig, program.failingAtOnce(), path);
        // This invoker begins no transaction, whose rollback could undo the caller's write.
        failing.runUnfenced(Invoker.of(rig.bank().context.getBean(Service.Plain.class)));
        Oracle oracle = new Oracle(traits, program, reference, failing.rows);
        List<Verdict> results = new ArrayList<>();
        for (Loss loss : drawLosses(random, program, reference.history.size() - 1)) {
          Trial trial = new Trial(rig, program, path);
          try {
            trial.runFenced(api.fenced(), loss);
            results.add(judge(oracle, traits, trial, loss));
          } catch (RuntimeException | AssertionError e) {
            throw failure(
                e,
                List.of(
                    replay(path),
                    "wrapper " + traits,
                    program.toString(),
                    Objects.toString(loss, "lock held"),
                    "unfenced: " + reference),
                trial);
          }
        }
        return results;
      }
      // Sharing breaks some programs, such as one whose inner commit ends an outer savepoint.
      // Spring also refuses a savepoint after a caught exception has doomed the transaction.
      if (!traits.has(Trait.SHARES) && !(thrown instanceof CannotCreateTransactionException)) {
        throw new AssertionError(program + " fails unfenced; " + replay(path), thrown);
      }
    }
    throw new AssertionError("No program works unfenced; " + replay(path));
  }

  /** Null holds the lock. Its place varies, so that a context's first call can lose the lock. */
  private static List<Loss> drawLosses(SplittableRandom random, Program program, int steps) {
    List<Step> writes = program.find(Op.DEPOSIT, Op.ADD, Op.SET);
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

  private Verdict judge(Oracle oracle, Traits traits, Trial trial, Loss loss) {
    replicaRuns += trial.reachedReplica() ? 1 : 0;
    deposits += trial.acknowledged ? 1 : 0;
    if (traits.has(Trait.REPLICA)) {
      Oracle.checkReplica(replica);
    }
    // A call can end before the step at which it was to lose the lock.
    return trial.successor == null ? oracle.judgeHeld(trial) : oracle.judgeLost(trial, loss);
  }

  private static AssertionError failure(Throwable violation, List<String> facts, Trial trial) {
    List<String> lines = new ArrayList<>(List.of(shorten(String.valueOf(violation.getMessage()))));
    lines.addAll(facts);
    lines.add("fenced:   " + trial);
    int skipped = ONLY.isEmpty() ? Math.max(0, trial.trace.size() - TRACE_LINES) : 0;
    lines.add(skipped == 0 ? "SQL:" : "SQL, after " + skipped + " statements that a replay shows:");
    trial.trace.stream()
        .skip(skipped)
        .forEach(sql -> lines.add("  " + (ONLY.isEmpty() ? shorten(sql) : sql)));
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

  private static String replay(String path) {
    return "replay with -Dseed=%d -Dgenerated.case=%s".formatted(SEED, path);
  }

  /** A case depends only on the seed and its path, so that it can run alone. */
  private static SplittableRandom random(String path) {
    return new SplittableRandom((SEED << 32) + path.hashCode());
  }

  private static int[] indexes(int level, int count) {
    String[] parts = ONLY.split("/", -1);
    return parts.length > level
        ? new int[] {Integer.parseInt(parts[level])}
        : IntStream.range(0, count).toArray();
  }

  private void openSite(Database database, Store store) {
    if (cluster == null) {
      cluster = new Cluster(DatabaseProgram.valueOf(database.name()));
    }
    if (site == null || site.store != store) {
      closeSite();
      site = new Site(cluster, store);
      replica = new WritableReplica(site);
    }
  }

  private void closeSite() {
    try (Site unusedSite = site;
        WritableReplica unusedReplica = replica) {
      site = null;
      replica = null;
    }
  }
}
