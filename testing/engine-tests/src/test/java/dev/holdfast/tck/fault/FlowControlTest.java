package dev.holdfast.tck.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.holdfast.ClientOverloadedException;
import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.tck.time.VirtualTime;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import javax.management.JMException;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests how a client limits its load on the store, by counting its store calls in virtual time.
 *
 * <p>The backlog is the number of unfinished asynchronous operations, and is limited by {@code
 * maxBacklog}. The call queue holds store calls while too many others are in flight. A request is
 * unresolved while the client does not know whether the store has it.
 */
class FlowControlTest {

  private static final Duration LONG = Duration.ofHours(1);
  private static final Duration SHORT = Duration.ofSeconds(1);

  private final VirtualTime time = new VirtualTime();
  private final String uri = "memory://flow-" + UUID.randomUUID();
  private final Faults faults = Faults.scriptedOnly();
  private final FaultyNetwork network = FaultyNetwork.to(uri, faults);
  private final LockClient other = client(uri, 100_000);

  private LockClient client(String address, int maxBacklog) {
    return LockClient.builder(address)
        .sessionTtl(Duration.ofMinutes(5))
        .maxBacklog(maxBacklog)
        .time(time, time)
        .shutdownHook(false)
        .callbackExecutor(time)
        .lazyConnect(true)
        .connect();
  }

  private LockClient client(int maxBacklog) {
    LockClient client = client(network.uri(), maxBacklog);
    awaitResult(client.lock("bystander").acquireAsync());
    return client;
  }

  @AfterEach
  void close() {
    assertThat(network.store().violations()).isEmpty();
    network.close();
  }

  private <T> T awaitResult(CompletableFuture<T> call) {
    assertThat(time.runUntil(call::isDone, Duration.ofSeconds(5))).isTrue();
    return call.join();
  }

  private static <T> List<CompletableFuture<T>> startCalls(
      int count, IntFunction<CompletableFuture<T>> call) {
    return IntStream.range(0, count).mapToObj(call).toList();
  }

  private static Throwable failure(CompletableFuture<?> call) {
    return call.handle((value, failure) -> failure).getNow(null);
  }

  private Throwable awaitFailure(CompletableFuture<?> call) {
    return awaitResult(call.handle((value, failure) -> failure));
  }

  @Test
  void fullBacklog_rejectsImmediately_andAcceptsAgainWhenAWaiterLeaves() {
    LockClient client = client(3);
    awaitResult(other.lock("k").acquireAsync());
    List<CompletableFuture<Lease>> waiting =
        startCalls(3, i -> client.lock("k").acquireAsync(LONG));
    time.advance(SHORT);
    int requests = faults.count(CallType.REQUEST);

    CompletableFuture<Lease> refused = client.lock("free").acquireAsync(LONG);
    CompletableFuture<Void> refusedAwait = client.countDownLatch("l").awaitAsync();
    time.runDueTasks();

    assertThat(failure(refused))
        .isInstanceOf(ClientOverloadedException.class)
        .hasMessageContainingAll("'free'", "limit of 3", "maxBacklog");
    assertThat(failure(refusedAwait)).isInstanceOf(ClientOverloadedException.class);
    assertThat(faults.count(CallType.REQUEST)).isEqualTo(requests);
    waiting.get(1).cancel(false);
    time.runDueTasks();
    assertThat(awaitResult(client.lock("free").acquireAsync()).isHeld()).isTrue();
  }

