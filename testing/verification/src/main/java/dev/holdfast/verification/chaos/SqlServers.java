package dev.holdfast.verification.chaos;

import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** One PostgreSQL or MariaDB server, which syncs every commit to disk. */
final class SqlServers implements StoreServers {

  /** One in this many crashes outlasts the TTL, so that all sessions expire together. */
  private static final int CRASHES_PER_LONG_OUTAGE = 4;

  private final LockDatabase database;
  private final Duration ttl;

  SqlServers(DatabaseProgram program, Duration ttl) {
    this.database = new LockDatabase(DatabaseServer.startDurable(program));
    this.ttl = ttl;
  }

  @Override
  public ProxyNetwork createNetwork() {
    return ProxyNetwork.ofBytes(Stream.of(database.server().port()));
  }

  @Override
  public String uri() {
    return database.uri(database.server().port());
  }

  /**
   * Lets workers create missing tables, because {@code --plant split} (a deliberate bug) gives one
   * worker a different table prefix.
   */
  @Override
  public String addressOptions() {
    return "&createTables=true";
  }

  @Override
  public Set<FaultKind> faults() {
    return EnumSet.of(
        FaultKind.SERVER_CRASH,
        FaultKind.BACKEND_TERMINATION,
        FaultKind.ROW_LOCK,
        FaultKind.OPEN_SNAPSHOT,
        FaultKind.READ_ONLY,
        FaultKind.SLOW_CLIENT);
  }

  @Override
  public void addFaultSteps(FaultParameters params, FaultSequence fault) {
    switch (params.kind()) {
      case SERVER_CRASH -> {
        boolean isLong = params.random().nextInt(CRASHES_PER_LONG_OUTAGE) == 0;
        fault.applyFor(
            isLong ? ttl.plus(params.duration()) : params.duration().dividedBy(2),
            database.server()::crash,
            database::restart);
      }
      case BACKEND_TERMINATION -> fault.awaitOrSkip(ttl, () -> terminateBackends(params));
      case ROW_LOCK ->
          fault
              .run(() -> database.execute("BEGIN"))
              .awaitOrSkip(ttl, () -> tryLockRow(params.lock()))
              .delay(params.duration().multipliedBy(2))
              .cleanup(() -> database.execute("ROLLBACK"));
      case OPEN_SNAPSHOT ->
          fault
              .run(this::openSnapshot)
              .delay(ttl.plus(params.duration().multipliedBy(4)))
              .awaitProgress(params.slot())
              .cleanup(() -> database.execute("ROLLBACK"));
      case READ_ONLY ->
          fault
              .applyFor(
                  params.duration().multipliedBy(4),
                  () -> setReadOnly("on"),
                  () -> setReadOnly("off"))
              .awaitProgress(params.slot());
      case SLOW_CLIENT -> NetworkFaults.slowDown(params, fault, slowRoundTrip());
      default -> throw params.unsupported();
    }
  }

  /**
   * A reconnect must fit into the workers' {@code connectTimeout} of 2 s, also on a busy machine.
   * At 300 ms, MariaDB's leaves almost no time to spare.
   */
  private Duration slowRoundTrip() {
    return Duration.ofMillis(database.isPostgres() ? 300 : 240);
  }

  private void openSnapshot() {
    database.execute(database.isPostgres() ? "BEGIN ISOLATION LEVEL REPEATABLE READ" : "BEGIN");
    // The first read takes the snapshot.
    database.sessions();
  }

  private void setReadOnly(String value) {
    if (database.isPostgres()) {
      // This connection must stay writable for the next fault, however late the reload arrives.
      database.execute("SET default_transaction_read_only = off");
      database.execute("ALTER SYSTEM SET default_transaction_read_only = " + value);
      database.execute("SELECT pg_reload_conf()");
    } else {
      database.execute("SET GLOBAL read_only = " + value);
    }
  }

  /**
   * Terminates one or all of the workers' connections. May throw if a connection has just closed;
   * the fault sequence then retries.
   */
  private boolean terminateBackends(FaultParameters params) {
    List<Long> ids =
        database.numbers(
            database.isPostgres()
                ? "SELECT pid FROM pg_stat_activity"
                    + " WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()"
                : "SELECT id FROM information_schema.processlist"
                    + " WHERE db = DATABASE() AND id <> CONNECTION_ID()");
    if (ids.isEmpty()) {
      return false;
    }
    for (long id : params.random().nextBoolean() ? ids : List.of(params.pick(ids))) {
      database.execute(
          database.isPostgres() ? "SELECT pg_terminate_backend(" + id + ")" : "KILL " + id);
    }
    return true;
  }

  /**
   * Takes the shared row lock that a fencing token check takes. Returns false instead of waiting
   * for a write in progress.
   */
  private boolean tryLockRow(String lock) {
    String mode = database.isPostgres() ? "FOR KEY SHARE" : "LOCK IN SHARE MODE";
    // A lock's row is named "L" followed by the lock name.
    return !database.resources("name = 'L" + lock + "' " + mode + " SKIP LOCKED").isEmpty();
  }

  @Override
  public List<String> leftovers() {
    // A killed client's activity report blocks nobody, and stays until the sweep.
    return database.resources("length(state) > 0").stream()
        .filter(resource -> !resource.name().startsWith("R~"))
        .flatMap(resource -> resource.entries().stream())
        .toList();
  }

  @Override
  public void close() {
    database.close();
  }
}
