package dev.holdfast.verification.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.RemoteClient;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Killed readers and writers block others for at most one TTL. */
// Closing the client releases whatever a failed test still holds.
@Tag("slow")
@SuppressWarnings("LockNotBeforeTry")
class KilledReaderTest {

  private static final Duration TTL = Duration.ofSeconds(4);

  @Test
  void writerAcquires_whenTheSessionExpires() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      RemoteClient a = fixture.process(TTL);
      DistributedReadWriteLock lock = fixture.clientThatNeverPolls().readWriteLock("k");
      a.call("t1", "read", "k");
      a.call("t2", "read", "k");

      a.process().kill();
      RedisFixture.assertExpiresWithin(TTL, lock.readLock().inspect());

      assertThat(lock.readLock().tryLock()).isTrue();
      lock.readLock().unlock();
      assertThat(lock.writeLock().tryLock(TestTimeouts.LONG)).isTrue();
      lock.writeLock().unlock();
      assertThat(fixture.lockKeys()).isEmpty();
    }
  }

  @Test
  void downgradedWriter_isReplaced_whenTheSessionExpires() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      RemoteClient a = fixture.process(TTL);
      DistributedReadWriteLock lock = fixture.clientThatNeverPolls().readWriteLock("k");
      a.call("t1", "lock", "k");
      a.call("t1", "downgrade", "k");

      a.process().kill();
      RedisFixture.assertExpiresWithin(TTL, lock.readLock().inspect());

      assertThat(lock.readLock().tryLock()).isTrue();
      lock.readLock().unlock();
      assertThat(lock.writeLock().tryLock(TestTimeouts.LONG)).isTrue();
      lock.writeLock().unlock();
      assertThat(fixture.lockKeys()).isEmpty();
    }
  }

  @Test
  void readerBehindAKilledWaitingWriter_acquires_whenTheSessionExpires() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      RemoteClient a = fixture.process(TTL);
      DistributedReadWriteLock lock = fixture.clientThatNeverPolls().readWriteLock("k");
      // This client needs a short TTL so that it polls: a dead waiter is detected only when the
      // waiter behind it polls.
      DistributedReadWriteLock other = fixture.client(TTL).readWriteLock("k");
      lock.readLock().lock();
      a.send("t1 lock k");
      RedisFixture.awaitQueue(lock.readLock(), 1);
      var reader =
          fixture.start(() -> {
            other.readLock().lock();
            return other.readLock().isHeldByCurrentThread();
          });
      RedisFixture.awaitQueue(lock.readLock(), 2);

      a.process().kill();

      assertThat(reader.result()).isTrue();
      assertThat(lock.readLock().isHeldByCurrentThread()).isTrue();
    }
  }
}
