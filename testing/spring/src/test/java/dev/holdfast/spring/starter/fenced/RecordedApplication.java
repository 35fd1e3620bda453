package dev.holdfast.spring.starter.fenced;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.testing.Case;
import dev.holdfast.guard.testing.Cluster.Target;
import dev.holdfast.guard.testing.Site;
import dev.holdfast.guard.testing.Traits;
import dev.holdfast.guard.testing.Traits.Trait;
import dev.holdfast.guard.testing.Wrapper;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;

/** An application with one generated wrapper, whose programs are recorded. */
final class RecordedApplication implements AutoCloseable {

  /** How the application differs beyond its wrapper. */
  enum Option {
    JPA,
    /** The data source is no bean. */
    UNPROXIED,
    /** Spring's lazy proxy is around the wrapper, and sends read-only work to any replica. */
    LAZY,
    READ_ONLY_REPLICA
  }

  /** Long enough that only a deliberate stall exceeds it, even on a busy machine. */
  static final Duration REPLICA_WAIT = Duration.ofMillis(1500);

  final RecordedDatabases databases;
  final RecordWriter writer;
  final Traits traits;
  final Wrapper wrapper;
  final Bank bank;
  final LockClient client;
  final JdbcCalls jdbcCalls;

  /** A second data source of the same pools, which has no Spring proxy. */
  final DataSource source;

  final FencedDatabase database;
  private final String path;
  private final List<RecordingDataSource> drivers = new ArrayList<>();
  private final List<Lease> leases = new ArrayList<>();

  RecordedApplication(
      String path,
      RecordedDatabases databases,
      RecordWriter writer,
      Traits traits,
      Set<Option> options) {
    this.path = path;
    this.databases = databases;
    this.writer = writer;
    this.traits = traits;
    jdbcCalls = new JdbcCalls(databases.product);
    wrapper = new Wrapper(traits, databases::url);
    // With these, MySQL's driver appends a dump of threads or of the server to its messages.
    String query = traits.options().replaceAll("&include\\w+InDeadlockExceptions=\\w+", "");
    for (Target target : wrapper.pools.targets()) {
      RecordingDataSource driver =
          new RecordingDataSource(databases.url(target) + query, target, writer);
      drivers.add(driver);
      HikariDataSource pool = wrapper.pools.get(target);
      pool.setDataSource(driver);
      // Injected failures make some wrappers leak connections.
      pool.setMaximumPoolSize(500);
    }
    boolean jpa = options.contains(Option.JPA);
    boolean unproxied = options.contains(Option.UNPROXIED);
    databases.setReplicaReadOnly(options.contains(Option.READ_ONLY_REPLICA));
    long maxWait = traits.has(Trait.REPLICA) ? REPLICA_WAIT.toMillis() : 300;
    Bank.Setup setup =
        databases
            .application(jpa ? Bank.Access.JPA : Bank.Access.JDBC)
            .manuallyWired(unproxied)
            // No renewal may tell the client of a loss.
            .with("holdfast.session.ttl=1h", "holdfast.fencing.max-wait=" + maxWait + "ms")
            .with("logging.threshold.console=off");
    writer.begin("%s %s %s %s".formatted(path, traits, options, query));
    // Several data sources are probed at once, in no fixed order.
    if (traits.has(Trait.POOL_IS_BEAN) || unproxied) {
      writer.end();
    }
    source = wrapper.initializedDataSource();
    bank =
        options.contains(Option.LAZY)
            ? setup.wrapped(unused -> lazy()).start()
            : setup.through(wrapper).start();
    Site.poll().until(RecordedApplication::hasProbeEnded);
    writer.end();
    writer.captureWarnings();
    client = bank.context.getBean(LockClient.class);
    database = FencedDatabase.of(source);
    renewConnections();
  }

  private DataSource lazy() {
    LazyConnectionDataSourceProxy lazy = new LazyConnectionDataSourceProxy(source);
    lazy.setReadOnlyDataSource(wrapper.pools.get(Target.REPLICA));
    return lazy;
  }

