package dev.holdfast.jdbc.admin;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.jdbc.connection.Connector;
import dev.holdfast.jdbc.connection.DatabaseFailure;
import dev.holdfast.jdbc.connection.JdbcOptions;
import dev.holdfast.jdbc.connection.NotificationListener;
import dev.holdfast.jdbc.connection.Worker;
import dev.holdfast.jdbc.table.Deployment;
import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.SqlFunction;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.Probes;
import dev.holdfast.spi.StoreCheck;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.Futures;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Checks the database for {@code LockClient.diagnose()} and {@code storeWarnings()}. Each check is
 * a separate task on the client's connection, so that lock calls can run between them. Thread-safe.
 */
public final class JdbcDoctor {

  private static final Logger LOGGER = System.getLogger(JdbcDoctor.class.getName());

  /** RDS Proxy does not announce itself, so only its own host names reveal it. */
  private static final Pattern RDS_PROXY_HOST =
      Pattern.compile("(?i)\\.proxy-[a-z0-9]+\\.[a-z0-9.-]+\\.amazonaws\\.com");

  private static final String PINNING =
      "RDS Proxy pins the connections of a lock client, so each occupies a database connection";

  static final String FAILOVER_CONSEQUENCE =
      "A failover can lose a grant, so that a lock has two holders until the next renewal.";

  private static final long WARNINGS_AGE_NANOS_MAX = Duration.ofMinutes(1).toNanos();

  /**
   * A row lock that lasts this long counts as blocking. Normal writes and fenced commits hold
   * theirs far more briefly.
   */
  static final Duration BLOCKING_TIME = Duration.ofSeconds(1);

  private static final int OLD_TRANSACTION_AGE_IN_TTLS = 2;
  private static final int FREE_CONNECTIONS_MIN = 10;

  @FunctionalInterface
  private interface Check {
    StoreFinding run(StoreCheck check, DoctorQueries queries) throws SQLException;
  }

  private final JdbcOptions options;
  private final StoreContext context;
  private final Worker worker;
  private final NotificationListener listener;
  private final long createdNanos;
  private final AtomicLong warningsDueNanos;
  private final AtomicBoolean loggedPinning = new AtomicBoolean();

  // Written on the worker's thread.
  private volatile List<String> warnings = List.of();

  public JdbcDoctor(Connector connector, Worker worker, NotificationListener listener) {
    this.options = connector.options();
    this.context = connector.context();
    this.worker = worker;
    this.listener = listener;
    createdNanos = context.time().nanos();
    warningsDueNanos = new AtomicLong(createdNanos);
  }

  /** Returns the last observed warnings, and refreshes them in the background if they are old. */
  public List<String> warnings() {
    var _ = refreshWarningsIfDue();
    return warnings;
  }

  /** Reads the warnings unless that was tried before, as it is not if the first connect fails. */
  public void readFirstWarnings() {
    if (warningsDueNanos.get() == createdNanos) {
      var _ = refreshWarningsIfDue();
    }
  }

  /** Never fails: if the database does not respond, the earlier warnings remain. */
  public CompletableFuture<Void> refreshWarningsIfDue() {
    long due = warningsDueNanos.get();
    long now = context.time().nanos();
    return now - due >= 0 && warningsDueNanos.compareAndSet(due, now + WARNINGS_AGE_NANOS_MAX)
        ? worker.submit(this::checkSettings).<Void>handle((findings, failure) -> null)
        : CompletableFuture.completedFuture(null);
  }

  /** Runs all checks, once the client has connected. */
  public CompletionStage<List<StoreFinding>> diagnose(CompletionStage<?> connected, Duration ttl) {
    List<Supplier<CompletionStage<List<StoreFinding>>>> steps =
        List.of(
            () -> submit(tables -> List.of(version(tables), notifications(tables))),
            () -> latency(ttl).thenApply(List::of),
            () -> submit(this::checkSettings),
            () -> submit("connections", JdbcDoctor::connections),
            () -> submit("transactions", (check, queries) -> transactions(check, queries, ttl)),
            this::blockers);
    // The steps run sequentially, so the list needs no synchronization.
    List<StoreFinding> findings = new ArrayList<>();
    CompletionStage<?> previous = connected;
    for (var step : steps) {
      previous = previous.thenCompose(done -> step.get()).thenAccept(findings::addAll);
    }
    return previous.handle((done, failure) -> {
      if (failure != null) {
        findings.add(newCheck("connection").unusable(toHoldfastException(Futures.cause(failure))));
      }
      return List.copyOf(findings);
    });
  }

