package dev.holdfast.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockListener;
import dev.holdfast.LossReason;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.memory.MemorySpaceView;
import dev.holdfast.spi.RequestAnswer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a grant that arrives after its session has ended, but before the waiters are notified of
 * that.
 */
class EndedSessionTest {

  private static final Duration TTL = Duration.ofMinutes(10);
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final AtomicBoolean requested = new AtomicBoolean();
  private final CompletableFuture<RequestAnswer> delayedResponse = new CompletableFuture<>();
  private final CompletableFuture<RequestAnswer> storeResponse = new CompletableFuture<>();

  /** Delays the first response until the session ends. */
  private CompletionStage<RequestAnswer> delayFirstResponse(CompletionStage<RequestAnswer> answer) {
    if (requested.getAndSet(true)) {
      return answer;
    }
    var _ = answer.thenAccept(storeResponse::complete);
    return delayedResponse;
  }

  private final class DelayedResponseDeliverer implements LockListener {

    @Override
    public void onSessionLost(LossReason reason) {
      delayedResponse.complete(storeResponse.join());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void grantOfAnEndedSession_isDiscarded_andRequestedAgain(boolean fair) {
    String name = "EndedSessionTest-" + fair;
    try (MemorySpaceView memoryStore = MemorySpaceView.open(name, new SystemTime());
        LockClient client =
            InterceptedClients.client(
                name, TTL, this::delayFirstResponse, new DelayedResponseDeliverer())) {
      CompletableFuture<Lease> acquisition =
          (fair ? client.fairLock("k") : client.lock("k")).acquireAsync(TIMEOUT);
      await().until(storeResponse::isDone);

      memoryStore.sessions().forEach(memoryStore::endSession);
      // The response to this call reveals that the session has ended.
      assertThat(client.lock("other").tryLock()).isTrue();

      assertThat(delayedResponse).isCompleted();
      assertThat(acquisition).succeedsWithin(TIMEOUT).returns(true, Lease::isHeld);
      acquisition.join().close();
    }
  }
}
