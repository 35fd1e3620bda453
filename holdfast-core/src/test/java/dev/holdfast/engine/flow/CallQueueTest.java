package dev.holdfast.engine.flow;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.session.ManualTime;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class CallQueueTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final StoreUnavailableException timedOut =
      new StoreUnavailableException("timed out", "", "", null);
  private final ManualTime time = new ManualTime();
  private final CallQueue queue = new CallQueue(time, time, TIMEOUT, Duration.ofSeconds(30));
  private final List<String> sent = new ArrayList<>();
  private final Deque<CompletableFuture<String>> inFlight = new ArrayDeque<>();

  private CompletableFuture<String> submit(Priority priority, String name) {
    return submit(priority, name, name);
  }

  private CompletableFuture<String> submit(Priority priority, String resource, String name) {
    return queue.submit(
        priority,
        new ResourceId(ResourceKind.LOCK, resource),
        () -> {
          sent.add(name);
          inFlight.add(new CompletableFuture<>());
          return inFlight.getLast();
        });
  }

  private void enqueue(Priority priority, String resource, String name) {
    var _ = submit(priority, resource, name);
  }

  private List<CompletableFuture<String>> submitRequests(int count) {
    return IntStream.range(0, count).mapToObj(i -> submit(Priority.REQUEST, "r" + i)).toList();
  }

  private void respond(int count, Duration interval) {
    for (int i = 0; i < count; i++) {
      time.advance(interval);
      inFlight.remove().complete("ok");
    }
  }

  @Test
  void burst_isSentInOrder_withinTheInFlightLimit() {
    List<CompletableFuture<String>> calls = submitRequests(5_000);
    assertThat(inFlight).hasSize(CallWindow.SIZE_INITIAL);

    int maxInFlight = 0;
    while (!inFlight.isEmpty()) {
      respond(1, Duration.ZERO);
      maxInFlight = Math.max(maxInFlight, inFlight.size());
    }

    assertThat(maxInFlight).isEqualTo(CallWindow.SIZE_MAX);
    assertThat(sent).isEqualTo(IntStream.range(0, 5_000).mapToObj(i -> "r" + i).toList());
    assertThat(calls).allMatch(call -> call.getNow("").equals("ok"));
  }

  @ParameterizedTest
  @EnumSource(names = {"BACKGROUND", "REQUEST"})
  void longQueuesOfSomeResources_delayAnotherByAFewCalls_andKeepTheirOrder(Priority priority) {
    List<String> crowd = IntStream.range(0, 2_000).mapToObj(i -> "a" + i).toList();
    for (String name : crowd) {
      enqueue(priority, "a", name);
      enqueue(priority, "b", "b");
    }
    enqueue(Priority.REQUEST, "other", "request");
    enqueue(Priority.BACKGROUND, "other", "cancellation");
    sent.clear();

    respond(4_002, Duration.ZERO);

    assertThat(sent.subList(0, 12)).containsSubsequence("cancellation", "request");
    assertThat(sent.stream().filter(name -> name.startsWith("a")).toList())
        .isEqualTo(crowd.subList(CallWindow.SIZE_INITIAL / 2, crowd.size()));
  }

  @Test
  void longQueueOfOneResource_keepsHalfOfTheSlots_andItsReleasesKeepAll() {
    submitRequests(CallWindow.SIZE_INITIAL);
    IntStream.range(0, 500).forEach(i -> enqueue(Priority.REQUEST, "a", "request"));
    submitRequests(1_000);
    sent.clear();
    IntStream.range(0, 100).forEach(i -> enqueue(Priority.LEASE, "a", "release"));

    respond(300, Duration.ZERO);

    assertThat(sent.subList(0, 100)).containsOnly("release");
    assertThat(sent.subList(100, 300)).filteredOn("request"::equals).hasSizeBetween(100, 101);
  }

  @Test
  void slowResponses_lowerInFlightLimit_andFastResponsesRestoreIt() {
    submitRequests(10_000);
    respond(1_000, Duration.ZERO);
    assertThat(inFlight).hasSize(CallWindow.SIZE_MAX);

    respond(1_500, Duration.ofMillis(10));
    assertThat(inFlight.size()).as("half a second of calls").isBetween(25, 55);
    respond(200, Duration.ofMillis(100));
    assertThat(inFlight).hasSize(CallWindow.SIZE_MIN);

    respond(1_000, Duration.ZERO);
    assertThat(inFlight).hasSize(CallWindow.SIZE_MAX);
  }

  @Test
  void longRoundTripBelowTargetLatency_stillRaisesInFlightLimit() {
    submitRequests(20_000);
    for (int round = 0; round < 25; round++) {
      time.advance(Duration.ofMillis(400));
      respond(inFlight.size(), Duration.ZERO);
    }

    assertThat(inFlight).hasSize(CallWindow.SIZE_MAX);
  }

  @Test
  void releases_haveReservedSlots_andTheHighestPriority() {
    submitRequests(1_000);
    var unused = submit(Priority.BACKGROUND, "cancel");
    sent.clear();

    for (int i = 0; i <= CallQueue.RESERVED_LEASE_SLOTS; i++) {
      unused = submit(Priority.LEASE, "release");
    }
    assertThat(sent).hasSize(CallQueue.RESERVED_LEASE_SLOTS).containsOnly("release");
    sent.clear();
    respond(20, Duration.ZERO);

    assertThat(sent).startsWith("release", "cancel", "r64");
  }

  @Test
  void cancelledCalls_areNeverSent() {
    submitRequests(1_000).subList(100, 1_000).forEach(call -> call.cancel(false));

    respond(100, Duration.ZERO);

    assertThat(sent).hasSize(100);
  }

  @Test
  void unresponsiveStore_failsTheQueuedCalls_withoutSendingThem() {
    List<CompletableFuture<String>> calls = submitRequests(1_000);
    time.advance(TIMEOUT);

    inFlight.remove().completeExceptionally(timedOut);
    time.advance(Duration.ofMillis(1));

    assertThat(sent).hasSize(CallWindow.SIZE_INITIAL);
    assertThat(calls.subList(sent.size(), 1_000))
        .allSatisfy(call ->
            assertThat(call.handle((value, cause) -> cause)).isCompletedWithValue(timedOut));
  }

  @Test
  void timeoutWhileOtherCallsSucceed_failsOnlyThatCall() {
    List<CompletableFuture<String>> calls = submitRequests(1_000);
    CompletableFuture<String> stuck = inFlight.remove();
    respond(20, Duration.ofMillis(100));

    stuck.completeExceptionally(timedOut);
    time.advance(Duration.ofMillis(1));

    assertThat(calls).filteredOn(CompletableFuture::isCompletedExceptionally).hasSize(1);
  }

  @Test
  void callsThatFailAtOnce_neitherRecurse_norKeepOneThreadBusy() {
    submitRequests(CallWindow.SIZE_INITIAL);
    List<CompletableFuture<Object>> calls = new ArrayList<>();
    for (int i = 0; i < 100_000; i++) {
      calls.add(
          queue.submit(
              Priority.REQUEST,
              () -> {
                throw timedOut;
              }));
    }

    respond(1, Duration.ZERO);
    assertThat(calls.stream().filter(CompletableFuture::isDone).count()).isBetween(1L, 2_000L);

    time.advance(Duration.ofMillis(1));
    assertThat(calls).allMatch(CompletableFuture::isCompletedExceptionally);
  }

  @Test
  void removeLimit_sendsAllQueuedCalls() {
    submitRequests(3_000);

    queue.removeLimit();

    assertThat(sent).hasSize(3_000);
  }
}
