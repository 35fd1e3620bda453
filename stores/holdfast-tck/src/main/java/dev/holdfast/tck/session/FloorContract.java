package dev.holdfast.tck.session;

import static dev.holdfast.tck.fixture.TestSession.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.Token;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.RestartableServer;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.RaisesFloor;
import dev.holdfast.tck.fixture.TestRequest;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.tck.fixture.TestThread.ThrowingRunnable;
import dev.holdfast.tck.fixture.Waits;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests the floor: a number that the sequences of all later grants exceed. Earlier tests may have
 * raised it, so each test starts from the store's highest sequence.
 */
@ExtendWith(ContractExtension.class)
@RaisesFloor
final class FloorContract {

  /** Almost three hours of a clock in microseconds: no store gets that far during a test. */
  private static final long LEAP = 10_000_000_000L;

  private static final long TOKEN_LEAP = Token.of(LEAP, 0);

  /** Enough names to reach most shards. */
  private static final int NAMES = 32;

  private final ContractFixture fixture;

  FloorContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  void raise_appliesToConnectedAndNewClients_andToUsedAndUnusedNames() throws Exception {
    LockClient connected = fixture.client();
    for (int i = 0; i < NAMES; i++) {
      var _ = nextToken(connected, fixture.name() + i);
    }

    long floor = leap(fixture.client());

    for (int i = 0; i < NAMES; i++) {
      assertThat(nextToken(connected, fixture.name() + i)).isGreaterThan(floor);
    }
    floor = leap(fixture.client());
    assertThat(nextToken(connected, fixture.name() + "-unused")).isGreaterThan(floor);
    assertThat(nextToken(fixture.client(), fixture.name())).isGreaterThan(floor);
  }

  @Test
  void raise_justAboveTheLatestGrant_appliesToTheNextOne() {
    TestSession raiser = fixture.session();
    TestSession session = fixture.session();
    for (int round = 0; round < 20; round++) {
      long floor = await(raiser.store().highestSequence()) + 100L * round;
      await(raiser.store().raiseSequences(floor));
      assertThat(nextSequence(session)).isGreaterThan(floor);
    }
  }

  @Test
  void raise_isIdempotent_andNeverLowers() {
    TestSession session = fixture.session();
    long floor = leap(session);

    for (long repeated : new long[] {floor, floor, floor - LEAP / 2, 1, 0}) {
      await(fixture.session().store().raiseSequences(repeated));
    }

    assertThat(nextSequence(fixture.session())).isBetween(floor + 1, floor + LEAP / 2);
  }

  @Test
  void raisesAboveEachGrant_doNotAccumulate() {
    TestSession session = fixture.session();
    long floor = leap(session);
    long sequence = floor;
    for (int round = 0; round < 20; round++) {
      await(session.store().raiseSequences(sequence));
      long next = nextSequence(session);
      assertThat(next).isGreaterThan(sequence);
      sequence = next;
    }
    assertThat(sequence).isLessThan(floor + LEAP / 100);
  }

  @Test
  void holderKeepsItsSequence_andQueuedWaitersExceedTheFloor() {
    TestSession raiser = fixture.session();
    // A store may exempt the requests that precede its first raise.
    await(raiser.store().raiseSequences(0));
    TestRequest holder = fixture.session().request();
    TestRequest first = fixture.session().request();
    TestRequest second = fixture.session().request();
    first.assertQueued();
    second.assertQueued();

    long floor = leap(raiser);

    assertThat(holder.assertGrantedOnResend().sequence())
        .isEqualTo(holder.assertGranted().sequence());
    holder.release();
    assertThat(first.awaitGrant().sequence()).isGreaterThan(floor);
    // Without a resend this time.
    floor = leap(raiser);
    first.release();
    assertThat(second.awaitGrant().sequence()).isGreaterThan(floor);
  }

  @Test
  @Needs(Capability.PLACES)
  void waiterOfTheHoldersOwnSession_exceedsTheFloor() {
    TestSession raiser = fixture.session();
    await(raiser.store().raiseSequences(0));
    TestSession session = fixture.session();
    TestRequest holder = session.request();
    TestRequest waiter = session.request();
    waiter.assertQueued();

    long floor = leap(raiser);
    holder.release();

    assertThat(waiter.awaitGrant().sequence()).isGreaterThan(floor);
  }

  @Test
  @Needs(Capability.END_SESSION)
  void successorOfAnEndedSession_exceedsTheFloor() {
    TestSession crashing = fixture.session();
    await(crashing.store().raiseSequences(0));
    crashing.request().assertGranted();
    TestRequest waiter = fixture.session().request();
    waiter.assertQueued();

    long floor = leap(crashing);
    fixture.store().endSession(crashing.storeSession().id());

    Waits.await("the grant")
        .untilAsserted(
            () -> assertThat(waiter.assertGrantedOnResend().sequence()).isGreaterThan(floor));
  }