  private HoldfastException toHoldfastException(Throwable failure) {
    return failure instanceof HoldfastException translated
        ? translated
        : DatabaseFailure.toHoldfastException(failure, options, "");
  }

  private StoreCheck newCheck(String name) {
    return new StoreCheck(name, options.endpoints().size() == 1 ? options.hosts() : "");
  }

  /**
   * Uses the longer connect timeout, because system views can be slow and a timeout would drop the
   * connection.
   */
  private <T> CompletableFuture<T> submit(SqlFunction<Tables, T> statements) {
    return worker.submit(options.connectTimeout(), statements);
  }

  private CompletableFuture<List<StoreFinding>> submit(String name, Check check) {
    return submit(tables -> List.of(run(tables, name, check)));
  }

  private StoreFinding run(Tables tables, String name, Check check) throws SQLException {
    DoctorQueries queries = DoctorQueries.of(tables);
    try {
      return check.run(newCheck(name), queries);
    } catch (SQLException error) {
      if (tables.sql().connection().isClosed()) {
        throw error;
      }
      return unknown(
          newCheck(name),
          queries,
          "the server refused the query with SQLState " + error.getSQLState());
    }
  }

  private static StoreFinding unknown(StoreCheck check, DoctorQueries queries, String detail) {
    return check.problem(
        Status.UNKNOWN,
        detail,
        "A problem of this kind would go unnoticed.",
        "Repeat the check as a user with " + queries.monitoringPrivilege() + ".");
  }

  private StoreFinding version(Tables tables) throws SQLException {
    var database = tables.sql().connection().getMetaData();
    return newCheck("version")
        .ok(database.getDatabaseProductName() + " " + database.getDatabaseProductVersion());
  }

  private StoreFinding notifications(Tables tables) {
    StoreCheck check = newCheck("notifications");
    String reason = listener.pollingReason();
    if (reason.isEmpty()) {
      return check.ok("a test message arrived");
    }
    String detail = "waiters poll, because " + reason;
    return tables.dialect() != Dialect.POSTGRESQL || !options.listen()
        ? check.ok(detail)
        : check.problem(
            Status.WARNING,
            detail,
            "Handoffs are slower, and waiters add load to the database.",
            "Set listenUrl to a direct address of the primary, or accept this with listen=false.");
  }

  private CompletionStage<StoreFinding> latency(Duration ttl) {
    return Probes.latency(
        newCheck("latency").server(),
        () -> submit(tables -> tables.sql().queryString("SELECT 1")),
        context.time(),
        ttl,
        options.timeout());
  }

  /** Checks the settings that can break mutual exclusion, and records them as warnings. */
  private List<StoreFinding> checkSettings(Tables tables) throws SQLException {
    List<StoreFinding> findings = new ArrayList<>();
    // Even one that connecting refuses can arise while a connection is open.
    new Deployment(tables).hazard().ifPresent(hazard -> findings.add(deployment(hazard)));
    findings.add(run(tables, "durability", JdbcDoctor::durability));
    findings.add(
        run(
            tables,
            "replication",
            (check, queries) ->
                options.longestTtl().isZero() || !tables.primaryRows().read().hasLineage()
                    ? queries.replication(check)
                    : check.ok("holders reclaim the grants that a failover loses")));
    List<String> earlier = warnings;
    warnings =
        findings.stream()
            .filter(each -> each.status() == Status.WARNING || each.status() == Status.UNSAFE)
            .map(finding ->
                "%s: %s. %s %s"
                    .formatted(
                        options.description(),
                        finding.detail(),
                        finding.consequence(),
                        finding.remedy()))
            .toList();
    warnings.stream()
        .filter(warning -> !earlier.contains(warning))
        .forEach(warning -> LOGGER.log(Level.WARNING, "{0}", warning));
    String url = String.valueOf(tables.sql().connection().getMetaData().getURL());
    if (RDS_PROXY_HOST.matcher(url).find()) {
      findings.add(newCheck("proxy").ok(PINNING));
      if (!loggedPinning.getAndSet(true)) {
        LOGGER.log(Level.INFO, "{0}: {1}", options.description(), PINNING);
      }
    }
    return findings;
  }