  @Test
  void everyOutcomeOfAWait_freesItsBacklogSlot() {
    LockClient client = client(1);
    DistributedLock busy = client.lock("busy");
    awaitResult(other.lock("busy").acquireAsync());
    DistributedCountDownLatch latch = client.countDownLatch("l");

    for (int i = 0; i < 3; i++) {
      assertThat(awaitFailure(busy.acquireAsync(Duration.ZERO)))
          .isInstanceOf(LockNotAcquiredException.class);
      assertThat(awaitFailure(busy.acquireAsync(SHORT)))
          .isInstanceOf(LockNotAcquiredException.class);
      busy.acquireAsync(LONG).cancel(false);
      latch.awaitAsync().cancel(false);
      time.runDueTasks();
      assertThat(awaitResult(latch.awaitAsync(SHORT))).isTrue();
      awaitResult(latch.countDownAsync());
      time.runDueTasks();
      assertThat(awaitResult(client.lock("k" + i).acquireAsync()).isHeld()).isTrue();
    }
  }

  @Test
  void countdowns_haveASeparateBacklog() {
    LockClient client = client(2);
    awaitResult(other.lock("k").acquireAsync());
    startCalls(2, i -> client.lock("k").acquireAsync(LONG));
    network.store().disconnect();

    List<CompletableFuture<Void>> calls =
        startCalls(3, i -> client.countDownLatch("l").countDownAsync());
    time.advance(SHORT);
    network.store().reconnect();
    time.advance(SHORT);

    assertThat(calls.subList(0, 2)).allSatisfy(call -> assertThat(call).isCompleted());
    assertThat(failure(calls.get(2))).isInstanceOf(ClientOverloadedException.class);
  }

  @Test
  void resultsQueuedInTheExecutor_fillTheBacklog_andRejectionsBypassTheExecutor() {
    List<Runnable> blockedCallbacks = new ArrayList<>();
    LockClient client =
        LockClient.builder(network.uri())
            .maxBacklog(10)
            .time(time, time)
            .shutdownHook(false)
            .callbackExecutor(blockedCallbacks::add)
            .lazyConnect(true)
            .connect();
    List<CompletableFuture<Lease>> granted =
        startCalls(10, i -> client.lock("k" + i).acquireAsync());
    time.advance(SHORT);

    assertThat(
            List.of(
                client.lock("a").acquireAsync(),
                client.multiLock(client.lock("a"), client.lock("b")).acquireAsync(),
                client.countDownLatch("l").awaitAsync()))
        .allMatch(call -> failure(call) instanceof ClientOverloadedException);
    assertThat(blockedCallbacks).hasSize(10);

    List.copyOf(blockedCallbacks).forEach(Runnable::run);
    assertThat(granted).allMatch(CompletableFuture::isDone);
    assertThat(client.lock("a").acquireAsync()).isNotDone();
  }