  private static boolean hasProbeEnded() {
    return Thread.getAllStackTraces().keySet().stream()
        .noneMatch(it -> it.getName().startsWith("holdfast-fencing-"));
  }

  /** Records each program three times: undisturbed, with a lost lock, and with a failing driver. */
  void record(int programs) throws SQLException {
    for (int number = 0; number < programs; number++) {
      String program = path + "/" + number;
      SplittableRandom random = Case.random(program + "/disturbances");
      if (number == 0 && random.nextBoolean()) {
        // An application's first call takes another path than the later ones.
        record(program, "first", Disturbance.fault(random, 15, false));
      }
      int calls = Math.max(1, record(program, "held", Disturbance.NONE));
      record(program, "lost", Disturbance.loss(random, calls));
      record(program, "fault", Disturbance.fault(random, calls, number >= programs * 4 / 5));
    }
  }

  /** Returns the number of calls that have reached the driver. */
  private int record(String program, String label, Disturbance disturbance) throws SQLException {
    long start = System.nanoTime();
    SplittableRandom random = Case.random(program);
    Target home = traits.home();
    RecordedRun attempt = new RecordedRun(this, program + "/" + label, disturbance, random.split());
    boolean dropsTable = random.nextInt(25) == 0 && databases.hasGuardTable(home);
    prepare(attempt, random.nextInt(3) > 0, dropsTable);
    int lent = wrapper.pools.lentConnections();
    RecordedProgram recorded = new RecordedProgram(this, attempt, random);
    writer.begin(attempt.lockName + " " + disturbance + (dropsTable ? " without guard table" : ""));
    drivers.forEach(it -> it.interceptor = attempt);
    recorded.run();
    drivers.forEach(it -> it.interceptor = RecordingDataSource.NONE);
    writer.end();
    int leaked = wrapper.pools.lentConnections() - lent;
    if (recorded.untidy || attempt.isDisturbed() || leaked != 0 || dropsTable) {
      renewConnections();
    }
    leases.forEach(it -> it.closeAsync().exceptionally(lost -> null).join());
    leases.clear();
    writer.write(
        "rows %s, guard %s, leaked %d"
            .formatted(
                Site.rows(databases.admin(home)),
                databases.hasGuardTable(home) ? databases.guardRow(home, attempt.lockName) : "none",
                leaked));
    if (dropsTable) {
      databases.createGuardTable(home);
    }
    long millis = (System.nanoTime() - start) / 1_000_000;
    if (millis > 800) {
      System.out.println("Slow: " + attempt.lockName + " took " + millis + " ms");
    }
    return attempt.calls;
  }

  private void prepare(RecordedRun attempt, boolean hadEarlierHolder, boolean dropsTable)
      throws SQLException {
    Target home = traits.home();
    if (traits.has(Trait.NEW_CONNECTIONS) || dropsTable) {
      renewConnections();
    }
    if (dropsTable) {
      Site.poll()
          .ignoreExceptions()
          .untilAsserted(() -> databases.admin(home).execute("DROP TABLE holdfast_guard"));
    } else if (traits.has(Trait.POOL_RUNS_TEST_QUERY)) {
      wrapper.pools.runTestQuery("SELECT beat FROM heartbeat");
    }
    databases.reset(home, traits.has(Trait.REPLICA));
    if (hadEarlierHolder && !dropsTable && databases.hasGuardTable(home)) {
      databases.storeToken(home, attempt.lockName, 1);
    }
  }

  private void renewConnections() {
    drivers.forEach(RecordingDataSource::disconnect);
    wrapper.pools.evictConnections();
  }

  void beforeLockedCall() {
    drivers.forEach(RecordingDataSource::beforeLockedCall);
  }

  /** Closes the lease after the run, when no transaction can block that. */
  void release(Lease lease) {
    leases.add(lease);
  }

  @Override
  public void close() {
    try (wrapper) {
      bank.close();
    }
  }
}
