package dev.holdfast.tck.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.memory.MemorySpaceView;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What a caller is told while the store has not confirmed a release or a session. */
class UnconfirmedTest {

  private static final Duration LONG = Duration.ofSeconds(20);

  private final VirtualTime time = new VirtualTime(7);
  private final String name = "unconfirmed-" + UUID.randomUUID();
  private final MemorySpaceView space = MemorySpaceView.open(name, time);
  private final BadNetwork network = BadNetwork.before("memory://" + name, Faults.onlyOrdered());
  private final LockClient client =
      LockClient.builder(network.uri())
          .time(time, time)
          .callbackExecutor(time)
          .lazyConnect(true)
          .shutdownHook(false)
          .connect();

  @AfterEach
  void end() {
    network.close();
    space.close();
  }

  @Test
  void multiLockThatCannotReleaseAMember_failsInsteadOfReportingNotAcquired() {
    assertThat(time.runUntil(client.lock("b").acquireAsync()::isDone, LONG)).isTrue();
    network.faults().swallow(call -> call == Call.RELEASE);

    CompletableFuture<Lease> both =
        client.multiLock(client.lock("a"), client.lock("b")).acquireAsync(Duration.ofSeconds(1));

    assertThat(time.runUntil(both::isDone, LONG)).isTrue();
    assertThatThrownBy(both::join)
        .hasCauseInstanceOf(StoreUnavailableException.class)
        .hasMessageContaining("release of 'a'");
  }

  @Test
  void ownershipCheckAfterAClockStep_waitsForTheStore_andKeepsTheLock() throws Exception {
    DistributedLock lock = client.lock("k");
    ExecutorService owner = Executors.newSingleThreadExecutor();
    try {
      Future<?> locked = owner.submit(() -> lock.lock());
      await().until(() -> time.runUntil(locked::isDone, Duration.ZERO));
      time.advance(Duration.ofSeconds(1));
      time.stepWall(Duration.ofSeconds(2));
      Future<Boolean> held = owner.submit(lock::isHeldByCurrentThread);
      await().until(() -> time.runUntil(held::isDone, Duration.ZERO));

      assertThat(held.get()).isTrue();
    } finally {
      owner.shutdownNow();
    }
  }

  @Test
  void unlockSkippedAfterAnUnconfirmedClockStep_leavesNothingHeld() throws Exception {
    DistributedLock lock = client.lock("k");
    ExecutorService owner = Executors.newSingleThreadExecutor();
    try {
      Future<?> locked = owner.submit(() -> lock.lock());
      await().until(() -> time.runUntil(locked::isDone, Duration.ZERO));
      time.stepWall(Duration.ofHours(1));
      assertThat(owner.submit(lock::isHeldByCurrentThread).get()).isFalse();

      CompletableFuture<Lease> next = lock.acquireAsync(LONG);
      assertThat(time.runUntil(next::isDone, LONG)).isTrue();
      assertThat(next).isCompleted();
    } finally {
      owner.shutdownNow();
    }
  }

  @Test
  void unconfirmedMinimumHold_failsTheAcquisition_andIsRemoved() {
    network.faults().next(Call.SETTLE, Fate.ANSWER_LOST);
    network.faults().swallow(call -> call == Call.SETTLE);
    CompletableFuture<Lease> job = client.lock("k").atLeast(Duration.ofDays(1)).acquireAsync();
    assertThat(time.runUntil(job::isDone, LONG)).isTrue();
    assertThatThrownBy(job::join).hasCauseInstanceOf(StoreUnavailableException.class);

    network.faults().calm();
    CompletableFuture<Lease> next = client.lock("k").acquireAsync(LONG);
    assertThat(time.runUntil(next::isDone, LONG)).isTrue();
    assertThat(next).isCompleted();
  }
}
