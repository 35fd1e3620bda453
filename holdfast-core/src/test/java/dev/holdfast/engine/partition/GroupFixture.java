package dev.holdfast.engine.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.Partition;
import dev.holdfast.PartitionWorker;
import dev.holdfast.RevokeMode;
import dev.holdfast.engine.session.ManualTime;
import dev.holdfast.memory.MemorySpaceView;
import dev.holdfast.spi.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.stream.IntStream;

/**
 * Members of one group on the in-memory store, in virtual time. The workers have real threads, so
 * time advances only while each of them waits for a {@link CountDownLatch}.
 */
final class GroupFixture implements AutoCloseable {

  static final Duration TTL = Duration.ofSeconds(6);
  static final Duration STEP = Duration.ofMillis(50);
  static final PartitionWorker IDLE = partition -> partition.sleep(Duration.ofDays(1));

  /** One call of a worker. */
  record Run(Node node, Partition partition, long startNanos) {}

  final ManualTime time = new ManualTime();
  final String name = "group-" + UUID.randomUUID();
  final MemorySpaceView store = MemorySpaceView.open(name, time);
  final List<Run> runs = new CopyOnWriteArrayList<>();
  final List<Run> running = new CopyOnWriteArrayList<>();
  final List<LogRecord> log = new CopyOnWriteArrayList<>();

  private final Random ids;
  private final List<Node> nodes = new ArrayList<>();
  private final Logger logger = Logger.getLogger("dev.holdfast");
  private final Handler handler =
      new Handler() {
        @Override
        public void publish(LogRecord record) {
          log.add(record);
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
      };

  GroupFixture(long seed) {
    ids = new Random(seed);
    logger.addHandler(handler);
    logger.setUseParentHandlers(false);
  }

  /** A process with one client, whose timers can be paused. */
  final class Node implements Scheduler {
    final LockClient client;
    Member member;
    CompletableFuture<Optional<String>> refusal;
    private final List<Runnable> deferred = new ArrayList<>();
    private boolean paused;

    Node() {
      client =
          LockClient.builder("memory://" + name)
              .clientName("node-" + nodes.size())
              .time(time, this)
              .lazyConnect(true)
              .sessionTtl(TTL)
              .shutdownHook(false)
              .callbackExecutor(task -> schedule(() -> runCallback(task), 0))
              .connect();
      nodes.add(this);
    }

    @Override
    public Timer schedule(Runnable task, long delayNanos) {
      return time.schedule(
          () -> {
            if (paused) {
              deferred.add(task);
            } else {
              task.run();
            }
          },
          delayNanos);
    }

    void pause() {
      paused = true;
    }

    void resume() {
      paused = false;
      deferred.forEach(task -> time.schedule(task, 0));
      deferred.clear();
    }

    List<Integer> owned() {
      return member.status().owned();
    }

    /** Begins to leave the group; the future completes when it has left. */
    CompletableFuture<Void> leave() {
      return member.closeAsync();
    }
  }

  /** A loss callback may wait for a worker, so it must not run on the thread that advances time. */
  private void runCallback(Runnable task) {
    Thread thread = new Thread(task, "callback-" + name);
    thread.setDaemon(true);
    thread.start();
  }

  /** A client that is not a member. */
  Node outsider() {
    return new Node();
  }

  Node join(int count) {
    return join(count, IDLE);
  }

  /** Starts a member, without running any of its tasks. */
  Node join(int count, PartitionWorker worker) {
    Node node = new Node();
    EngineGroup group = (EngineGroup) node.client.partitions(name, count);
    node.member =
        group.newMember(
            ids.nextLong(),
            partition -> {
              Run run = new Run(node, partition, time.nanos());
              runs.add(run);
              running.add(run);
              try {
                worker.run(partition);
              } finally {
                running.remove(run);
              }
            });
    node.refusal = node.member.start();
    return node;
  }

  /** Starts members one after another, and waits until they are balanced. */
  List<Node> settled(int members, int count) {
    List<Node> joined = new ArrayList<>();
    for (int i = 0; i < members; i++) {
      joined.add(join(count));
      advance(STEP);
    }
    awaitBalanced(joined, count);
    return joined;
  }

  void advance(Duration duration) {
    for (long step = 0; step < duration.dividedBy(STEP); step++) {
      quiesce();
      time.advance(STEP);
    }
    quiesce();
  }

  /** Returns the time that it took. */
  Duration advanceUntil(BooleanSupplier condition, Duration limit) {
    Duration elapsed = Duration.ZERO;
    for (quiesce(); !condition.getAsBoolean(); elapsed = elapsed.plus(STEP)) {
      assertThat(elapsed).as("the wait for a condition").isLessThan(limit);
      advance(STEP);
    }
    return elapsed;
  }

  Duration awaitBalanced(List<Node> members, int count) {
    return advanceUntil(() -> isBalanced(members, count), Duration.ofSeconds(30));
  }

  /** Whether these members run each partition once, in shares that differ by at most one. */
  boolean isBalanced(List<Node> members, int count) {
    List<Run> active =
        running.stream().filter(run -> members.contains(run.node())).filter(this::works).toList();
    return active.stream()
            .map(run -> run.partition().index())
            .sorted()
            .toList()
            .equals(IntStream.range(0, count).boxed().toList())
        && members.stream()
            .allMatch(node -> {
              long share = active.stream().filter(run -> run.node() == node).count();
              int least = count / members.size();
              return node.member.status().members() == members.size()
                  && (share == least || share == least + 1);
            });
  }

  private boolean works(Run run) {
    return run.partition().isActive();
  }

  void revoke(String lock, long token, RevokeMode mode) {
    LockClient operator = outsider().client;
    time.run(() -> {
      try {
        operator.revoke(lock, token, mode, Duration.ZERO);
      } catch (InterruptedException interrupt) {
        throw new AssertionError(interrupt);
      }
    });
  }

  List<String> warnings(String logger) {
    return log.stream()
        .filter(record -> record.getLoggerName().equals("dev.holdfast.partitions." + logger))
        .map(LogRecord::getMessage)
        .toList();
  }

  private void quiesce() {
    do {
      while (!threadsAreBlocked()) {
        LockSupport.parkNanos(10_000);
      }
    } while (time.step());
  }

  /** Checks twice, because a thread can wake another that was checked before it. */
  private boolean threadsAreBlocked() {
    return IntStream.range(0, 2)
        .allMatch(pass -> ownThreads().stream().allMatch(GroupFixture::isBlocked));
  }

  private List<Thread> ownThreads() {
    Thread[] threads = new Thread[Thread.activeCount() + 64];
    int count = Thread.enumerate(threads);
    return Arrays.stream(threads, 0, count).filter(it -> it.getName().contains(name)).toList();
  }

  /** A thread whose latch has just opened is still parked, so the latch's state decides. */
  private static boolean isBlocked(Thread thread) {
    String blocker = String.valueOf(LockSupport.getBlocker(thread));
    return !thread.isAlive()
        || (blocker.contains("CountDownLatch")
            && !blocker.contains("State = 0")
            && !thread.isInterrupted());
  }

  @Override
  public void close() {
    try {
      nodes.forEach(Node::resume);
      nodes.forEach(node -> time.run(node.client::close));
      store.close();
    } finally {
      logger.removeHandler(handler);
      logger.setUseParentHandlers(true);
    }
  }
}
