package dev.holdfast.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.ClientClosedException;
import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LossReason;
import dev.holdfast.Partition;
import dev.holdfast.RevokeMode;
import dev.holdfast.spi.StoreLease;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Closing a client frees no lock under running work, and waits for nothing else. */
class CloseTest {

  /** As the timeout and the TTL, it rules out that a test passes by waiting for either. */
  private static final Duration HOUR = Duration.ofHours(1);

  private static final Duration WAIT = Duration.ofSeconds(30);

  private final String uri = "memory://" + UUID.randomUUID();
  private final LockClient client = connect(HOUR);
  private final LockClient rival = connect(HOUR);
  private final ExecutorService holder = Executors.newSingleThreadExecutor();

  enum Hold {
    LOCK,
    READ_LOCK,
    MULTI_LOCK,
    CACHED_LOCK,
    HANDLE,
    ASYNC_HANDLE,
    TERM,
    PERMIT;

    AutoCloseable take(LockClient client) throws InterruptedException {
      return switch (this) {
        case LOCK -> locked(client.lock("k"));
        case READ_LOCK -> locked(client.readWriteLock("k").readLock());
        case MULTI_LOCK -> locked(client.multiLock(client.lock("j"), client.lock("k")));
        case CACHED_LOCK -> {
          DistributedLock cached = client.lock("k").cached(HOUR);
          cached.acquire().close();
          yield locked(cached);
        }
        case HANDLE -> client.lock("k").acquire();
        case ASYNC_HANDLE -> client.lock("k").acquireAsync().join();
        case TERM -> client.election("k").campaign();
        case PERMIT -> {
          client.semaphore("k").trySetPermits(1);
          yield client.semaphore("k").acquire(1, WAIT);
        }
      };
    }

    boolean isFree(LockClient rival) {
      return this == PERMIT
          ? rival.semaphore("k").availablePermits() == 1
          : rival.lock("k").inspect().holders().isEmpty();
    }

    private static AutoCloseable locked(DistributedLock lock) {
      lock.lock();
      return lock::unlock;
    }
  }

  private LockClient connect(Duration grace) {
    return LockClient.builder(uri).sessionTtl(HOUR).shutdownGrace(grace).connect();
  }

  @AfterEach
  void end() {
    holder.shutdownNow();
    List.of(client, rival).forEach(each -> each.shutdown(Duration.ZERO));
  }

  private <T> T onHolder(Callable<T> task) throws Exception {
    return holder.submit(task).get();
  }

  private void closeOnHolder(AutoCloseable hold) throws Exception {
    onHolder(() -> {
      hold.close();
      return true;
    });
  }

  /** Returns once the task has ended, or waits. */
  private static <T> FutureTask<T> begin(Callable<T> task) {
    FutureTask<T> result = new FutureTask<>(task);
    Thread thread = new Thread(result);
    thread.start();
    await().until(() -> result.isDone() || thread.getState() == Thread.State.TIMED_WAITING);
    return result;
  }

  private FutureTask<Object> beginClose() {
    return begin(Executors.callable(client::close));
  }

  private boolean isClosed() {
    return client.toString().endsWith("closed]");
  }

