package dev.holdfast.verification.bank;

import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.verification.bank.service.Breakpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * One run of the bank chaos test: starts Redis, the database and the service instances, injects
 * faults while clients transfer money, and audits the result. A violation labelled VACUOUS means
 * that the run did not exercise what it was meant to test.
 */
final class BankRun {

  private final BankOptions options;
  private final Path logs;
  private final Random random;
  private final BankClient client = new BankClient();
  private final List<ServiceInstance> instances = new ArrayList<>();
  private final Map<Fault, Integer> injectionCounts = new EnumMap<>(Fault.class);
  private final List<String> violations = new ArrayList<>();

  BankRun(BankOptions options, Path logs) {
    this.options = options;
    this.logs = logs;
    this.random = new Random(options.seed);
  }

  /** Runs the test, prints its statistics and returns the violations. */
  List<String> run() throws IOException, SQLException {
    try (RedisServer redis = options.sqlStore ? null : RedisServer.start();
        DatabaseServer server = DatabaseServer.start(options.database.program);
        DatabaseAuditor database = new DatabaseAuditor(options, server.jdbcUrl())) {
      database.createTables();
      try {
        for (int i = 0; i < options.processes; i++) {
          instances.add(new ServiceInstance(i, options, redis, server.jdbcUrl(), logs));
        }
        instances.forEach(ServiceInstance::awaitReady);
        try (LoadGenerator load = new LoadGenerator(options, client, instances, random)) {
          injectFaults(load, database);
          checkForLeaks(load, database);
        }
      } finally {
        instances.forEach(ServiceInstance::close);
      }
      audit(database);
    }
    return violations;
  }

  /** Injects the faults in shuffled rounds until the time is over or a check fails. */
  private void injectFaults(LoadGenerator load, DatabaseAuditor database) throws IOException {
    var injector = new FaultInjector(options, client, load, instances, random, violations);
    injector.requireAllServing("before the first fault");
    List<Fault> round = new ArrayList<>(options.faults);
    long start = System.nanoTime();
    for (int count = 0; violations.isEmpty(); count++) {
      if (count >= round.size() && System.nanoTime() - start >= options.duration.toNanos()) {
        return;
      }
      if (count % round.size() == 0) {
        Collections.shuffle(round, random);
      }
      Fault fault = round.get(count % round.size());
      if (fault == Fault.KILL) {
        // Check first, because killing the process would hide a leaked connection or transaction.
        checkForLeaks(load, database);
        load.resume();
        injector.requireAllServing("after a check for leftovers");
      }
      Instant startedAt = Instant.now();
      String line = injector.inject(fault);
      injectionCounts.merge(fault, 1, Integer::sum);
      System.err.println("[" + (System.nanoTime() - start) / 1_000_000_000 + "s] " + line);
      Files.writeString(
          logs.resolve("faults.txt"),
          startedAt + " to " + Instant.now() + " " + line + "\n",
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    }
  }

  /**
   * Suspends the load, and checks that the running instances hold no transactions, row locks or
   * pooled connections.
   */
  private void checkForLeaks(LoadGenerator load, DatabaseAuditor database) {
    if (!load.suspend()) {
      violations.add("BLOCKED: requests did not end although no fault was active");
    }
    violations.addAll(database.findLeaks());
    for (ServiceInstance instance : instances) {
      if (!Poll.eventually(() -> client.hasIdlePool(instance))) {
        violations.add("LEFTOVER: " + instance + " has not returned all connections to its pool");
      }
    }
  }

  private void audit(DatabaseAuditor database) {
    Map<Long, Outcome> outcomes = client.outcomes();
    System.out.println("faults: " + injectionCounts);
    database.summarize(outcomes).forEach(System.out::println);
    violations.addAll(database.auditBalances());
    violations.addAll(database.auditOutcomes(outcomes));
    boolean fencingExpected =
        injectionCounts.keySet().stream()
            .anyMatch(fault -> fault.breakpoint == Breakpoint.BEFORE_FLUSH);
    if (fencingExpected && !options.unfenced && !outcomes.containsValue(Outcome.FENCED)) {
      violations.add("VACUOUS: no transfer ended in " + Outcome.FENCED);
    }
  }
}
