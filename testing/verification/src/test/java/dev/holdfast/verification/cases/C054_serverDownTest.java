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
import dev.holdfast.verification.scenario.Scene;
import dev.holdfast.verification.scenario.Slack;
import dev.holdfast.verification.scenario.Task;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * C054: with the server down every call ends by its own timeout. {@code SilentStoreTest} and {@code
 * SilenceWatchTest} check the exact times.
 */
@Tag("slow")
class C054_serverDownTest {

  /** Beyond the test's timeout, so that no call ends because the session expires. */
  private static final Duration TTL = Duration.ofMinutes(10);

  private static final Duration SECOND = Duration.ofSeconds(1);

  @Test
  void killed_callsEnd() throws Exception {
    check(RedisServer::kill, server -> {});
  }

  @Test
  void silent_callsEnd() throws Exception {
    check(RedisServer::pause, RedisServer::resume);
  }

  private static void check(Consumer<RedisServer> stop, Consumer<RedisServer> undo)
      throws Exception {
    try (Scene scene = Scene.set()) {
      LockClient client = scene.client(TTL);
      DistributedLock held = client.lock("held");
      held.lock();
      List<AutoCloseable> others = holdOthers(client);
      stop.accept(scene.server());
      List<Task<Boolean>> calls = new ArrayList<>();
      for (Call call : callsOfOthers(client, others)) {
        calls.add(scene.start(() -> call.ends()));
      }

      assertThat(held.isHeldByCurrentThread()).isTrue();
      assertThatThrownBy(held::unlock).isInstanceOf(ReleaseUnknownException.class);
      for (Task<Boolean> call : calls) {
        assertThat(call.result()).isTrue();
      }
      undo.accept(scene.server());
    }
  }

  /** A call, and what it has to throw. */
  private record Call(String what, Class<? extends Exception> how, ThrowingCallable run) {

    boolean ends() {
      assertThatThrownBy(run, what).isInstanceOf(how);
      return true;
    }
  }

  /** What else there is to hold. */
  private static List<AutoCloseable> holdOthers(LockClient client) throws Exception {
    client.semaphore("s").trySetPermits(2);
    client.countDownLatch("d").trySetCount(1);
    DistributedLock both = client.multiLock(client.lock("m1"), client.lock("m2"));
    return List.of(
        client.readWriteLock("r").readLock().acquire(Slack.LONG),
        client.readWriteLock("w").writeLock().acquire(Slack.LONG),
        client.semaphore("s").acquire(1, Slack.LONG),
        both.acquire(Slack.LONG));
  }

  /** Those for one name come at once: that another one waits is no reason to say "taken". */
  private static List<Call> callsOfOthers(LockClient client, List<AutoCloseable> held) {
    DistributedLock lock = client.lock("k");
    DistributedReadWriteLock rw = client.readWriteLock("k");
    DistributedSemaphore semaphore = client.semaphore("s");
    DistributedCountDownLatch latch = client.countDownLatch("d");
    DistributedLock both = client.multiLock(client.lock("k1"), client.lock("k2"));
    List<Call> calls =
        new ArrayList<>(
            List.of(
                unavailable("tryLock()", lock::tryLock),
                unavailable("tryLock(1 s)", () -> lock.tryLock(SECOND)),
                unavailable("isLocked()", lock::isLocked),
                unavailable("readLock.tryLock()", rw.readLock()::tryLock),
                unavailable("writeLock.tryLock()", rw.writeLock()::tryLock),
                unavailable("readLock.tryLock(1 s)", () -> rw.readLock().tryLock(SECOND)),
                unavailable("writeLock.isLocked()", rw.writeLock()::isLocked),
                unavailable("tryAcquire()", semaphore::tryAcquire),
                unavailable("tryAcquire(1 s)", () -> semaphore.tryAcquire(1, SECOND)),
                unavailable("availablePermits()", semaphore::availablePermits),
                unavailable("latch.await(1 s)", () -> latch.await(SECOND)),
                unavailable("getCount()", latch::getCount),
                unavailable("multiLock.tryLock()", both::tryLock),
                unavailable("multiLock.tryLock(1 s)", () -> both.tryLock(SECOND))));
    for (AutoCloseable each : held) {
      String what = "close() of " + each.getClass().getSimpleName();
      calls.add(new Call(what, ReleaseUnknownException.class, each::close));
    }
    return calls;
  }

  private static Call unavailable(String what, ThrowingCallable run) {
    return new Call(what, StoreUnavailableException.class, run);
  }
}
