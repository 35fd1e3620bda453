package dev.holdfast.spring.starter.setups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.starter.setups.Scenario.Calls;
import dev.holdfast.spring.starter.setups.Setup.Expected;
import dev.holdfast.spring.starter.setups.Setup.Store;
import dev.holdfast.testing.Depth;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs every {@link Scenario} on every supported pool, wrapper, router and access library. The
 * verdict comes from the row that a plain connection sees: the balance must be the sum of the
 * deposits that returned. CI runs two scenarios on most setups, with one store each. A full run has
 * all scenarios there, and two with the other store. A search has every combination.
 *
 * <p>The system property {@code setups} selects cases by a regular expression, such as {@code
 * -Dsetups='mariadb/druid.*PAUSED_COMMIT'}.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SetupsTest {

  private static final List<Setup> QUICK =
      List.of(
          Setup.on(Topology.POSTGRESQL, Store.REDIS).with(Pool.DRUID),
          Setup.on(Topology.POSTGRESQL, Store.SQL).with(Pool.DRUID_FILTERS),
          Setup.on(Topology.POSTGRESQL, Store.REDIS)
              .with(Wrapper.PROXY_REMOVED_LATER)
              .expecting(Expected.REFUSED_BEFORE_A_WRITE));

  private final TopologyServers servers = new TopologyServers();

  /** Consecutive cases of one setup share a deployment, unless one of them fails. */
  private Deployment deployment;

  /** Each row differs from JDBC on HikariCP in one dimension. The stores take turns. */
  private static Set<Setup> table(Store first, Store second) {
    Set<Setup> table = new LinkedHashSet<>();
    inTurns(Pool.values(), first, second, (pool, store) -> table.add(postgresql(store).with(pool)));
    inTurns(
        Pool.values(),
        second,
        first,
        (pool, store) -> table.add(Setup.on(Topology.MARIADB, store).with(pool)));
    inTurns(
        Wrapper.values(),
        first,
        second,
        (wrapper, store) ->
            table.add(postgresql(store).with(wrapper).expecting(expected(wrapper))));
    inTurns(
        Topology.values(),
        first,
        second,
        (topology, store) -> table.add(Setup.on(topology, store)));
    inTurns(
        Access.values(),
        first,
        second,
        (access, store) -> table.add(postgresql(store).with(access)));
    QUICK.forEach(table::remove);
    return table;
  }

  private static <T> void inTurns(T[] values, Store first, Store second, BiConsumer<T, Store> row) {
    for (int i = 0; i < values.length; i++) {
      row.accept(values[i], i % 2 == 0 ? first : second);
    }
  }

  private static Setup postgresql(Store store) {
    return Setup.on(Topology.POSTGRESQL, store);
  }

  private static Expected expected(Wrapper wrapper) {
    return switch (wrapper) {
      case PROXY_REMOVED_LATER -> Expected.REFUSED_BEFORE_A_WRITE;
      // At startup, Holdfast can still give the transaction manager a proxy of its own.
      case PROXY_REMOVED, PROXY_BYPASSED -> Expected.FENCED_OR_REFUSED;
      default -> Expected.KEEPS_ALL_UPDATES;
    };
  }

  static List<Arguments> quickCases() {
    return cases(QUICK.stream(), EnumSet.allOf(Scenario.class));
  }

  static List<Arguments> otherCases() {
    Set<Scenario> all = EnumSet.allOf(Scenario.class);
    Set<Scenario> two = EnumSet.of(Scenario.STALE_WRITE, Scenario.PAUSED_COMMIT);
    List<Arguments> cases =
        cases(table(Store.SQL, Store.REDIS).stream(), Depth.isFull() ? all : two);
    if (Depth.isFull()) {
      boolean everything = Depth.isSearch() || System.getProperty("setups") != null;
      cases.addAll(cases(table(Store.REDIS, Store.SQL).stream(), everything ? all : two));
    }
    return cases;
  }

  private static List<Arguments> cases(Stream<Setup> setups, Set<Scenario> scenarios) {
    Pattern selection = Pattern.compile(System.getProperty("setups", ""));
    List<Arguments> cases = new ArrayList<>();
    for (Setup setup : setups.toList()) {
      for (Scenario scenario : scenarios) {
        if (scenario.appliesTo(setup) && selection.matcher(setup + " " + scenario).find()) {
          cases.add(Arguments.of(setup, scenario));
        }
      }
    }
    return cases;
  }

  @ParameterizedTest(name = "{0} {1}", allowZeroInvocations = true)
  @MethodSource("quickCases")
  void twoHolders_onDruidOrWithoutTheProxy_loseNoUpdate(Setup setup, Scenario scenario) {
    verify(setup, scenario);
  }

  @Tag("slow")
  @ParameterizedTest(name = "{0} {1}", allowZeroInvocations = true)
  @MethodSource("otherCases")
  void twoHolders_onEverySetup_loseNoUpdate(Setup setup, Scenario scenario) {
    verify(setup, scenario);
  }

  private void verify(Setup setup, Scenario scenario) {
    assumeTrue(setup.topology().program.isAvailable(), "No MySQL; dev/test --ci installs it");
    try {
      deploy(setup);
    } catch (RuntimeException e) {
      if (setup.expected() != Expected.KEEPS_ALL_UPDATES && Deposit.isRefusal(e)) {
        return;
      }
      throw e;
    }
    try {
      if (setup.wrapper() == Wrapper.REFRESHED) {
        deployment.refresh();
      }
      long id = deployment.database.openAccount();
      Calls calls = scenario.run(deployment, id);
      deployment.restore();
      assertBalance(deployment.database.balance(id), calls.all());
      assertOutcomes(setup.expected(), calls);
      deployment.assertNothingLeaks();
    } catch (RuntimeException | Error e) {
      undeploy();
      throw e;
    }
  }

  private static void assertBalance(long balance, List<Deposit> deposits) {
    long returned =
        deposits.stream().filter(call -> call.failure() == null).mapToLong(Deposit::amount).sum();
    assertThat(balance).as("the balance after the deposits %s", deposits).isEqualTo(returned);
  }

  private static void assertOutcomes(Expected expected, Calls calls) {
    for (Deposit call : calls.all()) {
      Throwable failure = call.failure();
      boolean refused = Deposit.isRefusal(failure);
      boolean rolledBack = failure instanceof FencedRollbackException;
      boolean fenced =
          failure == null
              ? calls.mustRollBack().stream().noneMatch(call::equals)
              : rolledBack && calls.mustReturn().stream().noneMatch(call::equals);
      boolean asExpected =
          switch (expected) {
            case KEEPS_ALL_UPDATES -> fenced;
            case REFUSED_BEFORE_A_WRITE -> refused;
            case FENCED_OR_REFUSED -> fenced || refused;
          };
      if (!asExpected) {
        throw new AssertionError(
            "Expected %s, but the deposit of %s".formatted(expected, call), failure);
      }
    }
  }

  private void deploy(Setup setup) {
    if (deployment == null || !deployment.setup.equals(setup)) {
      undeploy();
      deployment = new Deployment(servers, setup);
    }
  }

  private void undeploy() {
    try (Deployment closed = deployment) {
      deployment = null;
    }
  }

  @AfterAll
  void stop() {
    try (servers) {
      undeploy();
    }
  }
}
