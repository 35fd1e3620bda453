package dev.holdfast.tck.lock;

import static dev.holdfast.tck.fixture.ContractFixture.LONG_TTL;
import static dev.holdfast.tck.fixture.Waits.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.ClientStatus;
import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockView;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.NetworkLink;
import dev.holdfast.tck.fault.CallType;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread.ThrowingRunnable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Slow, numerous or stalled clients do not keep others from acquiring and releasing. Holders have a
 * TTL that outlasts the test, so that expiry cannot hide a failed release.
 */
@ExtendWith(ContractExtension.class)
final class ProgressContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(30);
  private static final int NEAR_CLIENTS = 3;

  /** A shorter round trip does not starve a client of a store that relies on compare-and-set. */
  private static final Duration LATENCY = Duration.ofMillis(300);

  private final ContractFixture fixture;

  ProgressContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  void slowHolder_releases_whileNearClientsKeepAsking() throws Exception {
    DistributedLock observer = fixture.client().lock(fixture.name());
    AtomicInteger refusals = new AtomicInteger();
    AtomicInteger grants = new AtomicInteger();
    NearClientStep ask =
        lock -> {
          Optional<Lease> lease = lock.tryAcquire(Duration.ofMillis(10));
          lease.ifPresent(Lease::close);
          (lease.isPresent() ? grants : refusals).incrementAndGet();
        };
    try (NetworkLink link = link();
        LockClient slow = lastingClient(link.uri())) {
      Lease lease = slow.lock(fixture.name()).acquire(LONG_WAIT);
      link.delay(LATENCY);
      whileNearClientsRepeat(
          ask,
          () -> {
            await("the near clients to ask").until(() -> refusals.get() >= 3 * NEAR_CLIENTS);

            try {
              lease.close();
            } catch (ReleaseUnknownException stillRunning) {
              // On MariaDB, its six round trips take most of the time for which close() waits.
            }

            await("a near client to acquire").until(() -> grants.get() > 0);
            assertThat(observer.inspect().holders())
                .noneMatch(holder -> holder.fencingToken() == lease.fencingToken());
          });
      link.delay(Duration.ZERO);
    }
  }

  @Test
  @Tag("slow")
  @Needs(Capability.QUEUE)
  void slowWaiter_getsItsTurn_amongNearClients() throws Exception {
    AtomicInteger grants = new AtomicInteger();
    AtomicInteger grantsWhileQueued = new AtomicInteger();
    try (NetworkLink link = link();
        LockClient slow = lastingClient(link.uri())) {
      DistributedLock slowLock = slow.lock(fixture.name());
      // Opens the session and its connections while that is still cheap.
      slowLock.acquire(LONG_WAIT).close();
      NearClientStep cycle =
          lock ->
              lock.run(
                  LONG_WAIT,
                  lease -> {
                    grants.incrementAndGet();
                    if (isQueued(slow, lock.inspect())) {
                      grantsWhileQueued.incrementAndGet();
                    }
                  });
      whileNearClientsRepeat(
          cycle,
          () -> {
            await("the near clients to cycle").until(() -> grants.get() >= 2 * NEAR_CLIENTS);
            // A turn proves nothing if the request happened to find the queue empty.
            await("a turn after a wait in the queue")
                .atMost(LONG_WAIT)
                .until(() -> {
                  link.delay(LATENCY);
                  slowLock.run(LONG_WAIT, lease -> link.delay(Duration.ZERO));
                  return grantsWhileQueued.get() > 0;
                });
          });
    }
    // Each near client can be ahead once. Its next request queues behind the slow one.
    assertThat(grantsWhileQueued).hasValueLessThanOrEqualTo(NEAR_CLIENTS);
  }

  private static boolean isQueued(LockClient client, LockView view) {
    return view.queue().stream().anyMatch(waiter -> waiter.party().client().equals(client.name()));
  }

  @Test
  @Tag("slow")
  @Needs(Capability.UNITS)
  void manyReadersOfOneLock_allFinish_withFewCallsPerGrant() throws Exception {
    int rounds = 6;
    FaultyNetwork network = fixture.network();
    List<DistributedLock> readers =
        IntStream.range(0, 16)
            .mapToObj(i -> lastingClient(network.uri()).readWriteLock(fixture.name()).readLock())
            .toList();

    cycleInParallel(readers, rounds);

    // A grant needs two calls. The client repeats each call that the store fails to complete.
    int calls = network.faults().count(CallType.REQUEST) + network.faults().count(CallType.RELEASE);
    assertThat(calls).isLessThanOrEqualTo(3 * rounds * readers.size());
    assertThat(fixture.client().lock(fixture.name()).inspect().holders()).isEmpty();
  }

  @Test
  @Tag("slow")
  void close_leavesNoneOfManyLocksHeld() throws Exception {
    List<String> names = names("held", 1_050);
    LockClient other = lastingClient(fixture.store().uri());
    // A simulated link would bypass the store's own way to close a session that holds locks.
    try (NetworkLink link = fixture.store().openLink().orElse(null)) {
      LockClient closing = lastingClient(link == null ? fixture.store().uri() : link.uri());
      names.forEach(name -> closing.lock(name).lock());
      if (link != null) {
        // The close now has time for only a few round trips.
        link.delay(Duration.ofMillis(100));
      }

      closing.close();
    }

    inBatches(
        names, name -> other.lock(name).acquireAsync(Duration.ZERO).thenCompose(Lease::closeAsync));
  }

  @Test
  void namesOfACutOffClient_blockNoOtherName() throws Exception {
    List<String> blocked = names("blocked", 6);
    LockClient healthy = fixture.client();
    FaultyNetwork network = fixture.network();
    LockClient cutOff = lastingClient(network.uri());
    blocked.forEach(name -> cutOff.lock(name).lock());
    network.store().disconnect();
    List<CompletableFuture<Lease>> waiters = new ArrayList<>();

    Optional<AutoCloseable> transaction =
        fixture
            .store()
            .lockRecords(
                blocked.stream().map(name -> new ResourceId(ResourceKind.LOCK, name)).toList());
    try {
      if (transaction.isPresent()) {
        // The waiters then try to replace the holder, which only the locked records prevent.
        fixture.endSessions(network);
      }
      blocked.forEach(name -> waiters.add(healthy.lock(name).acquireAsync(LONG_TTL)));

      cycleInParallel(names("other", 4).stream().map(healthy::lock).toList(), 50);

      assertThat(waiters).noneMatch(CompletableFuture::isDone);
    } finally {
      if (transaction.isPresent()) {
        transaction.get().close();
      }
    }

    network.store().reconnect();
    await("the client to reconnect")
        .until(() -> cutOff.status().sessions().stream().allMatch(ClientStatus.Session::attached));
    cutOff.close();
    for (CompletableFuture<Lease> waiter : waiters) {
      waiter.get(LONG_WAIT.toSeconds(), SECONDS).close();
    }
  }

  private List<String> names(String label, int count) {
    return IntStream.range(0, count).mapToObj(i -> fixture.name() + "-" + label + i).toList();
  }

  private LockClient lastingClient(String uri) {
    return fixture.client(uri, options -> options.sessionTtl(LONG_TTL));
  }

  private NetworkLink link() {
    return fixture.store().openLink().orElseGet(() -> new SimulatedLink(fixture.network()));
  }

  /** Delays whole SPI calls, for a store that offers no real link. */
  private record SimulatedLink(FaultyNetwork network) implements NetworkLink {

    @Override
    public String uri() {
      return network.uri();
    }

    @Override
    public void delay(Duration latency) {
      // Each direction takes half of this on average.
      network.faults().delay(latency);
    }

    @Override
    public void close() {
      // The fixture closes the network.
    }
  }

  private interface NearClientStep {
    void run(DistributedLock lock) throws Exception;
  }

  private void whileNearClientsRepeat(NearClientStep step, ThrowingRunnable test) throws Exception {
    AtomicBoolean stop = new AtomicBoolean();
    List<CompletableFuture<?>> loops = new ArrayList<>();
    try {
      for (int i = 0; i < NEAR_CLIENTS; i++) {
        DistributedLock lock = fixture.client().lock(fixture.name());
        ThrowingRunnable loop =
            () -> {
              while (!stop.get()) {
                step.run(lock);
              }
            };
        loops.add(fixture.thread().start(loop));
      }
      test.run();
    } finally {
      stop.set(true);
    }
    awaitAll(loops);
  }

  private void cycleInParallel(List<DistributedLock> locks, int rounds) throws Exception {
    List<CompletableFuture<?>> loops = new ArrayList<>();
    for (DistributedLock lock : locks) {
      ThrowingRunnable loop =
          () -> {
            for (int round = 0; round < rounds; round++) {
              lock.acquire(LONG_WAIT).close();
            }
          };
      loops.add(fixture.thread().start(loop));
    }
    awaitAll(loops);
  }

  /** Sent all at once, the calls could queue in a busy server until they time out. */
  private static void inBatches(List<String> names, Function<String, CompletableFuture<?>> call)
      throws Exception {
    for (int from = 0; from < names.size(); from += 50) {
      awaitAll(names.stream().skip(from).limit(50).map(call).toList());
    }
  }

  private static void awaitAll(List<? extends CompletableFuture<?>> futures) throws Exception {
    CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
        .get(LONG_WAIT.toSeconds(), SECONDS);
  }
}
