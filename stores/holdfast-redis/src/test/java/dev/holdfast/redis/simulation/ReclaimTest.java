package dev.holdfast.redis.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.engine.queue.LeaseExtension;
import dev.holdfast.engine.queue.ReleaseOutcome;
import dev.holdfast.redis.simulation.RedisProcess.Lineage;
import dev.holdfast.redis.simulation.RedisSimulation.Client;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.tck.fixture.SessionLog.Event;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** After a data loss, a holder reclaims its lease or loses it before a rival gets the lock (S1). */
class ReclaimTest extends NativeScenario {

  private static final String RECLAIM = "reclaim-lock";
  private static final Duration WAIT = ofMinutes(2);

  private Client holder;
  private Client rival;
  private Route route;

  /** The data before the holder's grant, with the sessions of both clients. */
  private String replica;

  enum Crash {
    EMPTY_RESTART,
    RESTART_FROM_SNAPSHOT,
    LAGGING_REPLICA,
    WIPED_REPLICA
  }

  private DistributedLock start(String options) {
    holder = sim.connect("redis", options, TTL);
    rival = sim.connect("redis", options, TTL);
    route = holder.routes().get(0);
    sim.clients.forEach(client -> acquire(client.locks().lock(client.name())));
    replica = server.copyData();
    sim.time.advance(ofSeconds(3));
    return holder.locks().lock("n");
  }

  private Lease acquire(DistributedLock lock) {
    return result(lock.acquireAsync(WAIT));
  }

  private CompletableFuture<Lease> rivalWaits() {
    return rival.locks().lock("n").acquireAsync(WAIT);
  }

  private void inject(Crash crash) {
    switch (crash) {
      case EMPTY_RESTART -> restartEmpty();
      case RESTART_FROM_SNAPSHOT ->
          replaceServer(replica, Duration.ZERO, new Lineage(server.replicationId(), false));
      case LAGGING_REPLICA -> failOver(replica);
      case WIPED_REPLICA -> failOver(VirtualRedis.NO_DATA);
    }
  }

  @ParameterizedTest
  @EnumSource
  void lateHolder_keepsItsLease(Crash crash) {
    Lease lease = acquire(start(""));
    inject(crash);
    route.refuseConnections(ofSeconds(10));
    assertKept(lease);
  }

