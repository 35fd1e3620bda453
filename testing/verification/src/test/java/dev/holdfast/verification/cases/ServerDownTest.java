package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.LockClient;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.verification.scenario.BackgroundTask;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * While the server is down, every call ends at its own timeout. {@code SilentStoreTest} and {@code
 * SilenceDetectorTest} check the exact times.
 */
@Tag("slow")
class ServerDownTest {

  /** Longer than the test's timeout, so that no call ends because the session expires. */
  private static final Duration TTL = Duration.ofMinutes(10);

  private static final Duration SECOND = Duration.ofSeconds(1);

  @Test
  void killedServer_failsEveryCall() throws Exception {
    assertCallsFail(RedisServer::kill, server -> {});
  }

  @Test
  void pausedServer_failsEveryCall() throws Exception {
    assertCallsFail(RedisServer::pause, RedisServer::resume);
  }

  private static void assertCallsFail(Consumer<RedisServer> stop, Consumer<RedisServer> restore)
      throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      LockClient client = fixture.client(TTL);
      DistributedLock held = client.lock("held");
      held.lock();
      List<AutoCloseable> otherLeases = acquireOtherPrimitives(client);
      stop.accept(fixture.server());
      List<BackgroundTask<Boolean>> calls = new ArrayList<>();
      for (FailingCall call : failingCalls(client, otherLeases)) {
        calls.add(fixture.start(() -> call.assertThrows()));
      }

      assertThat(held.isHeldByCurrentThread()).isTrue();
      assertThatThrownBy(held::unlock).isInstanceOf(ReleaseUnknownException.class);
      for (BackgroundTask<Boolean> call : calls) {
        assertThat(call.result()).isTrue();
      }
      restore.accept(fixture.server());
    }
  }

  /** A call and the exception that it must throw. */
  private record FailingCall(
      String description, Class<? extends Exception> expected, ThrowingCallable run) {

    boolean assertThrows() {
      assertThatThrownBy(run, description).isInstanceOf(expected);
      return true;
    }
  }

  private static List<AutoCloseable> acquireOtherPrimitives(LockClient client) throws Exception {
    client.semaphore("s").trySetPermits(2);
    client.countDownLatch("d").trySetCount(1);
    DistributedLock both = client.multiLock(client.lock("m1"), client.lock("m2"));
    return List.of(
        client.readWriteLock("r").readLock().acquire(TestTimeouts.LONG),
        client.readWriteLock("w").writeLock().acquire(TestTimeouts.LONG),
        client.semaphore("s").acquire(1, TestTimeouts.LONG),
        both.acquire(TestTimeouts.LONG));
  }

  /**
   * Lists the calls to run concurrently. Several use the same lock name, and so wait behind each
   * other in the client. They must still throw, and not report the lock as busy.
   */
  private static List<FailingCall> failingCalls(LockClient client, List<AutoCloseable> held) {
    DistributedLock lock = client.lock("k");
    DistributedReadWriteLock rw = client.readWriteLock("k");
    DistributedSemaphore semaphore = client.semaphore("s");
    DistributedCountDownLatch latch = client.countDownLatch("d");
    DistributedLock both = client.multiLock(client.lock("k1"), client.lock("k2"));
    List<FailingCall> calls =
        new ArrayList<>(
            List.of(
                expectUnavailable("tryLock()", lock::tryLock),
                expectUnavailable("tryLock(1 s)", () -> lock.tryLock(SECOND)),
                expectUnavailable("isLocked()", lock::isLocked),
                expectUnavailable("readLock.tryLock()", rw.readLock()::tryLock),
                expectUnavailable("writeLock.tryLock()", rw.writeLock()::tryLock),
                expectUnavailable("readLock.tryLock(1 s)", () -> rw.readLock().tryLock(SECOND)),
                expectUnavailable("writeLock.isLocked()", rw.writeLock()::isLocked),
                expectUnavailable("tryAcquire()", semaphore::tryAcquire),
                expectUnavailable("tryAcquire(1 s)", () -> semaphore.tryAcquire(1, SECOND)),
                expectUnavailable("availablePermits()", semaphore::availablePermits),
                expectUnavailable("latch.await(1 s)", () -> latch.await(SECOND)),
                expectUnavailable("getCount()", latch::getCount),
                expectUnavailable("multiLock.tryLock()", both::tryLock),
                expectUnavailable("multiLock.tryLock(1 s)", () -> both.tryLock(SECOND))));
    for (AutoCloseable each : held) {
      String description = "close() of " + each.getClass().getSimpleName();
      calls.add(new FailingCall(description, ReleaseUnknownException.class, each::close));
    }
    return calls;
  }

  private static FailingCall expectUnavailable(String description, ThrowingCallable run) {
    return new FailingCall(description, StoreUnavailableException.class, run);
  }
}
