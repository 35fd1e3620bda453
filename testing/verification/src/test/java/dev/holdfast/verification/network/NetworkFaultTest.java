package dev.holdfast.verification.network;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.holdfast.testing.Depth;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.verification.lifecycle.Store;
import dev.holdfast.verification.network.ProxiedClient.Outcome;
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
 * Runs each {@link NetworkProgram} with several clients, and checks their outcomes and connections.
 * The system property {@code network.rows} selects rows by a regular expression, such as {@code
 * ETCD.*STALL}.
 */
@Tag("slow")
class NetworkFaultTest {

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

  /** The number of clients in a row. */
  private static final int CLIENTS = Integer.getInteger("network.clients", Depth.isFull() ? 8 : 4);

  /** If more clients reconnect at once, two cores are too slow for the programs' deadlines. */
  private static final int FULL_GROUP_ROWS = 3;

  private static final Pattern SELECTED = Pattern.compile(System.getProperty("network.rows", ""));

  private record Row(Store store, NetworkProgram program) {

    String name() {
      return store + " " + program;
    }

    /** A client cannot tell a stall from a drop, so it may open a spare connection per server. */
    int openedMax() {
      return switch (store) {
        case REDLOCK -> 6;
        // A connection takes one socket for the server's status, and one for the session.
        case ZOOKEEPER -> 5;
        // Renewals have their own connection.
        case POSTGRESQL, MARIADB, MYSQL -> 3;
        default -> 2;
      };
    }

    /** Clients of etcd and ZooKeeper keep a late connection until a new one has answered. */
    int abandonedMax() {
      if (program == NetworkProgram.SLOW_LINK) {
        return 0;
      }
      return switch (store) {
        case REDLOCK -> 3;
        case ETCD -> 0;
        // The Apache client gives up after two thirds of the session timeout.
        case ZOOKEEPER -> program == NetworkProgram.LONGEST_STALL_AT_RENEWAL ? 1 : 0;
        default -> 1;
      };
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
  Stream<DynamicTest> networkFault_isSurvivedWithFewConnections() {
    // The stream is lazy: a group starts when the tests of the previous one have ended.
    return groups().toList().stream().flatMap(rows -> start(rows).stream());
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

  private List<DynamicTest> start(List<Row> rows) {
    Phaser phases = new Phaser(rows.size());
    List<DynamicTest> tests = new ArrayList<>();
    for (Row row : rows) {
      Future<List<Outcome>> result = threads.submit(() -> run(row, phases));
      tests.add(dynamicTest(row.name(), () -> check(row, result.get(5, MINUTES))));
    }
    return tests;
  }

  private static void check(Row row, List<Outcome> clients) {
    assertThat(row.program().isExpected(clients))
        .withFailMessage("%s: too few clients succeeded: %s", row.name(), clients)
        .isTrue();
    assertThat(clients)
        .filteredOn(it -> it.opened() <= row.openedMax() && it.abandoned() <= row.abandonedMax())
        .as("%s: the clients with few connections, of %s", row.name(), clients)
        .hasSizeGreaterThanOrEqualTo((clients.size() + 1) / 2);
  }

  /** The rows of a group set up, run and close together, so that nothing delays a program. */
  private List<Outcome> run(Row row, Phaser phases) throws Exception {
    List<ProxiedClient> clients = new ArrayList<>();
    try {
      Store.Servers servers = serversOf(row.store());
      phases.awaitAdvanceInterruptibly(phases.arrive());
      for (int i = 0; i < CLIENTS; i++) {
        clients.add(new ProxiedClient(row.program(), row.store(), servers));
        clients.get(i).warmUp();
      }
      phases.awaitAdvanceInterruptibly(phases.arrive());
      List<Callable<Outcome>> programs = new ArrayList<>();
      for (ProxiedClient client : clients) {
        // The clients start one by one, so that a pause of the machine affects few of them.
        long delayMillis = programs.size() * 500L;
        programs.add(() -> client.runAfter(delayMillis));
      }
      List<Future<Outcome>> outcomes = threads.invokeAll(programs);
      phases.awaitAdvanceInterruptibly(phases.arrive());
      List<Outcome> results = new ArrayList<>();
      for (Future<Outcome> outcome : outcomes) {
        results.add(outcome.get());
      }
      return results;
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