  @ParameterizedTest
  @EnumSource
  void absentHolder_losesItsLeaseFirst(Crash crash) {
    Lease lease = acquire(start(""));
    inject(crash);
    route.refuseConnections(ofSeconds(40));
    assertEndsBeforeTheNextGrant(lease);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void youngServer_awaitsAHolderThatItsSnapshotLacks(boolean followed) {
    start("");
    Client unknown = sim.connect("redis", "", TTL);
    Lease lease = acquire(unknown.locks().lock("n"));
    replaceServer(
        replica, ofSeconds(2), new Lineage(followed ? "unseen" : server.replicationId(), followed));
    unknown.routes().get(0).refuseConnections(ofSeconds(40));
    assertEndsBeforeTheNextGrant(lease);
  }

  @ParameterizedTest
  @ValueSource(strings = {MOVE, RECLAIM})
  void pauseOutlastsAFailingRecovery(String script) {
    Lease lease = acquire(start(""));
    route.intercept(script, Route.Interceptor.REJECT);
    sim.schedule(ofSeconds(5), route::heal);
    failOver(replica);
    assertKept(lease);
  }

  @Test
  void secondFailoverToTheSameOldData_keepsTheLease() {
    Lease lease = acquire(start(""));
    replica = server.copyData();
    failOver(replica);
    sim.time.advance(ofSeconds(1));
    failOver(replica);
    assertKept(lease);
  }

  @Test
  void secondFailoverDuringThePause_stillLetsALateHolderReclaim() {
    Lease lease = acquire(start(""));
    failOver(replica);
    route.refuseConnections(ofSeconds(2));
    sim.time.advance(ofSeconds(1));
    failOver(server.copyData());
    route.refuseConnections(ofSeconds(5));
    assertKept(lease);
  }

  /** The old primary may run for 3 s more, and would grant the lock when the session expires. */
  @ParameterizedTest
  @CsvSource({"26500, 1", "26700, 0"})
  void sessionIsRecoveredOnlyIfItOutlastsTheOldPrimary(int ageMillis, int recoveries) {
    SimulatedSession client = open("");
    sim.time.advance(ofSeconds(5));
    client.route(0).delayNextReply(RENEW, ofSeconds(1));
    client.renew();
    sim.time.advance(ofMillis(ageMillis).minusSeconds(1));
    long before = client.log.count(Event.Attached.class);
    failOver(server.copyData());
    sim.time.advance(ofSeconds(1));
    assertThat(client.log.count(Event.Attached.class) - before).isEqualTo(recoveries);
  }

  @Test
  void leaseTimeThatTheOldPrimaryMayOutlast_cannotBeExtended() {
    Lease lease = acquire(start("").leaseTime(ofSeconds(3)));
    failOver(replica);
    sim.time.advance(ofSeconds(1));
    assertThat(lease.isHeld()).isTrue();
    extend(lease, TTL);
    sim.time.advance(ofSeconds(2));
    assertThat(lease.isHeld()).isFalse();
  }

  @Test
  void extensionThatTheReplicaLacks_isStoredAgain() {
    Lease lease = acquire(start("").leaseTime(ofSeconds(10)));
    replica = server.copyData();
    extend(lease, ofMinutes(1));
    failOver(replica);
    assertKept(lease);
  }

  @Test
  void extensionThatOneRecoveryRestored_isStoredAgainAfterTheNext() {
    Lease lease = acquire(start("").leaseTime(ofSeconds(10)));
    replica = server.copyData();
    extend(lease, ofMinutes(1));
    restartEmpty();
    sim.time.advance(ofSeconds(1));
    failOver(replica);
    assertKept(lease);
  }

  @Test
  void readersReclaimTogether_andExcludeAWriter() {
    start("");
    Lease first = acquire(holder.locks().readWriteLock("n").readLock());
    Lease second = acquire(rival.locks().readWriteLock("n").readLock());
    failOver(replica);
    sim.time.advance(ofSeconds(5));
    assertThat(result(RedisSimulation.release(second))).isEqualTo(ReleaseOutcome.RELEASED);
    assertKept(first);
  }

  @Test
  void reclaimsExactlyThePermitsThatAreStillHeld() {
    start("");
    SimulatedSession operator = open("");
    ResourceId semaphore = new ResourceId(ResourceKind.SEMAPHORE, "s");
    operator.get(
        operator.session.changePermits(
            new PermitsChange(operator.id, semaphore, PermitsChange.Action.SET, 3)));
    replica = server.copyData();
    var permits =
        Holding.of(holder, result(holder.locks().semaphore("s").acquireAsync(3, WAIT))).lease();
    result(permits.queue().release(permits, 1));
    failOver(replica);
    result(rival.locks().semaphore("s").acquireAsync(1, WAIT));
    var beyondCapacity = rival.locks().semaphore("s").acquireAsync(1, WAIT);
    sim.time.advance(ofSeconds(1));
    assertThat(beyondCapacity).isNotDone();
  }

  @Test
  void reclaimedLeaseTime_lastsAsLongAsTheLease() {
    Lease lease = acquire(start("").leaseTime(ofSeconds(20)));
    failOver(replica);
    assertEndsBeforeTheNextGrant(lease);
  }

  @Test
  void endOfAPause_doesNotProlongTheSession() {
    restartEmpty();
    long openedNanos = sim.time.nanos();
    assertThat(open("local=true").awaitAttached().sentNanos() - openedNanos).isNotPositive();
  }

  @Test
  void pausesForThreeSeconds_evenIfEveryHolderIsBack() {
    start("");
    failOver(replica);
    var next = rivalWaits();
    sim.time.advance(ofSeconds(3));
    assertThat(next).isNotDone();
    sim.time.advance(ofSeconds(1));
    assertThat(next).isCompleted();
  }

  @Test
  void formerPrimaryThatIsPromotedAgain_countsAsACrash() {
    Lease lease = acquire(start(""));
    sim.clients.forEach(it -> it.routes().get(0).rewriteInfo = info -> info + "\nrun_id:run0");
    failOver(replica);
    assertKept(lease);
  }

  @Test
  void holderWithALongerTtl_isAwaitedForThat() {
    start("");
    Client slow = sim.connect("redis", "", TTL.multipliedBy(2));
    Lease lease = acquire(slow.locks().lock("n"));
    failOver(server.copyData());
    slow.routes().get(0).refuseConnections(TTL.multipliedBy(3));
    var unrelated = rival.locks().lock("free").acquireAsync(TTL.multipliedBy(3));
    sim.time.advance(TTL.plusSeconds(5));
    assertThat(unrelated).isNotDone();
    assertEndsBeforeTheNextGrant(lease);
  }

  @Test
  void pauseContinuesWhileAHolderIsRecovering() {
    Lease lease = acquire(start(""));
    route.intercept(RECLAIM, Route.Interceptor.REJECT);
    sim.schedule(ofSeconds(4), route::heal);
    restartEmpty();
    assertKept(lease);
  }

  @Test
  void reclaimThatTheServerRefuses_losesTheLease() {
    Lease lease = acquire(start(""));
    route.intercept(RECLAIM, reclaim -> "not-holding");
    failOver(replica);
    sim.time.advance(ofMillis(200));
    assertThat(lease.isHeld()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void releaseAcrossAFailover_succeedsOnlyIfTheGrantSurvived(boolean survived) {
    Lease lease = acquire(start(""));
    failOver(survived ? server.copyData() : replica);
    Object outcome = result(RedisSimulation.release(lease));
    assertThat(outcome.equals(ReleaseOutcome.RELEASED)).as("%s", outcome).isEqualTo(survived);
  }

  private void extend(Lease lease, Duration time) {
    var _ = LeaseExtension.start(Holding.of(holder, lease).lease(), time);
    sim.time.advance(ofMillis(100));
  }

  private void assertKept(Lease lease) {
    var next = rivalWaits();
    sim.time.advance(TTL.plusSeconds(5));
    assertThat(next).isNotDone();
    assertThat(lease.isHeld()).isTrue();
    result(RedisSimulation.release(lease));
    assertThat(result(next).fencingToken()).isGreaterThan(lease.fencingToken());
  }

  private void assertEndsBeforeTheNextGrant(Lease lease) {
    assertThat(result(rivalWaits()).fencingToken()).isGreaterThan(lease.fencingToken());
    assertThat(lease.isHeld()).isFalse();
  }
}