  @Test
  void backlogBelowOne_isRejected() {
    client(1);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> LockClient.builder(uri).maxBacklog(0))
        .withMessageContaining("at least 1");
  }

  @Test
  void timeoutInTheCallQueue_reportsOverload_andSendsNothing() {
    LockClient client = client(100_000);
    faults.delay(Duration.ofMillis(400));
    List<CompletableFuture<Lease>> burst =
        startCalls(2_000, i -> client.lock("k" + i).acquireAsync(LONG));

    CompletableFuture<Lease> late = client.lock("late").acquireAsync(SHORT);

    assertThat(time.runUntil(late::isDone, Duration.ofSeconds(10))).isTrue();
    assertThat(failure(late)).isInstanceOf(ClientOverloadedException.class);
    time.advance(Duration.ofMinutes(5));
    assertThat(burst).allMatch(call -> call.join().isHeld());
    assertThat(faults.count(CallType.REQUEST)).isEqualTo(1 + 2_000);
    assertThat(faults.count(CallType.RELEASE)).isZero();
  }

  @Test
  void queryTimingOutInTheCallQueue_reportsOverload_andIsNeverSent() {
    LockClient client = client(100_000);
    faults.delay(Duration.ofMillis(400));
    startCalls(20_000, i -> client.lock("k" + i).acquireAsync(LONG));
    int timers = time.pending();

    CompletableFuture<Boolean> query =
        CompletableFuture.supplyAsync(client.lock("k")::isLocked, task -> new Thread(task).start());
    Waits.await("the query is queued").until(() -> time.pending() > timers);
    time.advance(Duration.ofSeconds(3));

    assertThat(query.handle((value, failure) -> failure).join())
        .hasCauseInstanceOf(ClientOverloadedException.class);
    assertThat(faults.count(CallType.INSPECT)).isZero();
  }

  @Test
  void sustainedOverload_stillServesSomeRequests() {
    LockClient client = client(100_000);
    faults.delay(Duration.ofMillis(400));
    List<CompletableFuture<Lease>> calls = new ArrayList<>();

    for (int i = 0; i < 8_000; i++) {
      calls.add(client.lock("k" + i).acquireAsync(SHORT));
      time.advance(Duration.ofMillis(5));
    }
    time.advance(Duration.ofSeconds(10));

    assertThat(calls.subList(6_000, 7_000))
        .filteredOn(call -> failure(call) == null)
        .hasSizeGreaterThan(100);
    assertThat(calls)
        .allMatch(it -> failure(it) == null || failure(it) instanceof ClientOverloadedException);
    assertThat(faults.count(CallType.RELEASE)).as("wasted calls").isZero();
  }

  @Test
  void fullCallQueue_failsALatchWait_butStillSendsACountdown() {
    LockClient client = client(100_000);
    faults.delay(Duration.ofMillis(400));
    startCalls(2_000, i -> client.lock("k" + i).acquireAsync(LONG));

    assertThat(awaitFailure(client.countDownLatch("l").awaitAsync(SHORT)))
        .isInstanceOf(ClientOverloadedException.class);
    assertThat(awaitFailure(client.countDownLatch("l").countDownAsync())).isNull();
  }

  @Test
  void reconnect_keepsTheOrderOfFairWaitersThatWereNotSent() {
    LockClient client = client(100_000);
    network.store().disconnect();
    time.runDueTasks();
    List<Integer> served = new ArrayList<>();
    startCalls(
        100,
        i ->
            client
                .fairLock("f")
                .acquireAsync(LONG)
                .thenCompose(lease -> {
                  served.add(i);
                  return lease.closeAsync();
                }));
    time.advance(SHORT);

    network.store().reconnect();
    time.advance(SHORT);

    assertThat(served).hasSize(100).isSorted();
  }

  @Test
  void shutdown_sendsTheReleasesThatAreStillQueued() {
    LockClient client = LockClient.builder(network.uri()).shutdownHook(false).connect();
    List<Lease> leases =
        startCalls(2_000, i -> client.lock("k" + i).acquireAsync(LONG)).stream()
            .map(CompletableFuture::join)
            .toList();
    leases.forEach(
        lease -> faults.injectNext(CallType.RELEASE, DeliveryFault.delayResponse(SHORT)));
    startCalls(leases.size(), i -> leases.get(i).closeAsync());

    client.shutdown(Duration.ZERO);

    assertThat(faults.count(CallType.RELEASE)).isGreaterThanOrEqualTo(2_000);
  }

  @Test
  void cancelledBurst_costsOnlyTheCallsThatWereInFlight() {
    LockClient client = client(100_000);

    startCalls(10_000, i -> client.lock("k" + i).acquireAsync(LONG))
        .forEach(call -> call.cancel(false));
    time.advance(SHORT);

    assertThat(faults.count(CallType.REQUEST)).isLessThan(600);
    assertThat(faults.count(CallType.RELEASE)).isEqualTo(faults.count(CallType.REQUEST) - 1);
    assertThat(client.status().waiting()).isEmpty();
  }

  @Test
  void outage_limitsUnresolvedRequestsToAThousand_andUsesFewTimers() {
    LockClient client = client(100_000);
    faults.dropCalls(call -> call == CallType.REQUEST || call == CallType.RELEASE);
    List<CompletableFuture<?>> calls = new ArrayList<>();

    for (int i = 0; i < 2_000; i++) {
      calls.addAll(startCalls(5, n -> client.lock("k").acquireAsync(Duration.ZERO)));
      time.advance(Duration.ofMillis(100));
    }
    time.advance(Duration.ofSeconds(10));

    assertThat(calls).allMatch(call -> failure(call) instanceof StoreUnavailableException);
    assertThat(faults.count(CallType.REQUEST)).isLessThanOrEqualTo(1 + 1_000 + 64);
    assertThat(time.pending()).isLessThan(100);
    faults.clear();
    time.advance(Duration.ofSeconds(5));
    assertThat(awaitResult(client.lock("k").acquireAsync(Duration.ZERO)).isHeld()).isTrue();
  }

  @Test
  void whileDisconnected_sendingStopsAtAThousandUnresolvedRequests() {
    LockClient client = client(100_000);
    network.store().disconnect();
    time.runDueTasks();

    for (int i = 0; i < 5_000; i++) {
      CompletableFuture<?> call = client.lock("k" + i).acquireAsync(Duration.ZERO);
      time.runDueTasks();
      assertThat(failure(call)).isInstanceOf(StoreUnavailableException.class);
    }
    network.store().reconnect();
    time.advance(SHORT);

    assertThat(faults.count(CallType.RELEASE)).isEqualTo(1_000);
    assertThat(awaitResult(client.lock("k").acquireAsync(Duration.ZERO)).isHeld()).isTrue();
  }

  @Test
  void unresolvedRequests_retainNoExceptions() throws JMException {
    LockClient client = client(100_000);
    network.store().disconnect();
    time.runDueTasks();
    long before = liveInstances(StoreUnavailableException.class);

    for (int i = 0; i < 1_000; i++) {
      assertThat(awaitFailure(client.lock("k" + i).acquireAsync(Duration.ZERO)))
          .hasMessageContaining("is unreachable");
    }
    time.advance(SHORT);

    // The shard keeps its latest failure.
    assertThat(liveInstances(StoreUnavailableException.class) - before).isLessThan(10);
    network.store().reconnect();
    time.advance(SHORT);
    assertThat(faults.count(CallType.RELEASE)).isEqualTo(1_000);
  }

  /** Counts the instances that survive a full collection. */
  private static long liveInstances(Class<?> type) throws JMException {
    Object histogram =
        ManagementFactory.getPlatformMBeanServer()
            .invoke(
                new ObjectName("com.sun.management:type=DiagnosticCommand"),
                "gcClassHistogram",
                new Object[] {new String[0]},
                new String[] {String[].class.getName()});
    Matcher row =
        Pattern.compile(": +(\\d+) +\\d+ +" + Pattern.quote(type.getName()) + "\\s")
            .matcher(histogram.toString());
    return row.find() ? Long.parseLong(row.group(1)) : 0;
  }

  @Test
  void waitersOfOneQueue_shareTheirPolls() {
    LockClient client = client(100_000);
    awaitResult(other.fairLock("k").acquireAsync());
    startCalls(2_000, i -> client.fairLock("k").acquireAsync(LONG));
    time.advance(SHORT);
    int enqueued = faults.count(CallType.REQUEST);

    time.advance(Duration.ofMinutes(10));

    assertThat(enqueued).isEqualTo(1 + 2_000);
    assertThat(faults.count(CallType.REQUEST) - enqueued)
        .as("polls, expected twice per renewal interval")
        .isBetween(12, 16);
  }

  @Test
  void lostNotifications_areRecoveredByOnePoll() {
    LockClient client = client(100_000);
    awaitResult(
        other.readWriteLock("k").writeLock().leaseTime(Duration.ofSeconds(10)).acquireAsync());
    List<CompletableFuture<Lease>> readers =
        startCalls(500, i -> client.readWriteLock("k").readLock().acquireAsync(LONG));
    time.advance(SHORT);
    faults.loseOrDuplicateNotifications(1, 0);

    time.advance(Duration.ofSeconds(15));

    assertThat(readers).allMatch(CompletableFuture::isDone).allMatch(it -> it.join().isHeld());
  }
}
