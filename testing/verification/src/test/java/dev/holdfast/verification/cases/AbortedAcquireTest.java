package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import dev.holdfast.Permits;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.proxy.MessageMatcher;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.verification.scenario.RedisFixture;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Cuts the connection after each script call of an acquire. Every Redis key left behind must be
 * permanent, or be reachable by the sweep, the background cleanup of abandoned locks. The sweep's
 * index is in the hash {@code {hf:0}:s}, and lists the main key of each lock ({@code :l:}) or
 * semaphore ({@code :m:}). Their queue, waiter and holder keys ({@code q}, {@code w}, {@code h})
 * are found through that key.
 */
class AbortedAcquireTest {

  private static final Duration TTL = Duration.ofSeconds(2);
  private static final Duration WAIT = Duration.ofMillis(300);

  /**
   * Keys that the sweep never removes. The last two hold semaphore capacities, which remain until
   * the semaphore is deleted.
   */
  private static final Set<String> PERMANENT_KEYS =
      Set.of("{hf:0}:s", "{hf:0}:i", "{hf:0}:v", "{hf:0}:g", "{hf:0}:m:free", "{hf:0}:m:held");

  private static final int MAX_SCRIPT_CALLS = 4;

  enum Kind {
    LOCK {
      @Override
      void attempt(LockClient client, String name) throws InterruptedException {
        boolean _ = client.lock(name).tryLock(WAIT);
      }
    },
    FAIR_LOCK {
      @Override
      void attempt(LockClient client, String name) throws InterruptedException {
        boolean _ = client.fairLock(name).tryLock(WAIT);
      }
    },
    READ_LOCK {
      @Override
      void attempt(LockClient client, String name) throws InterruptedException {
        DistributedReadWriteLock lock = client.readWriteLock(name);
        boolean _ = lock.readLock().tryLock(WAIT);
      }
    },
    DOWNGRADE {
      @Override
      void attempt(LockClient client, String name) throws InterruptedException {
        DistributedReadWriteLock lock = client.readWriteLock(name);
        if (lock.writeLock().tryLock(WAIT)) {
          lock.readLock().lock();
          lock.writeLock().unlock();
        }
      }
    },
    SEMAPHORE {
      @Override
      void attempt(LockClient client, String name) throws InterruptedException {
        Optional<Permits> _ = client.semaphore(name).tryAcquire(1, WAIT);
      }
    };

    /** Tries to acquire, and does not release. */
    abstract void attempt(LockClient client, String name) throws InterruptedException;
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  @CiCases("LOCK")
  void connectionIsCutAfterEachCall_theSweepCanFindEveryKey(Kind kind) throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      LockClient holder = fixture.client(Duration.ofSeconds(60));
      holder.lock("held").lock();
      holder.semaphore("free").trySetPermits(MAX_SCRIPT_CALLS + 1);
      holder.semaphore("held").trySetPermits(1);
      assertThat(holder.semaphore("held").tryAcquire()).isPresent();
      for (int n = 1; n <= MAX_SCRIPT_CALLS; n++) {
        TcpProxy network = fixture.network();
        LockClient client = fixture.client(network, TTL);
        network.cutAfter(MessageMatcher.command("EVALSHA").nth(n));
        for (String name : List.of("free", "held")) {
          try {
            kind.attempt(client, name);
          } catch (HoldfastException | IllegalMonitorStateException expected) {
            // The attempt may fail; only the keys that it leaves matter.
          }
          assertIndexed(fixture);
        }
        network.refuse();
        network.cut();
        assertIndexed(fixture);
      }
    }
  }

  private static void assertIndexed(RedisFixture fixture) {
    try (RawRedis raw = fixture.server().raw()) {
      // Read the keys and the index in one transaction, because the client may still be cleaning
      // up.
      raw.command("MULTI");
      raw.command("KEYS", "*");
      raw.command("HKEYS", "{hf:0}:s");
      List<?> snapshot = (List<?>) raw.command("EXEC");
      List<?> keys = (List<?>) snapshot.get(0);
      assertThat(keys).isNotEmpty();
      for (Object key : keys) {
        if (!PERMANENT_KEYS.contains(key.toString())) {
          String indexedKey =
              key.toString().replaceFirst(":[qwh]:", ":l:").replaceFirst(":m[qwh]:", ":m:");
          assertThat((List<?>) snapshot.get(1)).map(String::valueOf).contains(indexedKey);
        }
      }
    }
  }
}
