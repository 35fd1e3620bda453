package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Locks with the same names as application keys work, and leave those keys intact. */
class ApplicationKeysTest {

  @Test
  void locksNamedLikeApplicationKeys_leaveThemIntact() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      LockClient client = fixture.client(Duration.ofSeconds(30));
      RawRedis raw = fixture.raw();
      raw.command("SET", "order:1", "text");
      raw.command("HSET", "order:2", "field", "value");

      List<String> names = List.of("order:1", "order:2");
      for (String name : names) {
        client.lock(name).run(TestTimeouts.LONG, lease -> assertThat(lease.isHeld()).isTrue());
        client.fairLock(name).run(TestTimeouts.LONG, lease -> assertThat(lease.isHeld()).isTrue());
        useOtherPrimitives(client, name);
      }
      DistributedLock both = client.multiLock(names.stream().map(client::lock).toList());
      both.run(TestTimeouts.LONG, lease -> assertThat(lease.isHeld()).isTrue());

      assertThat(raw.command("GET", "order:1")).isEqualTo("text");
      assertThat(raw.command("HGETALL", "order:2")).isEqualTo(List.of("field", "value"));
      assertThat(fixture.lockKeys()).isEmpty();
    }
  }

  private static void useOtherPrimitives(LockClient client, String name) throws Exception {
    DistributedReadWriteLock lock = client.readWriteLock(name);
    lock.readLock().acquire(TestTimeouts.LONG).close();
    lock.writeLock().acquire(TestTimeouts.LONG).close();
    assertThat(client.semaphore(name).trySetPermits(1)).isTrue();
    client.semaphore(name).acquire(1, TestTimeouts.LONG).close();
    assertThat(client.semaphore(name).delete()).isTrue();
    assertThat(client.countDownLatch(name).trySetCount(1)).isTrue();
    client.countDownLatch(name).countDown();
    assertThat(client.countDownLatch(name).await(TestTimeouts.LONG)).isTrue();
  }
}
