package dev.holdfast.verification.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.verification.scenario.RemoteClient;
import dev.holdfast.verification.scenario.Scene;
import dev.holdfast.verification.scenario.Slack;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Readers and writers that are killed hold up others for a TTL at most. */
// What a failed test still holds is given back when its client is closed.
@Tag("slow")
@SuppressWarnings("LockNotBeforeTry")
class KilledReaderTest {

  private static final Duration TTL = Duration.ofSeconds(4);

  @Test
  void writerIsIn_whenTheSessionExpires() throws Exception {
    try (Scene scene = Scene.set()) {
      RemoteClient a = scene.process(TTL);
      DistributedReadWriteLock lock = scene.clientThatNeverPolls().readWriteLock("k");
      a.call("t1", "read", "k");
      a.call("t2", "read", "k");

      a.process().kill();
      Scene.assertExpiresWithin(TTL, lock.readLock().inspect());

      assertThat(lock.readLock().tryLock()).isTrue();
      lock.readLock().unlock();
      assertThat(lock.writeLock().tryLock(Slack.LONG)).isTrue();
      lock.writeLock().unlock();
      assertThat(scene.lockKeys()).isEmpty();
    }
  }

  @Test
  void writerThatReadOn_isReplaced_whenTheSessionExpires() throws Exception {
    try (Scene scene = Scene.set()) {
      RemoteClient a = scene.process(TTL);
      DistributedReadWriteLock lock = scene.clientThatNeverPolls().readWriteLock("k");
      a.call("t1", "lock", "k");
      a.call("t1", "downgrade", "k");

      a.process().kill();
      Scene.assertExpiresWithin(TTL, lock.readLock().inspect());

      assertThat(lock.readLock().tryLock()).isTrue();
      lock.readLock().unlock();
      assertThat(lock.writeLock().tryLock(Slack.LONG)).isTrue();
      lock.writeLock().unlock();
      assertThat(scene.lockKeys()).isEmpty();
    }
  }

  @Test
  void readerBehindAWaitingWriterThatIsKilled_isIn_whenTheSessionExpires() throws Exception {
    try (Scene scene = Scene.set()) {
      RemoteClient a = scene.process(TTL);
      DistributedReadWriteLock lock = scene.clientThatNeverPolls().readWriteLock("k");
      // A dead waiter is detected by the poll of the waiter behind it.
      DistributedReadWriteLock other = scene.client(TTL).readWriteLock("k");
      lock.readLock().lock();
      a.tell("t1 lock k");
      Scene.awaitQueue(lock.readLock(), 1);
      var reader =
          scene.start(
              () -> {
                other.readLock().lock();
                return other.readLock().isHeldByCurrentThread();
              });
      Scene.awaitQueue(lock.readLock(), 2);

      a.process().kill();

      assertThat(reader.result()).isTrue();
      assertThat(lock.readLock().isHeldByCurrentThread()).isTrue();
    }
  }
}
