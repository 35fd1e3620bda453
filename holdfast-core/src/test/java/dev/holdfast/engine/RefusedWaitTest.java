package dev.holdfast.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spi.RequestAnswer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests a faulty store that refuses requests that it should queue. */
class RefusedWaitTest {

  private static final Duration TTL = Duration.ofSeconds(30);

  private static final CompletableFuture<RequestAnswer> REFUSED =
      CompletableFuture.completedFuture(new RequestAnswer.Refused());

  @Test
  void untimedLock_neverReturnsWithoutTheLock() {
    try (LockClient client = InterceptedClients.client("RefusedWaitTest", TTL, answer -> REFUSED)) {
      DistributedLock one = client.lock("one");
      for (DistributedLock lock : List.of(one, client.multiLock(one, client.lock("two")))) {
        assertThatThrownBy(lock::lock).isInstanceOf(LockNotAcquiredException.class);
        assertThatThrownBy(lock::lockInterruptibly).isInstanceOf(LockNotAcquiredException.class);
        assertThat(lock.isHeldByCurrentThread()).isFalse();
      }
    }
  }
}
