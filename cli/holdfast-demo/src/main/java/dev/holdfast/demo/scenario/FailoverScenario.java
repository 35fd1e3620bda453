package dev.holdfast.demo.scenario;

import static dev.holdfast.demo.event.EventType.ACQUIRED;
import static dev.holdfast.demo.event.EventType.DONE;
import static dev.holdfast.demo.event.EventType.LOST;
import static dev.holdfast.demo.event.EventType.NOT_GRANTED;
import static dev.holdfast.demo.event.EventType.READ;
import static dev.holdfast.demo.event.EventType.READY;
import static dev.holdfast.demo.event.EventType.RECLAIMED;
import static dev.holdfast.demo.event.EventType.RELEASING;
import static dev.holdfast.demo.event.EventType.WRITE_REJECTED;
import static dev.holdfast.demo.event.EventType.WROTE;

import dev.holdfast.demo.environment.DemoEnvironment;
import dev.holdfast.demo.environment.RedisNode;
import dev.holdfast.demo.environment.SwitchableProxy;
import dev.holdfast.demo.environment.Variant;
import dev.holdfast.demo.environment.WorkerProcess;
import dev.holdfast.demo.event.Event;
import dev.holdfast.demo.event.EventType;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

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

  /** Reclaiming needs 3 s of validity. The default TTL leaves that even on a slow machine. */
  @Override
  public Duration ttl(Variant variant) {
    return variant == Variant.HOLDFAST ? Duration.ofSeconds(30) : ttl();
  }

  @Override
  public List<Variant> variants() {
    return List.of(Variant.NAIVE, Variant.HOLDFAST, Variant.HOLDFAST_MIN_REPLICAS);
  }

  @Override
  public Optional<String> outcome(List<Event> events) {
    if (wasGrantedTwice(events)) {
      return Optional.of("the lock was granted TWICE");
    }
    return wasKept(events) ? Optional.of("A kept the lock") : Optional.empty();
  }

  @Override
  public boolean passed(Variant variant, List<Event> events) {
    return variant != Variant.HOLDFAST || (wasKept(events) && !wasGrantedTwice(events));
  }

  private static boolean wasKept(List<Event> events) {
    List<EventType> types = events.stream().map(Event::type).toList();
    return types.contains(RECLAIMED) && !types.contains(LOST);
  }

  /** Whether the second grant came before the first release. */
  private static boolean wasGrantedTwice(List<Event> events) {
    return events.stream()
        .map(Event::type)
        .filter(type -> type == ACQUIRED || type == RELEASING)
        .limit(2)
        .toList()
        .equals(List.of(ACQUIRED, ACQUIRED));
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
    boolean reclaims = env.variant() == Variant.HOLDFAST;
    if (reclaims) {
      env.awaitFirstStart(primary);
    }
    a.await(READY);
    b.await(READY);
    if (reclaims) {
      // As in a running application, the sessions are older than the replica's lag.
      a.openSession();
      b.openSession();
      replica.awaitWritesOf(primary);
    }
    env.pollHolder(PRIMARY, primary.uri());
    onStart.run();

    env.recordNote(REPLICA, "is disconnected from the primary: locks are no longer replicated");
    replication.disconnect();
    primary.awaitReplicas(0);
    a.incrementWithBlockedWrite(reclaims ? 3_500 : 2_000);
    boolean granted = a.await(READ, NOT_GRANTED).type() == READ;
    b.increment(reclaims ? 1_000 : 2_000);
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
    if (reclaims) {
      // B's head start, in which it gets the lock in the other variants.
      env.sleep(Duration.ofSeconds(1));
      proxyOfA.switchTo(replica);
      a.await(RECLAIMED, LOST);
      // A holds on after the pause, so that only its lock keeps B waiting.
      env.awaitEndOfGracePeriod(REPLICA, replica);
      env.sleep(Duration.ofMillis(500));
      a.allowWrite();
    } else {
      if (granted) {
        // Even on a slow machine, A writes only after B has read.
        b.await(READ);
      }
      a.allowWrite();
      if (granted) {
        a.await(WROTE, WRITE_REJECTED, LOST);
      }
      proxyOfA.switchTo(replica);
    }
    a.await(DONE);
    b.await(DONE);
  }
}
