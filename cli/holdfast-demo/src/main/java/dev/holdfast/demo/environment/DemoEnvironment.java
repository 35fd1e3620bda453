package dev.holdfast.demo.environment;

import dev.holdfast.LockClient;
import dev.holdfast.LockView;
import dev.holdfast.demo.event.Event;
import dev.holdfast.demo.event.EventLog;
import dev.holdfast.demo.event.EventType;
import dev.holdfast.demo.worker.WaiterMain;
import dev.holdfast.demo.worker.WorkerMain;
import dev.holdfast.demo.worker.WorkerOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The store, database and workers for running a demo with one lock implementation (a variant). The
 * database runs in this JVM; the servers and workers are child processes. Closing stops all of
 * them. Used by the main thread only.
 */
public final class DemoEnvironment implements AutoCloseable {

  private static final int SECRET_BYTES = 16;
  private static final Duration GRACE_TIMEOUT = Duration.ofSeconds(60);

  private final EnvironmentOptions options;
  private final EventLog log;
  private final ChildProcesses children;
  private final Deque<AutoCloseable> closeables = new ArrayDeque<>();
  private final String password = randomHex();
  private final String lockName;
  private final Database database;
  private @Nullable RedisNode redis;
  private int nodeCount;
  private int workerCount;

  private DemoEnvironment(EnvironmentOptions options, EventLog log, ChildProcesses children)
      throws SQLException {
    this.options = options;
    this.log = log;
    this.children = children;
    this.lockName = "holdfast-demo:" + randomHex().substring(0, 8);
    this.database = Database.start("demo" + randomHex(), password);
    closeables.push(database);
  }

  /** Starts the database. Servers and workers are started on demand. */
  public static DemoEnvironment open(EnvironmentOptions options, EventLog log)
      throws IOException, SQLException, InterruptedException {
    ChildProcesses children = new ChildProcesses();
    boolean complete = false;
    try {
      DemoEnvironment env = new DemoEnvironment(options, log, children);
      complete = true;
      return env;
    } finally {
      if (!complete) {
        children.close();
      }
    }
  }

  private static String randomHex() {
    byte[] bytes = new byte[SECRET_BYTES];
    new SecureRandom().nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  /** The variant that is running. */
  public Variant variant() {
    return options.variant();
  }

  /** The lock's name. */
  public String lockName() {
    return lockName;
  }

  /** The address of the user's store, or else of the temporary primary. */
  public String store() throws IOException, InterruptedException {
    Optional<String> external = options.store();
    if (external.isPresent()) {
      return external.get();
    }
    if (redis == null && !variant().isNaive()) {
      awaitFirstStart(primary());
    }
    return primary().uri();
  }

  /** The temporary primary, which is started on the first call. */
  public RedisNode primary() throws IOException, InterruptedException {
    if (redis == null) {
      redis = startNode(RedisNode.NO_PRIMARY);
    }
    return redis;
  }

  /** Starts a replica of the primary on the given port. */
  public RedisNode startReplica(int primaryPort) throws IOException, InterruptedException {
    return startNode(primaryPort);
  }

  private RedisNode startNode(int primaryPort) throws IOException, InterruptedException {
    nodeCount++;
    Path folder = children.folder().resolve("redis-" + nodeCount);
    return RedisNode.start(children, folder, password, primaryPort);
  }

  /** Starts a proxy in front of a server. */
  public SwitchableProxy startProxy(RedisNode node) throws IOException {
    SwitchableProxy proxy = SwitchableProxy.to(node.port());
    closeables.push(proxy);
    return proxy;
  }

  /**
   * Starts polling a store for the lock's holder, and records it in the given lane (row) of the
   * timeline.
   */
  public void pollHolder(String lane, String uri) {
    closeables.push(
        variant().isNaive()
            ? HolderPoller.naive(lane, log, uri, lockName)
            : HolderPoller.holdfast(lane, log, uri, lockName));
  }

  /** Waits until a new server grants locks, so that its short pause is not in the timeline. */
  public void awaitFirstStart(RedisNode node) throws InterruptedException {
    var _ = awaitGrants(node.uri());
  }

  /** Waits until a server grants locks again, and records whom it then has as the lock's holder. */
  public void awaitEndOfGracePeriod(String lane, RedisNode node) throws InterruptedException {
    String holders =
        awaitGrants(node.uri() + variant().urlOptions()).stream()
            .map(it ->
                "; %s holds this one, token %s".formatted(it.party().client(), it.fencingToken()))
            .collect(Collectors.joining());
    recordNote(lane, "grants locks again" + holders);
  }

  /** Waits until another lock is granted, and returns the holders of the demo's lock. */
  private List<LockView.Holder> awaitGrants(String uri) throws InterruptedException {
    try (LockClient probe = LockClient.builder(uri).clientName("probe").connect()) {
      probe.lock(lockName + ":probe").acquire(GRACE_TIMEOUT).close();
      return probe.lock(lockName).inspect().holders();
    }
  }

  /** Starts a worker. */
  public WorkerProcess startWorker(String name) throws IOException, InterruptedException {
    return startWorker(name, store());
  }

  /** Starts a worker that connects to the given store address. */
  public WorkerProcess startWorker(String name, String store) throws IOException {
    return start(WorkerMain.class, List.of(), name, store);
  }

  /** Starts a process with the given number of threads that wait for the lock. */
  public WorkerProcess startWaiters(String name, int threads)
      throws IOException, InterruptedException {
    return start(WaiterMain.class, List.of(Integer.toString(threads)), name, store());
  }

  private WorkerProcess start(Class<?> main, List<String> arguments, String name, String store)
      throws IOException {
    workerCount++;
    WorkerOptions workerOptions =
        new WorkerOptions(
            name,
            variant().isNaive(),
            options.guarded(),
            store + (variant().isNaive() ? "" : variant().urlOptions()),
            database.uri(),
            lockName,
            options.ttl().toMillis());
    Path errors = children.folder().resolve("worker-" + workerCount + ".err");
    WorkerProcess worker =
        WorkerProcess.of(
            name,
            children.startJvm(main, arguments, workerOptions.toEnvironment(), errors),
            log,
            errors);
    closeables.push(worker::shutDown);
    return worker;
  }

  /** Records an event with a free-form description. */
  public void recordNote(String lane, String text) {
    log.add(Event.now(lane, EventType.NOTE, text));
  }

  /** Records that a worker was restarted. */
  public void recordStart(String lane) {
    log.add(Event.now(lane, EventType.STARTED, ""));
  }

  /** Records that a server was killed. */
  public void recordKill(String lane) {
    log.add(Event.now(lane, EventType.KILLED, ""));
  }

  /** Records that a replica was promoted. */
  public void recordPromotion(String lane) {
    log.add(Event.now(lane, EventType.PROMOTED, ""));
  }

  /** Sleeps for a delay that is part of the scenario. */
  public void sleep(Duration time) throws InterruptedException {
    Thread.sleep(time.toMillis());
  }

  /** Gives the pollers time to observe the last change. */
  public void awaitPollers() throws InterruptedException {
    sleep(Duration.ofMillis(100));
  }

  /** The writes that the database has committed. */
  public WriteHistory history() throws SQLException {
    return database.history();
  }

  /** Stops all processes, proxies and pollers, and the database. */
  @Override
  public void close() throws Exception {
    try {
      while (!closeables.isEmpty()) {
        closeables.pop().close();
      }
    } finally {
      children.close();
    }
  }
}
