package dev.holdfast.verification.compat;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.holdfast.testing.Depth;
import dev.holdfast.testing.Release;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.verification.compat.ProxiedClient.Outcome;
import dev.holdfast.verification.lifecycle.Store;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Phaser;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * Runs each {@link NetworkProgram} on a release and on the candidate at the same time, and fails if
 * the candidate {@linkplain NetworkComparison does worse} or lacks the {@linkplain
 * NetworkProgram#isExpected expected outcome}. The system property {@code compare.rows} selects
 * rows by a regular expression, such as {@code ETCD.*STALL}.
 */
@Tag("slow")
class NetworkComparisonTest implements UsesReleases {

  /** One row for each store. These programs have seconds to spare on a busy machine. */
  private static final List<Row> CI_ROWS =
      List.of(
          new Row(Store.REDIS, NetworkProgram.REFUSAL_DURING_CALL),
          new Row(Store.PLAIN_REDIS, NetworkProgram.DROP_BEFORE_CALL),
          new Row(Store.REDLOCK, NetworkProgram.SLOW_LINK),
          new Row(Store.POSTGRESQL, NetworkProgram.STALL_AT_RENEWAL),
          new Row(Store.MARIADB, NetworkProgram.DROP_BEFORE_CALL),
          new Row(Store.MYSQL, NetworkProgram.REFUSAL_BEFORE_CALL),
          new Row(Store.ETCD, NetworkProgram.DROP_BEFORE_CALL),
          new Row(Store.ZOOKEEPER, NetworkProgram.STALL_AT_CALL));

  /** The number of clients of each version in a row. */
  private static final int CLIENTS = Integer.getInteger("compare.clients", Depth.isFull() ? 8 : 4);

  /** If more clients reconnect at once, two cores are too slow for the programs' deadlines. */
  private static final int FULL_GROUP_ROWS = 3;

  private static final Pattern SELECTED = Pattern.compile(System.getProperty("compare.rows", ""));

  private record Row(Store store, NetworkProgram program) {

    String name() {
      return store + " " + program;
    }

    boolean isSelected() {
      return program.appliesTo(store)
          && SELECTED.matcher(name()).find()
          && (store != Store.MYSQL || DatabaseProgram.MYSQL.isAvailable());
    }
  }

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Map<Store, Store.Servers> running = new ConcurrentHashMap<>();

  @AfterEach
  void stopServers() {
    threads.shutdownNow();
    running.values().forEach(Store.Servers::close);
  }

  @TestFactory
  Stream<DynamicTest> networkFault_candidateIsNoWorseThanTheRelease() {
    // The stream is lazy: a group starts when the tests of the previous one have ended.
    return baselines()
        .flatMap(baseline -> groups().map(rows -> Map.entry(baseline, rows)))
        .toList()
        .stream()
        .flatMap(group -> start(group.getKey(), group.getValue()).stream());
  }

  /** No release has better outcomes than the expected ones, so only a search runs older ones. */
  private static Stream<Version> baselines() {
    List<Version> all = Version.baselines().toList();
    return all.stream().skip(Depth.isSearch() ? 0 : all.size() - 1);
  }

  /** The rows that run at the same time, each on a different store. */
  private static Stream<List<Row>> groups() {
    if (!Depth.isFull()) {
      return Stream.of(CI_ROWS.stream().filter(Row::isSelected).toList());
    }
    List<List<Row>> groups = new ArrayList<>();
    for (NetworkProgram program : NetworkProgram.values()) {
      List<Row> rows =
          CI_ROWS.stream()
              .map(row -> new Row(row.store(), program))
              .filter(Row::isSelected)
              .toList();
      for (int from = 0; from < rows.size(); from += FULL_GROUP_ROWS) {
        groups.add(rows.subList(from, Math.min(from + FULL_GROUP_ROWS, rows.size())));
      }
    }
    return groups.stream();
  }

  private List<DynamicTest> start(Version baseline, List<Row> rows) {
    Phaser phases = new Phaser(rows.size());
    List<DynamicTest> tests = new ArrayList<>();
    for (Row row : rows) {
      Future<NetworkComparison> result = threads.submit(() -> compare(baseline, row, phases));
      String name = baseline + ">" + Version.candidate() + " " + row.name();
      tests.add(dynamicTest(name, () -> check(name, baseline, row, result.get(5, MINUTES))));
    }
    return tests;
  }

  private static void check(String name, Version baseline, Row row, NetworkComparison comparison) {
    System.out.printf("%-50s %s%n", name, comparison.summary());
    assertThat(comparison.regressions()).as("%s: %s", name, comparison).isEmpty();
    checkOutcome(Version.candidate(), row, comparison.candidate());
    // A release that fails only because of the fixture would excuse the candidate's connections.
    // Those before 0.7 have real faults in these programs.
    if (baseline.isAtLeast(Release.V0_7)) {
      checkOutcome(baseline, row, comparison.baseline());
    }
  }

  private static void checkOutcome(Version version, Row row, List<Outcome> clients) {
    assertThat(row.program().isExpected(clients))
        .withFailMessage("%s: too few clients of %s succeeded: %s", row.name(), version, clients)
        .isTrue();
  }

  /** The rows of a group set up, run and close together, so that nothing delays a program. */
  private NetworkComparison compare(Version baseline, Row row, Phaser phases) throws Exception {
    List<ProxiedClient> clients = new ArrayList<>();
    try {
      Store.Servers servers = serversOf(row.store());
      phases.awaitAdvanceInterruptibly(phases.arrive());
      for (int i = 0; i < 2 * CLIENTS; i++) {
        Version version = i % 2 == 0 ? baseline : Version.candidate();
        clients.add(new ProxiedClient(version, row.program(), row.store(), servers));
        clients.get(i).warmUp();
      }
      phases.awaitAdvanceInterruptibly(phases.arrive());
      List<Callable<Outcome>> programs = new ArrayList<>();
      for (ProxiedClient client : clients) {
        // The clients start in pairs, so that a pause of the machine affects both versions alike.
        long delayMillis = programs.size() / 2 * 500L;
        programs.add(() -> client.runAfter(delayMillis));
      }
      List<Future<Outcome>> outcomes = threads.invokeAll(programs);
      phases.awaitAdvanceInterruptibly(phases.arrive());
      List<Outcome> ofBaseline = new ArrayList<>();
      List<Outcome> ofCandidate = new ArrayList<>();
      for (int i = 0; i < outcomes.size(); i++) {
        (i % 2 == 0 ? ofBaseline : ofCandidate).add(outcomes.get(i).get());
      }
      // Connecting to ZooKeeper takes one socket for the server's status, and one for the session.
      int spareSockets = row.store() == Store.ZOOKEEPER ? 2 : servers.proxies().size();
      return new NetworkComparison(ofBaseline, ofCandidate, spareSockets);
    } finally {
      phases.arriveAndDeregister();
      var _ = threads.invokeAll(clients.stream().map(c -> Executors.callable(c::close)).toList());
    }
  }

  private Store.Servers serversOf(Store store) {
    // Not computeIfAbsent, which could make one store's start wait for another's.
    if (!running.containsKey(store)) {
      running.put(store, store.start());
    }
    return running.get(store);
  }
}
