package dev.holdfast.engine.safety;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.support.KeepableLease;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** S3 holds for each lease of a batch of extensions, which is a single store call. */
class ExtensionBatchesTest extends SafetyFixture {

  private static final Duration LEASE_TIME = ofSeconds(3);
  private static final Duration UNTIL_DUE = ofMillis(1970);
  private static final String BATCH = "extendLeaseTimes";
  private static final String SINGLE = "extendLeaseTime";

  @BeforeEach
  void extendInBatches() {
    store.extendInBatches();
  }

  private Lease kept(String name, Duration leaseTime) {
    Lease lease = acquire(client.lock(name).leaseTime(leaseTime));
    ((KeepableLease) lease).keepFor(ofMinutes(10));
    return lease;
  }

  private List<Lease> kept(int count) {
    return IntStream.range(0, count).mapToObj(i -> kept("k" + i, LEASE_TIME)).toList();
  }

  private AtomicInteger count(String method) {
    AtomicInteger calls = new AtomicInteger();
    count(method, calls);
    return calls;
  }

  private void count(String method, AtomicInteger calls) {
    store.beforeNextResponse(
        method,
        () -> {
          calls.incrementAndGet();
          count(method, calls);
        });
  }

  private Duration remainingInStore(String name) {
    return space.inspect(new ResourceId(ResourceKind.LOCK, name)).holders().getFirst().remaining();
  }

  /** They need about 33,000 extensions. */
  @Test
  void threeThousandItems_needFewerThan500CallsToExtend() {
    AtomicInteger batches = count(BATCH);
    AtomicInteger singles = count(SINGLE);
    List<Lease> leases = new ArrayList<>();
    for (int i = 0; i < 3000; i++) {
      leases.add(kept("k" + i, ofSeconds(2)));
      time.advance(ofMillis(10));
    }
    assertThat(leases).allMatch(Lease::isHeld);
    assertThat(batches.get() + singles.get()).isLessThan(500);
  }

  @Test
  void oneLease_isExtendedAlone() {
    AtomicInteger batches = count(BATCH);
    Lease lease = kept("k", LEASE_TIME);
    time.advance(ofSeconds(10));
    assertThat(lease.isHeld()).isTrue();
    assertThat(batches).hasValue(0);
  }

  @Test
  void storeHasAtLeastTheLocalTime_andAtMostTheLeaseTime() {
    List<Duration> times = List.of(ofMillis(100), ofMillis(100), ofMillis(105), LEASE_TIME);
    List<Lease> leases = IntStream.range(0, 4).mapToObj(i -> kept("k" + i, times.get(i))).toList();
    for (int step = 0; step < 1000; step++) {
      time.advance(ofMillis(7));
      for (int i = 0; i < 4; i++) {
        assertThat(leases.get(i).isHeld()).isTrue();
        assertThat(remainingInStore("k" + i)).isBetween(leases.get(i).remaining(), times.get(i));
      }
    }
  }

  @Test
  void slowResponse_countsFromTheCall() {
    List<Lease> leases = kept(2);
    Runnable respond = store.delayNextResponse(BATCH);
    time.advance(UNTIL_DUE.plusMillis(900));
    assertThat(leases).allMatch(it -> it.remaining().equals(ofMillis(100)));
    respond.run();
    assertThat(leases).allMatch(it -> it.remaining().equals(ofMillis(2070)));
  }

  @Test
  void responseAfterTheEnd_revivesNoLease() {
    List<Lease> leases = kept(2);
    Runnable respond = store.delayNextResponse(BATCH);
    time.advance(UNTIL_DUE);
    time.pause(ofSeconds(1));
    respond.run();
    assertThat(leases).noneMatch(Lease::isHeld);
  }

  @Test
  void roundOnASlowStore_needsOneRoundTrip() {
    List<Lease> leases = kept(1000);
    List<Runnable> responses = new ArrayList<>();
    for (int i = 0; i < 1000; i++) {
      responses.add(store.delayNextResponse(BATCH));
      responses.add(store.delayNextResponse(SINGLE));
    }
    time.advance(UNTIL_DUE.plusMillis(900));
    assertThat(remainingInStore("k999")).isEqualTo(ofMillis(2100));
    responses.forEach(Runnable::run);
    time.advance(ofSeconds(1));
    assertThat(leases).allMatch(Lease::isHeld);
  }

  @Test
  void largeRound_hasEightBatchesInFlight_andLaterOnesCountFromTheirOwnCall() {
    List<Lease> leases = kept(1100);
    List<Runnable> responses =
        IntStream.range(0, 8).mapToObj(_ -> store.delayNextResponse(BATCH)).toList();
    time.advance(UNTIL_DUE.plusMillis(500));
    assertThat(remainingInStore("k1024")).isEqualTo(ofMillis(530));
    responses.forEach(Runnable::run);
    assertThat(leases.get(1023).remaining()).isEqualTo(ofMillis(2470));
    assertThat(leases.get(1024).remaining()).isEqualTo(ofMillis(2970));
  }

  @Test
  void failedBatch_isRepeatedAsSingleCalls_andTheNextRoundIsABatchAgain() {
    List<Lease> leases = kept(3);
    store.failNext(BATCH);
    AtomicInteger singles = count(SINGLE);
    time.advance(ofSeconds(10));
    assertThat(leases).allMatch(Lease::isHeld);
    assertThat(singles).hasValue(3);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void unconfirmedExtension_movesNoDeadline(int unconfirmed) {
    List<Lease> leases = kept(3);
    BitSet stored = new BitSet();
    stored.set(0, 3);
    stored.clear(unconfirmed);
    store.answerAll(BATCH, () -> CompletableFuture.completedFuture(stored));
    store.failAll(SINGLE);
    time.advance(LEASE_TIME);
    for (int i = 0; i < 3; i++) {
      assertThat(leases.get(i).isHeld()).isEqualTo(i != unconfirmed);
    }
  }

  @Test
  void failoverDuringTheCall_repeatsEachExtension() {
    kept(2);
    Runnable respond = store.delayNextResponse(BATCH);
    time.advance(UNTIL_DUE);
    reconnectToAnotherServer();
    AtomicInteger repetitions = count("repeatExtension");
    respond.run();
    assertThat(repetitions).hasValue(2);
  }

  @Test
  void leaseReleasedDuringTheCall_isNotExtendedAgain() {
    List<Lease> leases = kept(2);
    Runnable respond = store.delayNextResponse(BATCH);
    time.advance(UNTIL_DUE);
    leases.forEach(Lease::close);
    AtomicInteger batches = count(BATCH);
    AtomicInteger singles = count(SINGLE);
    respond.run();
    time.advance(ofSeconds(10));
    assertThat(batches.get() + singles.get()).isZero();
    assertThat(endings).containsExactly("released", "released");
  }
}
