package dev.holdfast.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.RevokeMode;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ClosedByInterruptException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests {@code interruptOnLoss}, which interrupts a thread whose lock is lost. {@code
 * Thread.interrupt()} can block, but must neither stall the client nor take effect after the
 * unlock.
 */
class InterruptOnLossTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final String address = "memory://" + UUID.randomUUID();
  private final LockClient client =
      LockClient.builder(address).interruptOnLoss(true).callbackExecutor(task -> {}).connect();
  private final LockClient operator = LockClient.connect(address);
  private final DistributedLock lock = client.lock("a");
  private final CompletableFuture<Long> token = new CompletableFuture<>();
  private final CompletableFuture<Boolean> interruptStarted = new CompletableFuture<>();
  private final CompletableFuture<Boolean> unblocked = new CompletableFuture<>();

  @AfterEach
  void close() {
    unblocked.complete(true);
    // close() would wait for the locks that the tests' threads keep.
    client.shutdown(Duration.ZERO);
    operator.close();
  }

  private <T> FutureTask<T> taskUnderLock(Callable<T> work) {
    return new FutureTask<>(() -> {
      lock.lock();
      return work.call();
    });
  }

  private void revoke() throws Exception {
    operator.revoke("a", token.get(20, TimeUnit.SECONDS), RevokeMode.FORCE, Duration.ZERO);
    assertThat(interruptStarted).succeedsWithin(TIMEOUT);
  }

  @Test
  void channelThatClosesSlowly_doesNotStopTheClient() throws Exception {
    InputStream blockingStream =
        new InputStream() {
          @Override
          public int read() {
            token.complete(lock.currentLease().orElseThrow().fencingToken());
            unblocked.join();
            return -1;
          }

          @Override
          public int read(byte[] bytes, int offset, int length) {
            return read();
          }

          @Override
          public void close() {
            interruptStarted.complete(true);
            unblocked.join();
          }
        };
    FutureTask<Throwable> holderTask =
        taskUnderLock(() ->
            catchThrowable(() -> Channels.newChannel(blockingStream).read(ByteBuffer.allocate(1))));
    new Thread(holderTask).start();
    revoke();

    CompletableFuture<Boolean> next = CompletableFuture.supplyAsync(lock::tryLock);
    assertThat(next).succeedsWithin(TIMEOUT).isEqualTo(true);

    unblocked.complete(true);
    assertThat(holderTask).succeedsWithin(TIMEOUT).isInstanceOf(ClosedByInterruptException.class);
  }

  @Test
  void unlock_awaitsAnInterruptInProgress() throws Exception {
    Semaphore mayUnlock = new Semaphore(0);
    CompletableFuture<Boolean> unlocking = new CompletableFuture<>();
    FutureTask<Boolean> holderTask =
        taskUnderLock(() -> {
          token.complete(lock.currentLease().orElseThrow().fencingToken());
          mayUnlock.acquireUninterruptibly();
          unlocking.complete(true);
          assertThat(catchThrowable(lock::unlock)).isInstanceOf(LockLostException.class);
          return Thread.interrupted();
        });
    Thread thread =
        new Thread(holderTask) {
          @Override
          public void interrupt() {
            interruptStarted.complete(true);
            unblocked.join();
            super.interrupt();
          }
        };
    thread.start();
    revoke();
    mayUnlock.release();
    await().until(() -> unlocking.isDone() && thread.getState() != Thread.State.RUNNABLE);

    assertThat(holderTask).isNotDone();
    unblocked.complete(true);
    assertThat(holderTask).succeedsWithin(TIMEOUT).isEqualTo(true);
  }
}