  @Test
  @Needs(Capability.UNITS)
  void readersAndPermits_exceedTheFloor() {
    TestSession lock = fixture.session();
    TestSession semaphore = fixture.session(ContractFixture.LONG_TTL, fixture.semaphore());
    semaphore.changePermits(Action.SET, 2);
    lock.request(1).assertGranted();
    semaphore.request(1).assertGranted();

    long floor = leap(fixture.session());

    assertThat(lock.request(1).assertGranted().sequence()).isGreaterThan(floor);
    assertThat(semaphore.request(1).assertGranted().sequence()).isGreaterThan(floor);
  }

  @Test
  void concurrentAcquirersAndRaisers_getStrictlyIncreasingTokens() throws Exception {
    int clients = 3;
    int rounds = 15;
    long start = leap(fixture.client());
    AtomicLong requested = new AtomicLong(start);
    AtomicLong raised = new AtomicLong(start);
    List<Long> tokens = new CopyOnWriteArrayList<>();
    List<ThrowingRunnable> steps = new ArrayList<>();
    for (int i = 0; i < clients; i++) {
      LockClient client = fixture.client();
      ThrowingRunnable raise =
          () -> {
            long floor = requested.addAndGet(TOKEN_LEAP / 100);
            client.raiseTokens(floor);
            raised.accumulateAndGet(floor, Math::max);
          };
      steps.add(raise);
      steps.add(() -> {
        long floor = raised.get();
        try (Lease lease = client.lock(fixture.name()).acquire()) {
          assertThat(lease.fencingToken()).isGreaterThan(floor);
          tokens.add(lease.fencingToken());
          raise.run();
        }
      });
    }

    List<CompletableFuture<?>> running = new ArrayList<>();
    for (ThrowingRunnable step : steps) {
      running.add(fixture.thread().start(() -> repeat(rounds, step)));
    }
    CompletableFuture.allOf(running.toArray(CompletableFuture<?>[]::new)).get(1, TimeUnit.MINUTES);

    assertThat(tokens).hasSize(clients * rounds).isSorted().doesNotHaveDuplicates();
    assertThat(nextToken(fixture.client(), fixture.name() + "-unused"))
        .isGreaterThan(requested.get());
  }

  @Test
  @Needs(Capability.OPERATOR)
  void inspectAndRevoke_useTheGrantsOwnSequence() {
    TestSession operator = fixture.session();
    long floor = leap(operator);
    TestRequest holder = fixture.session().request();
    long sequence = holder.assertGranted().sequence();
    assertThat(sequence).isGreaterThan(floor);
    var _ = leap(operator);

    assertThat(operator.inspect().holders())
        .singleElement()
        .satisfies(shown -> assertThat(shown.fencingToken()).isEqualTo(Token.of(sequence, 0)));
    assertThat(operator.revoke(sequence)).isInstanceOf(RevokeAnswer.Noted.class);
    holder.acknowledge();
  }

  @Test
  void highestToken_coversTheFloorAndAllIssuedTokens() throws Exception {
    LockClient client = fixture.client();
    LockClient observer = fixture.client();
    assertThat(nextToken(client, fixture.name())).isLessThanOrEqualTo(observer.highestToken());

    long floor = leap(client);

    assertThat(observer.highestToken()).isGreaterThanOrEqualTo(floor);
    for (int i = 0; i < NAMES; i++) {
      assertThat(nextToken(client, fixture.name() + i))
          .isLessThanOrEqualTo(observer.highestToken());
    }
  }

  @Test
  @Tag("slow")
  void floor_survivesARestart() throws Exception {
    Optional<RestartableServer> started = fixture.store().startRestartable();
    assumeTrue(started.isPresent(), "The store lacks a restart that keeps its data");
    try (RestartableServer server = started.orElseThrow()) {
      long floor;
      // It acquires nothing and is closed, so only the stored floor can carry over.
      try (LockClient raiser = LockClient.connect(server.uri())) {
        floor = leap(raiser);
      }

      server.restart();

      try (LockClient client = LockClient.connect(server.uri())) {
        assertThat(nextToken(client, fixture.name())).isGreaterThan(floor);
      }
    }
  }

  /** Raises the floor far beyond every token so far, and returns it as a token. */
  private static long leap(LockClient client) {
    long floor = client.highestToken() + TOKEN_LEAP;
    client.raiseTokens(floor);
    return floor;
  }

  /** Raises the floor far beyond every sequence so far, and returns it. */
  private static long leap(TestSession session) {
    long floor = await(session.store().highestSequence()) + LEAP;
    await(session.store().raiseSequences(floor));
    return floor;
  }

  private static long nextToken(LockClient client, String name) throws InterruptedException {
    try (Lease lease = client.lock(name).acquire()) {
      return lease.fencingToken();
    }
  }

  private static long nextSequence(TestSession session) {
    TestRequest request = session.request();
    request.release();
    return request.assertGranted().sequence();
  }

  private static void repeat(int times, ThrowingRunnable step) throws Exception {
    for (int i = 0; i < times; i++) {
      step.run();
    }
  }
}
