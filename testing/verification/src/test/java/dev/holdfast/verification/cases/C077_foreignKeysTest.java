package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.verification.scenario.Scene;
import dev.holdfast.verification.scenario.Slack;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** C077: locks named like keys of the application work, and leave those keys alone. */
class C077_foreignKeysTest {

  @Test
  void locksNamedLikeData_leaveItAlone() throws Exception {
    try (Scene scene = Scene.set()) {
      LockClient client = scene.client(Duration.ofSeconds(30));
      RawRedis raw = scene.raw();
      raw.command("SET", "order:1", "text");
      raw.command("HSET", "order:2", "field", "value");

      List<String> names = List.of("order:1", "order:2");
      for (String name : names) {
        client.lock(name).run(Slack.LONG, lease -> assertThat(lease.isHeld()).isTrue());
        client.fairLock(name).run(Slack.LONG, lease -> assertThat(lease.isHeld()).isTrue());
        useOthers(client, name);
      }
      DistributedLock both = client.multiLock(names.stream().map(client::lock).toList());
      both.run(Slack.LONG, lease -> assertThat(lease.isHeld()).isTrue());

      assertThat(raw.command("GET", "order:1")).isEqualTo("text");
      assertThat(raw.command("HGETALL", "order:2")).isEqualTo(List.of("field", "value"));
      assertThat(scene.lockKeys()).isEmpty();
    }
  }

  /** What else can have a name. */
  private static void useOthers(LockClient client, String name) throws Exception {
    DistributedReadWriteLock lock = client.readWriteLock(name);
    lock.readLock().acquire(Slack.LONG).close();
    lock.writeLock().acquire(Slack.LONG).close();
    assertThat(client.semaphore(name).trySetPermits(1)).isTrue();
    client.semaphore(name).acquire(1, Slack.LONG).close();
    assertThat(client.semaphore(name).delete()).isTrue();
    assertThat(client.countDownLatch(name).trySetCount(1)).isTrue();
    client.countDownLatch(name).countDown();
    assertThat(client.countDownLatch(name).await(Slack.LONG)).isTrue();
  }
}
