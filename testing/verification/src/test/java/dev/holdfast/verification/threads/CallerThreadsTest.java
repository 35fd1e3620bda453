package dev.holdfast.verification.threads;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.ZooKeeperNode;
import dev.holdfast.verification.threads.Caller.Work;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs every primitive and Spring's three forms on a pool's worker that has queued tasks, and on
 * virtual threads. It needs a child JVM: the parallelism of the common pool is set at the start.
 */
class CallerThreadsTest {

  private static final String OPTIONS = "ttl=10m&timeout=30s&connectTimeout=1m";

  enum Store {
    REDIS,
    POSTGRESQL,
    ETCD,
    ZOOKEEPER
  }

  @Test
  void poolWorker_runsNoOtherTaskWhileItWaits() {
    run(Caller.POOL_WORKER, Store.REDIS);
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({
    "POOL_WORKER, POSTGRESQL",
    "POOL_WORKER, ETCD",
    "POOL_WORKER, ZOOKEEPER",
    "VIRTUAL_THREAD, REDIS",
    "VIRTUAL_THREAD, POSTGRESQL",
    "VIRTUAL_THREAD, ETCD",
    "VIRTUAL_THREAD, ZOOKEEPER"
  })
  @CiCases({"POOL_WORKER, POSTGRESQL", "VIRTUAL_THREAD, REDIS"})
  void otherThreadsAndStores_passTheSameSteps(Caller caller, Store store) {
    run(caller, store);
  }

  private static void run(Caller caller, Store store) {
    try (DatabaseServer database = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
        RedisServer redis = store == Store.REDIS ? RedisServer.start() : null;
        EtcdServer etcd = store == Store.ETCD ? EtcdServer.start() : null;
        ZooKeeperNode zooKeeper = store == Store.ZOOKEEPER ? ZooKeeperNode.start() : null) {
      String uri =
          switch (store) {
            case REDIS -> "redis://" + redis.host() + ":" + redis.port() + "?";
            case POSTGRESQL -> database.jdbcUrl() + "&createTables=true&";
            case ETCD -> "etcd://" + etcd.hostAndPort() + "?";
            case ZOOKEEPER -> "zookeeper://" + zooKeeper.hostAndPort() + "?";
          };
      try (LineProcess child =
          ChildJvm.of(Main.class, caller.name(), uri + OPTIONS, database.jdbcUrl())
              .options("-Djava.util.concurrent.ForkJoinPool.common.parallelism=3")
              .start()) {
        assertThat(child.awaitExit(Duration.ofSeconds(110))).as("%s", child.errorLines()).isZero();
        assertThat(child.lines()).hasSize(24).allMatch(line -> line.startsWith("passed: "));
      }
    }
  }

  /** Prints a line for each step. The arguments are a {@link Caller}, a store and a database. */
  static final class Main {

    private Main() {}

    public static void main(String[] arguments) throws Exception {
      Caller caller = Caller.valueOf(arguments[0]);
      try (LockClient client = LockClient.connect(arguments[1]);
          LockClient other = LockClient.connect(arguments[1]);
          SpringSteps spring = new SpringSteps(caller, client, arguments[2])) {
        run(spring.steps());
        run(new PrimitiveSteps(caller, arguments[1], client, other).steps());
      }
    }

    private static void run(Map<String, Work> steps) {
      steps.forEach((name, step) -> {
        try {
          step.run();
          System.out.println("passed: " + name);
        } catch (Exception | AssertionError failure) {
          System.out.println("FAILED: " + name + ": " + failure);
        }
      });
    }
  }
}