  @ParameterizedTest
  @EnumSource
  void holdOfAnotherThread_isKeptUntilItEnds(Hold kind) throws Exception {
    AutoCloseable hold = onHolder(() -> kind.take(client));

    FutureTask<?> closing = beginClose();

    assertThat(kind.isFree(rival)).isFalse();
    assertThat(closing).isNotDone();
    closeOnHolder(hold);
    assertThat(closing).succeedsWithin(WAIT);
    assertThat(kind.isFree(rival)).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void holdThatOutlastsTheTimeout_isLeftToExpire(Hold kind) throws Exception {
    LockClient impatient = connect(Duration.ofMillis(20));
    AutoCloseable hold = onHolder(() -> kind.take(impatient));

    impatient.close();

    assertThat(kind.isFree(rival)).isFalse();
    assertThatThrownBy(() -> closeOnHolder(hold)).hasMessageContaining("left to expire");
  }

  @ParameterizedTest
  @EnumSource(names = {"LOCK", "READ_LOCK", "MULTI_LOCK", "CACHED_LOCK"})
  void ownLock_endsAtOnce_andItsUnlockDoesNotThrow(Hold kind) throws Exception {
    AutoCloseable hold = kind.take(client);

    client.close();

    assertThat(isClosed()).isTrue();
    assertThat(kind.isFree(rival)).isTrue();
    hold.close();
  }

  @ParameterizedTest
  @EnumSource(names = {"HANDLE", "ASYNC_HANDLE", "TERM", "PERMIT"})
  void handleThatTheCloserPassedOn_isKept_butDoesNotDelayTheCloser(Hold kind) throws Exception {
    AutoCloseable hold = kind.take(client);
    client.lock("own").lock();

    client.close();

    assertThat(kind.isFree(rival)).isFalse();
    assertThat(rival.lock("own").isLocked()).isFalse();
    assertThatThrownBy(client.lock("new")::lock).isInstanceOf(ClientClosedException.class);
    closeOnHolder(hold);
    assertThat(kind.isFree(rival)).isTrue();
    await().until(this::isClosed);
  }

  @Test
  void handleThatIsNeverClosed_isLeftToExpire() throws Exception {
    LockClient impatient = connect(Duration.ofMillis(200));
    Lease lease = impatient.lock("k").acquire();

    impatient.close();

    await().untilAsserted(() -> assertThat(lease.lossReason()).contains(LossReason.EXPIRED));
    assertThat(rival.lock("k").isLocked()).isTrue();
  }

  @Test
  void ownLock_isReleasedBeforeTheWait_soThatAHolderCanFinish() throws Exception {
    client.lock("inner").lock();
    onHolder(() -> Hold.LOCK.take(client));
    var work =
        holder.submit(() -> {
          Hold.locked(client.lock("inner")).close();
          client.lock("k").unlock();
          return true;
        });

    client.close();

    assertThat(work).succeedsWithin(WAIT);
  }

  @Test
  void ownLock_isNotHandedToAWaitingThread() {
    client.lock("k").lock();
    FutureTask<Boolean> waiter = begin(() -> client.lock("k").tryLock(HOUR));

    client.close();

    assertThat(waiter)
        .failsWithin(WAIT)
        .withThrowableThat()
        .withCauseInstanceOf(ClientClosedException.class);
  }

  @Test
  void ownReadLock_doesNotEndThatOfAnotherThread() throws Exception {
    AutoCloseable hold = onHolder(() -> Hold.READ_LOCK.take(client));

    FutureTask<?> closing =
        begin(() -> {
          Hold.READ_LOCK.take(client);
          client.close();
          return true;
        });

    assertThat(Hold.READ_LOCK.isFree(rival)).isFalse();
    closeOnHolder(hold);
    assertThat(closing).succeedsWithin(WAIT);
  }

  @Test
  void manyOwnLocks_areAllReleased() {
    IntStream.range(0, 2000).forEach(index -> client.lock("k" + index).lock());

    client.close();

    assertThat(rival.list("*")).isEmpty();
  }

  @Test
  void idleClient_freesItsCachedLock_andKeepsItsMinimumHold() throws Exception {
    closeOnHolder(onHolder(() -> client.lock("cached").cached(HOUR).acquire()));
    closeOnHolder(onHolder(() -> client.lock("minimum").atLeast(HOUR).acquire()));

    client.close();

    assertThat(rival.list("*").map(lock -> lock.name())).containsExactly("minimum");
  }

  @Test
  void lockOfAThreadThatHasEnded_isReleased() throws Exception {
    Thread ended = new Thread(client.lock("k")::lock);
    ended.start();
    ended.join();

    client.close();

    assertThat(isClosed()).isTrue();
    assertThat(rival.lock("k").isLocked()).isFalse();
  }

  @Test
  void lockOfAThreadThatEndsDuringTheClose_isReleased() throws Exception {
    var _ = onHolder(() -> Hold.LOCK.take(client));
    FutureTask<?> closing = beginClose();

    holder.shutdown();

    assertThat(closing).succeedsWithin(WAIT);
    assertThat(rival.lock("k").isLocked()).isFalse();
  }

  /** The thread-bound locks of the integrations are such handles. */
  @Test
  void handleThatTheClosingThreadOwns_isReleased() throws Exception {
    ((StoreLease) client.lock("k").acquire()).markThreadOwned();

    client.close();

    assertThat(isClosed()).isTrue();
    assertThat(rival.lock("k").isLocked()).isFalse();
  }

  @Test
  void interruptedCloser_stillWaits_andKeepsItsStatus() throws Exception {
    AutoCloseable hold = onHolder(() -> Hold.LOCK.take(client));

    FutureTask<Boolean> closing =
        begin(() -> {
          Thread.currentThread().interrupt();
          client.close();
          return Thread.interrupted();
        });

    assertThat(Hold.LOCK.isFree(rival)).isFalse();
    closeOnHolder(hold);
    assertThat(closing).succeedsWithin(WAIT).isEqualTo(true);
  }

  @ParameterizedTest
  @EnumSource(names = {"LOCK", "HANDLE"})
  void twoHoldersThatBothClose_doNotWaitForEachOther(Hold kind) throws Exception {
    onHolder(() -> kind.take(client));
    FutureTask<?> first =
        begin(() -> {
          try (Lease _ = client.lock("first").acquire()) {
            client.close();
          }
          return true;
        });
    assertThat(first).isNotDone();

    closeOnHolder(client);

    assertThat(first).succeedsWithin(WAIT);
  }

  @Test
  void revokedLock_isNotFreed_whileItsLossCallbackStopsTheWork() throws Exception {
    Lease lease = client.lock("k").acquire();
    CompletableFuture<Boolean> stopped = new CompletableFuture<>();
    lease.onLost(stopped::join);
    rival.revoke("k", lease.fencingToken(), RevokeMode.LEASE, Duration.ZERO);
    await().until(() -> !lease.isHeld());

    client.close();

    assertThat(rival.lock("k").tryLock()).isFalse();
    stopped.complete(true);
  }

  @Test
  void closeInALossCallback_returns() throws Exception {
    Lease lease = client.lock("k").leaseTime(Duration.ofMillis(200)).acquire();
    CompletableFuture<Boolean> closed = new CompletableFuture<>();

    lease.onLost(() -> {
      client.close();
      closed.complete(isClosed());
    });

    assertThat(closed).succeedsWithin(WAIT).isEqualTo(true);
  }

  @Test
  void worker_isAskedToStop_andKeepsItsPartitionUntilItReturns() throws Exception {
    CompletableFuture<Partition> started = new CompletableFuture<>();
    CompletableFuture<Boolean> mayReturn = new CompletableFuture<>();
    client
        .partitions("group", 1)
        .start(partition -> {
          started.complete(partition);
          mayReturn.join();
        });
    Partition partition = started.get();

    FutureTask<?> closing = beginClose();

    assertThat(partition.isActive()).isFalse();
    assertThat(rival.lock(partition.lease().name()).isLocked()).isTrue();
    assertThat(closing).isNotDone();
    mayReturn.complete(true);
    assertThat(closing).succeedsWithin(WAIT);
    assertThat(rival.list("*")).isEmpty();
  }

  @Test
  void closeInAWorker_waitsForTheOtherWorker_butNotForItself() throws Exception {
    CompletableFuture<Boolean> otherStarted = new CompletableFuture<>();
    AtomicBoolean otherReturned = new AtomicBoolean();
    CompletableFuture<List<Boolean>> afterClose = new CompletableFuture<>();
    client
        .partitions("group", 2)
        .start(partition -> {
          if (partition.index() == 0) {
            otherStarted.complete(true);
            partition.sleep(HOUR);
            otherReturned.set(true);
          } else {
            otherStarted.join();
            client.close();
            afterClose.complete(List.of(otherReturned.get(), partition.lease().isHeld()));
          }
        });

    assertThat(afterClose).succeedsWithin(WAIT).isEqualTo(List.of(true, true));
    await().until(this::isClosed);
    assertThat(rival.list("*")).isEmpty();
  }
}