  private StoreFinding deployment(Deployment.Hazard hazard) {
    return newCheck("deployment")
        .problem(
            hazard.refused() ? Status.UNSAFE : Status.WARNING,
            hazard.problem(),
            hazard.refused()
                ? "A lock can have two holders, and clients refuse to connect or reconnect."
                : "A lock can then have two holders.",
            "To correct this, " + hazard.remedy() + ".");
  }

  private static StoreFinding durability(StoreCheck check, DoctorQueries queries)
      throws SQLException {
    List<String> relaxed = queries.relaxedDurability();
    return relaxed.isEmpty()
        ? check.ok("commits are synced to disk")
        : check.problem(
            Status.WARNING,
            String.join(", ", relaxed),
            "A crash can lose a grant, so that a lock has two holders until the next renewal.",
            queries.durableSettings() + ", or fence every write.");
  }

  private static StoreFinding connections(StoreCheck check, DoctorQueries queries)
      throws SQLException {
    long free = Math.max(0, queries.freeConnections());
    return free >= FREE_CONNECTIONS_MIN
        ? check.ok(free + " free")
        : check.problem(
            Status.WARNING,
            free + " free",
            "A client that cannot replace a failed connection loses its leases.",
            "Raise max_connections or the user's limit: each client keeps up to 3 connections.");
  }

  private static StoreFinding transactions(StoreCheck check, DoctorQueries queries, Duration ttl)
      throws SQLException {
    Duration age = ttl.multipliedBy(OLD_TRANSACTION_AGE_IN_TTLS);
    List<String> old = queries.oldTransactions(age);
    if (!old.isEmpty()) {
      return check.problem(
          Status.WARNING,
          "older than " + DurationText.of(age) + ": " + String.join("; ", old),
          "Old row versions cannot be removed, so the lock tables grow and locks slow down.",
          "End these transactions, and limit how long one may stay idle.");
    }
    return queries.hidesTransactions()
        ? unknown(check, queries, "the age of other users' transactions is hidden")
        : check.ok("none is older than " + DurationText.of(age));
  }

  /**
   * Reports transactions that keep the lock tables locked. Takes two samples and reports the locks
   * that are in both, because the database user may lack the privilege to see a transaction's age.
   */
  private CompletionStage<List<StoreFinding>> blockers() {
    List<String> firstSample = new ArrayList<>();
    return submit(
            "blockers",
            (check, queries) -> {
              firstSample.addAll(queries.sampleLocks());
              return blockers(check, queries, List.of());
            })
        .thenCompose(noBlockers -> {
          if (firstSample.isEmpty()) {
            return CompletableFuture.completedFuture(noBlockers);
          }
          CompletableFuture<Void> waited = new CompletableFuture<>();
          context.scheduler().schedule(() -> waited.complete(null), BLOCKING_TIME.toNanos());
          Check secondSample =
              (check, queries) ->
                  blockers(
                      check,
                      queries,
                      queries.sampleLocks().stream().filter(firstSample::contains).toList());
          return waited.thenCompose(done -> submit("blockers", secondSample));
        });
  }

  private static StoreFinding blockers(StoreCheck check, DoctorQueries queries, List<String> locks)
      throws SQLException {
    return locks.isEmpty()
        ? check.ok("no transaction keeps rows of the lock tables locked")
        : check.problem(
            Status.WARNING,
            queries.describeBlockers(locks),
            "The locks in these rows cannot change hands until the transaction ends.",
            "End its connection. Enable TCP keepalive on the server, to drop clients that vanish.");
  }
}
