package dev.holdfast.demo.scenario;

import static dev.holdfast.demo.event.EventType.DONE;
import static dev.holdfast.demo.event.EventType.LOST;
import static dev.holdfast.demo.event.EventType.NOT_GRANTED;
import static dev.holdfast.demo.event.EventType.READ;
import static dev.holdfast.demo.event.EventType.READY;
import static dev.holdfast.demo.event.EventType.WRITE_REJECTED;
import static dev.holdfast.demo.event.EventType.WROTE;

import dev.holdfast.demo.environment.DemoEnvironment;
import dev.holdfast.demo.environment.RedisNode;
import dev.holdfast.demo.environment.SwitchableProxy;
import dev.holdfast.demo.environment.Variant;
import dev.holdfast.demo.environment.WorkerProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * The primary dies before the lock is replicated, and the replica is promoted. The holder A
 * reconnects to the new primary later than B, since real clients never all reconnect at once.
 */
final class FailoverScenario implements FailureScenario {

  private static final String PRIMARY = "primary";
  private static final String REPLICA = "replica";

  @Override
  public String name() {
    return "failover";
  }

  @Override
  public String title() {
    return "the primary dies before the lock is replicated";
  }

  /** Long enough for the whole failover to happen within one lease. */
  @Override
  public Duration ttl() {
    return Duration.ofSeconds(4);
  }

  @Override
  public List<Variant> variants() {
    return List.of(Variant.NAIVE, Variant.HOLDFAST, Variant.HOLDFAST_MIN_REPLICAS);
  }

  /** False, because this scenario kills its servers. */
  @Override
  public boolean acceptsExternalStore() {
    return false;
  }

  @Override
  public List<String> lanes() {
    return List.of("A", "B", PRIMARY, REPLICA);
  }

  @Override
  public void run(DemoEnvironment env, Runnable onStart) throws IOException, InterruptedException {
    RedisNode primary = env.primary();
    SwitchableProxy replication = env.startProxy(primary);
    RedisNode replica = env.startReplica(replication.port());
    replica.awaitSync();
    primary.awaitReplicas(1);
    SwitchableProxy proxyOfA = env.startProxy(primary);
    SwitchableProxy proxyOfB = env.startProxy(primary);
    WorkerProcess a = env.startWorker("A", primary.uriAt(proxyOfA.port()));
    WorkerProcess b = env.startWorker("B", primary.uriAt(proxyOfB.port()));
    a.await(READY);
    b.await(READY);
    env.pollHolder(PRIMARY, primary.uri());
    onStart.run();

    env.recordNote(REPLICA, "is disconnected from the primary: locks are no longer replicated");
    replication.disconnect();
    primary.awaitReplicas(0);
    a.incrementWithBlockedWrite(2_000);
    boolean granted = a.await(READ, NOT_GRANTED).type() == READ;
    b.increment(2_000);
    env.sleep(Duration.ofMillis(400));

    primary.kill();
    proxyOfA.disconnect();
    env.recordKill(PRIMARY);
    replica.promote();
    env.recordPromotion(REPLICA);
    env.pollHolder(REPLICA, replica.uri());
    if (env.variant() == Variant.HOLDFAST_MIN_REPLICAS) {
      primary.restartAsReplicaOf(replica);
      env.recordNote(PRIMARY, "is back, as a replica");
    }
    proxyOfB.switchTo(replica);
    if (granted) {
      // Even on a slow machine, A writes only after B has read.
      b.await(READ);
    }
    a.allowWrite();
    if (granted) {
      a.await(WROTE, WRITE_REJECTED, LOST);
    }
    proxyOfA.switchTo(replica);
    a.await(DONE);
    b.await(DONE);
  }
}
