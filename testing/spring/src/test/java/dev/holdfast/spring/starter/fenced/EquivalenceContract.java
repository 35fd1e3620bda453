package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.SpyDataSource;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import dev.holdfast.testing.Depth;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.springframework.transaction.annotation.Propagation;

/**
 * Checks that fencing (validating the lock's fencing token in the database) does not change how
 * service code behaves. Runs the same code with and without fencing, on a pool of two connections.
 * Also injects a fault at each step: an SQL statement, a commit or a named point in the code. A
 * separate connection checks what was committed.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class EquivalenceContract {

  interface Method {
    void call(Service service, String id, Runnable work);
  }

  enum Fault {
    LOCK_LOST,
    EXCEPTION,
    CONNECTION_DROPPED
  }

  /**
   * The observable result of one call: its exception, the balances that it read, the committed
   * balances of its main and audit accounts, and its peak number of connections.
   */
  record Outcome(Class<?> thrown, List<Integer> reads, int balance, int audit, int connections) {}

  private static final Map<String, Method> METHODS = new LinkedHashMap<>();

  static {
    METHODS.put("no transaction", Service::undeclared);
    METHODS.put("REQUIRED", Service::required);
    METHODS.put("REQUIRES_NEW", Service::requiresNew);
    METHODS.put("NESTED", Service::nested);
    METHODS.put("SUPPORTS", Service::supports);
    METHODS.put("NOT_SUPPORTED", Service::notSupported);
    METHODS.put("NEVER", Service::never);
    METHODS.put("MANDATORY", Service::mandatory);
    METHODS.put("read-only", Service::readOnly);
    METHODS.put("REPEATABLE READ", Service::repeatableRead);
  }

  private final Database database;
  private final Access access;
  private final boolean manuallyWired;
  private final Store store;
  private String url;
  private Bank bank;

  EquivalenceContract(Database database, Access access, boolean manuallyWired) {
    this(database, access, manuallyWired, Store.MEMORY);
  }

  EquivalenceContract(Database database, Access access, boolean manuallyWired, Store store) {
    this.store = store;
    this.database = database;
    this.access = access;
    this.manuallyWired = manuallyWired;
  }

  @BeforeAll
  void start() {
    url = database.create();
    bank =
        new Bank.Setup(url, access)
            .store(store)
            .manuallyWired(manuallyWired)
            .with("spring.datasource.hikari.maximum-pool-size=2", "logging.level.root=off")
            .start();
  }

  @AfterAll
  void stop() {
    if (bank != null) {
      bank.close();
    }
  }

  /** One call of a service method, with its own main account ({@code id}) and audit account. */
  private final class Run {
    final String id = bank.openAccount();
    final String audit = bank.openAccount();
    final List<Integer> reads = new ArrayList<>();
    final Service service;
    final boolean openInViewEnabled;
    SpyDataSource.Listener listener = SpyDataSource.NONE;
    Connection lastUsed;
    int connections;
    boolean dropsConnection;

    Run(boolean fenced, boolean openInViewEnabled) {
      this(
          fenced
              ? bank.context.getBean(Service.Fenced.class)
              : bank.context.getBean(Service.Plain.class),
          openInViewEnabled);
    }

    Run(Service service, boolean openInViewEnabled) {
      this.service = service;
      this.openInViewEnabled = openInViewEnabled;
    }

    void read() {
      reads.add(bank.balance(id));
    }

    void deposit() {
      bank.deposit(id, 1);
    }

    /** A fault injection point in the service's code, in addition to those at its statements. */
    void step(String name) {
      try {
        listener.before(name, lastUsed);
      } catch (SQLException injected) {
        throw new IllegalStateException(injected);
      }
    }

    Outcome call(Method method, Consumer<Run> body) {
      Thread caller = Thread.currentThread();
      Runnable call =
          () -> {
            bank.spy.listener =
                (step, connection) -> {
                  if (Thread.currentThread() == caller) {
                    lastUsed = connection;
                    connections = Math.max(connections, bank.activeConnections());
                    listener.before(step, connection);
                  }
                };
            try {
              method.call(service, id, () -> body.accept(this));
            } finally {
              bank.spy.listener = SpyDataSource.NONE;
            }
          };
      Throwable thrown =
          catchThrowable(openInViewEnabled ? () -> bank.withOpenInView(id, call) : call::run);
      bank.assertNothingLeaks();
      // NOWAIT fails if a row is still locked. After a dropped connection, wait for the server to
      // notice it.
      String lock = dropsConnection ? " FOR UPDATE" : " FOR UPDATE NOWAIT";
      bank.externalJdbc.queryForList(
          "SELECT balance FROM account WHERE id IN (?, ?)" + lock, id, audit);
      bank.lockFencingRows(id, lock);
      return new Outcome(
          thrown == null ? null : thrown.getClass(),
          reads,
          bank.committedBalance(id),
          bank.committedBalance(audit),
          connections);
    }
  }

  private Stream<Boolean> openInView() {
    return access == Access.JPA ? Stream.of(false, true) : Stream.of(false);
  }

  private Map<String, Consumer<Run>> bodies() {
    Map<String, Consumer<Run>> bodies = new LinkedHashMap<>();
    bodies.put("returns early", run -> {});
    bodies.put("reads", Run::read);
    bodies.put("deposits", Run::deposit);
    bodies.put(
        "deposits and throws",
        run -> {
          run.deposit();
          throw new IllegalArgumentException();
        });
    bodies.put(
        "reads outside and writes inside a transaction, twice",
        run -> {
          for (int i = 0; i < 2; i++) {
            int balance = bank.balance(run.id);
            run.reads.add(balance);
            bank.transaction(() -> bank.store(run.id, balance + 5, () -> {}));
          }
        });
    bodies.put(
        "writes in listeners",
        run ->
            bank.transaction(() -> {
              run.deposit();
              Bank.afterCommit(() -> bank.add(run.audit, 1));
              Bank.afterCompletion(() -> bank.add(run.audit, 10));
              Bank.afterCompletion(run::read);
            }));
    bodies.put(
        "begins a transaction in a listener",
        run ->
            bank.transaction(() ->
                Bank.afterCompletion(
                    () -> bank.transaction(Propagation.REQUIRES_NEW, false, run::deposit))));
    for (Propagation inner : Propagation.values()) {
      // Manual wiring leaves the data source unproxied, so NOT_SUPPORTED is rejected;
      // FencingContract tests that.
      if (manuallyWired && inner == Propagation.NOT_SUPPORTED) {
        continue;
      }
      Consumer<Run> audited =
          run -> {
            run.deposit();
            bank.transaction(inner, false, () -> bank.add(run.audit, 1));
            run.read();
          };
      bodies.put("audits in " + inner, audited);
      bodies.put(
          "audits in " + inner + " and throws",
          audited.andThen(run -> {
            throw new IllegalArgumentException();
          }));
    }
    return bodies;
  }

  private Outcome assertSameOutcome(boolean openInViewEnabled, Method method, Consumer<Run> body) {
    Outcome unfenced = new Run(false, openInViewEnabled).call(method, body);
    Outcome fenced = new Run(true, openInViewEnabled).call(method, body);
    assertThat(fenced).usingRecursiveComparison().ignoringFields("connections").isEqualTo(unfenced);
    // With manual wiring or open-in-view, fencing may use one connection even if the method needs
    // none.
    assertThat(fenced.connections())
        .isLessThanOrEqualTo(
            Math.max(unfenced.connections(), manuallyWired || openInViewEnabled ? 1 : 0));
    return fenced;
  }

  private static String title(boolean openInViewEnabled, Object... parts) {
    return (openInViewEnabled ? "open in view: " : "") + List.of(parts);
  }

  @TestFactory
  Stream<DynamicTest> fencing_changesNothing() {
    List<DynamicTest> tests = new ArrayList<>();
    openInView()
        .forEach(openInViewEnabled ->
            METHODS.forEach((transactionMode, method) ->
                tests.add(
                    dynamicTest(
                        title(openInViewEnabled, transactionMode),
                        () ->
                            bodies()
                                .forEach((name, body) ->
                                    withContext(
                                        name,
                                        () ->
                                            assertSameOutcome(
                                                openInViewEnabled, method, body)))))));
    return tests.stream();
  }

  @TestFactory
  List<DynamicTest> template_hasTheAnnotationsOutcomes() {
    List<DynamicTest> tests = new ArrayList<>();
    for (boolean openInViewEnabled : openInView().toList()) {
      for (String mode : modesOfTheTemplate()) {
        tests.add(
            dynamicTest(
                title(openInViewEnabled, mode),
                () -> compareFronts(openInViewEnabled, METHODS.get(mode))));
      }
    }
    return tests;
  }

  /** Only the transaction manager applies a mode, so a full run has them all once per manager. */
  private Set<String> modesOfTheTemplate() {
    boolean basic =
        (database == Database.H2 || database == Database.POSTGRESQL)
            && store == Store.MEMORY
            && !manuallyWired;
    return Depth.isSearch() || (Depth.isFull() && basic) ? METHODS.keySet() : Set.of("REQUIRED");
  }

  private void compareFronts(boolean openInViewEnabled, Method method) {
    Map<String, Consumer<Run>> bodies = bodies();
    bodies.putAll(bodiesThatLoseTheLock());
    SoftAssertions softly = new SoftAssertions();
    bodies.forEach((name, body) -> {
      Outcome expected = new Run(true, openInViewEnabled).call(method, body);
      for (Front front : Front.TEMPLATES) {
        Outcome actual = new Run(front.service(bank), openInViewEnabled).call(method, body);
        softly.assertThat(actual).as("%s: %s", front, name).isEqualTo(expected);
      }
    });
    softly.assertAll();
  }

  private Map<String, Consumer<Run>> bodiesThatLoseTheLock() {
    Consumer<Run> lose = run -> bank.loseLock();
    Consumer<Run> deposit = Run::deposit;
    Consumer<Run> audit =
        run -> bank.transaction(Propagation.REQUIRES_NEW, false, () -> bank.add(run.audit, 1));
    Map<String, Consumer<Run>> bodies = new LinkedHashMap<>();
    bodies.put("lost at once", lose.andThen(deposit));
    bodies.put("lost after the read", run -> bank.deposit(run.id, 1, bank::loseLock));
    bodies.put("lost after the write", deposit.andThen(lose));
    bodies.put("lost after an inner commit", audit.andThen(lose).andThen(deposit));
    bodies.put(
        "lost before the commit",
        deposit.andThen(run -> bank.transaction(() -> Bank.beforeCommit(bank::loseLock))));
    bodies.put(
        "lost after the commit",
        deposit.andThen(run -> bank.transaction(() -> Bank.afterCommit(bank::loseLock))));
    return bodies;
  }

  /**
   * A difference from the annotation: the template cannot see the declaration of a bean that it
   * will call.
   */
  @Test
  void templateInsideTheCallersTransaction_needsRequiresNewAsItsOwnOption() {
    Method method = (service, id, work) -> bank.transaction(() -> service.requiresNew(id, work));
    Run declared = new Run(Front.TEMPLATE_IN_TRANSACTION.service(bank), false);
    Run hidden = new Run(Front.TEMPLATE_AROUND_BEAN.service(bank), false);

    assertThat(declared.call(method, Run::deposit))
        .isEqualTo(new Run(true, false).call(method, Run::deposit));
    Outcome refused = hidden.call(method, Run::deposit);
    assertThat(refused.thrown()).isEqualTo(LockedDeclarationException.class);
    assertThat(refused.balance()).isZero();
  }

  private static void withContext(String context, Runnable check) {
    try {
      check.run();
    } catch (AssertionError | RuntimeException failure) {
      throw new AssertionError(context + ": " + failure, failure);
    }
  }

  @TestFactory
  Stream<DynamicTest> requiresNew_commitsInsideTheCallersTransaction() {
    Method method = (service, id, work) -> bank.transaction(() -> service.requiresNew(id, work));
    return openInView()
        .map(openInViewEnabled ->
            dynamicTest(
                title(openInViewEnabled),
                () ->
                    assertThat(assertSameOutcome(openInViewEnabled, method, Run::deposit).balance())
                        .isOne()));
  }

  @TestFactory
  @Tag("slow")
  Stream<DynamicTest> transactionTimeout_hasTheSameOutcome_andALostLockStillRollsBack() {
    assumeTrue(store == Store.MEMORY, "Transaction timeouts do not depend on the store");
    Consumer<Run> exceedTimeout =
        run -> {
          run.deposit();
          bank.flush();
          await().pollDelay(Duration.ofMillis(1100)).until(() -> true);
        };
    return Stream.of(
        dynamicTest(
            "no later statement", () -> assertSameOutcome(false, Service::timed, exceedTimeout)),
        dynamicTest(
            "a later statement",
            () -> {
              Consumer<Run> body = exceedTimeout.andThen(run -> bank.add(run.audit, 1));
              Outcome outcome = assertSameOutcome(false, Service::timed, body);
              assertThat(outcome.thrown()).isNotNull();
              assertThat(outcome.balance()).isZero();
            }),
        dynamicTest(
            "lock lost",
            () -> {
              Outcome outcome =
                  new Run(true, false)
                      .call(Service::timed, exceedTimeout.andThen(run -> bank.loseLock()));
              assertThat(outcome.thrown()).isEqualTo(FencedRollbackException.class);
              assertThat(outcome.balance()).isZero();
            }));
  }

  /**
   * Both calls hold a connection before either continues, so they would deadlock if fencing needed
   * a third connection.
   */
  @TestFactory
  Stream<DynamicTest> poolOfTwo_servesTwoCalls() {
    return openInView()
        .flatMap(openInViewEnabled ->
            Stream.of("REQUIRED", "read-only", "no transaction")
                .map(transactionMode ->
                    dynamicTest(
                        title(openInViewEnabled, transactionMode),
                        () -> callTwice(openInViewEnabled, METHODS.get(transactionMode)))));
  }

  private void callTwice(boolean openInViewEnabled, Method method) {
    CyclicBarrier barrier = new CyclicBarrier(2);
    Runnable awaitOther =
        () -> assertThat(catchThrowable(() -> barrier.await(20, TimeUnit.SECONDS))).isNull();
    Service service = bank.context.getBean(Service.Fenced.class);
    List<CompletableFuture<Void>> calls = new ArrayList<>();
    for (String id : List.of(bank.openAccount(), bank.openAccount())) {
      Runnable body =
          () -> {
            bank.balance(id);
            awaitOther.run();
            bank.transaction(() -> bank.balance(id));
          };
      Runnable call =
          () -> {
            awaitOther.run();
            method.call(service, id, body);
          };
      calls.add(
          CompletableFuture.runAsync(
              openInViewEnabled ? () -> bank.withOpenInView(id, call) : call,
              task -> new Thread(task).start()));
    }
    calls.forEach(call -> assertThat(call).succeedsWithin(Duration.ofSeconds(25)));
  }

  /**
   * The steps include fencing's own statements, the commit of the token, and the commit of the
   * method's work.
   */
  @TestFactory
  Stream<DynamicTest> faultAtAnyStep_isReportedAccurately() {
    Consumer<Run> deposit =
        run -> {
          run.step("begun");
          bank.deposit(run.id, 1, () -> run.step("read"));
          run.step("written");
          Bank.beforeCommit(() -> run.step("before commit"));
          Bank.afterCommit(() -> run.step("after commit"));
        };
    Map<String, Consumer<Run>> scenarios =
        Map.of(
            "one transaction",
            deposit,
            "an audit row first",
            run -> {
              bank.transaction(Propagation.REQUIRES_NEW, false, () -> bank.add(run.audit, 1));
              deposit.accept(run);
            },
            "a listener's write",
            deposit.andThen(run -> Bank.afterCommit(() -> bank.add(run.audit, 1))));
    List<DynamicTest> tests = new ArrayList<>();
    for (boolean openInViewEnabled : openInView().toList()) {
      for (Fault fault : Fault.values()) {
        // Faults that replace a connection are slow, so the SQL store gets only the shortest
        // scenario.
        boolean all = store == Store.MEMORY || fault == Fault.LOCK_LOST;
        (all ? scenarios : Map.of("one transaction", deposit))
            .forEach((scenario, body) ->
                tests.add(
                    dynamicTest(
                        title(openInViewEnabled, fault, scenario),
                        () -> injectAtEachStep(openInViewEnabled, fault, body))));
      }
    }
    return tests.stream();
  }

  private void injectAtEachStep(boolean openInViewEnabled, Fault fault, Consumer<Run> body) {
    Outcome faultFree = new Run(true, openInViewEnabled).call(Service::required, body);
    assertThat(faultFree.thrown()).isNull();
    assertThat(faultFree.balance()).isOne();
    int failedCalls = 0;
    for (int index = 0; ; index++) {
      Run run = new Run(true, openInViewEnabled);
      List<String> steps = new ArrayList<>();
      int faultIndex = index;
      run.dropsConnection = fault == Fault.CONNECTION_DROPPED;
      run.listener =
          (step, connection) -> {
            steps.add(step);
            if (steps.size() == faultIndex + 1) {
              inject(fault, connection);
            }
          };
      Outcome outcome = run.call(Service::required, body);
      if (fault != Fault.LOCK_LOST) {
        // Evict possibly broken connections, because the pool does not validate recently used ones.
        bank.pool.getHikariPoolMXBean().softEvictConnections();
      }
      if (steps.size() <= faultIndex) {
        break;
      }
      withContext(
          "step " + faultIndex + " of " + steps + ": " + outcome,
          () ->
              assertAccurateOutcome(
                  fault, outcome, faultFree, steps.subList(faultIndex, steps.size())));
      failedCalls += outcome.thrown() == null ? 0 : 1;
    }
    assertThat(failedCalls).isGreaterThanOrEqualTo(5);
  }

  private void inject(Fault fault, Connection connection) throws SQLException {
    switch (fault) {
      case LOCK_LOST -> bank.loseLock();
      case EXCEPTION -> throw new SQLException("injected", "XX000");
      case CONNECTION_DROPPED -> {
        if (connection != null && !connection.isClosed()) {
          database.kill(connection, url);
        }
      }
    }
  }

  private static void assertAccurateOutcome(
      Fault fault, Outcome outcome, Outcome faultFree, List<String> stepsFromFault) {
    int written = outcome.balance() + outcome.audit();
    if (outcome.thrown() == null) {
      assertThat(written).isEqualTo(faultFree.balance() + faultFree.audit());
    } else if (outcome.thrown() == FencedRollbackException.class) {
      assertThat(written).isZero();
    } else if (outcome.thrown() == PartialCommitException.class) {
      assertThat(written).isPositive();
    }
    assertThat(outcome.balance()).isBetween(0, 1);
    assertThat(outcome.audit()).isBetween(0, 1);
    if (fault == Fault.LOCK_LOST) {
      assertThat(outcome.thrown())
          .isIn(null, FencedRollbackException.class, PartialCommitException.class);
      // After the lock is lost, a commit may succeed only if its fencing check had already passed.
      if (!stepsFromFault.get(0).equals("commit") && stepsFromFault.contains("after commit")) {
        // On MariaDB and MySQL, the idle timeout is restored right after the commit.
        assertThat(stepsFromFault.get(0)).matches("after commit|SET SESSION wait_timeout.*");
      }
    }
  }
}
