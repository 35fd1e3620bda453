package dev.holdfast.benchmarks.contestant;

import java.util.List;
import java.util.function.BiFunction;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RSemaphore;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** Redisson with its defaults and no lease time, so that its watchdog renews locks. */
final class RedissonContestant implements Contestant {

  private final RedissonClient client;
  private final BiFunction<RedissonClient, String, RLock> locks;

  private RedissonContestant(String uri, BiFunction<RedissonClient, String, RLock> locks) {
    Config config = new Config();
    config.useSingleServer().setAddress(uri);
    this.client = Redisson.create(config);
    this.locks = locks;
  }

  static Contestant nonFair(String uri) {
    return new RedissonContestant(uri, RedissonClient::getLock);
  }

  static Contestant fair(String uri) {
    return new RedissonContestant(uri, RedissonClient::getFairLock);
  }

  @Override
  public BenchLock lock(String name) {
    return new JdkLockAdapter(locks.apply(client, name));
  }

  @Override
  public BenchLock readLock(String name) {
    return new JdkLockAdapter(client.getReadWriteLock(name).readLock());
  }

  @Override
  public BenchLock multiLock(List<String> names) {
    return new JdkLockAdapter(
        client.getMultiLock(names.stream().map(client::getLock).toArray(RLock[]::new)));
  }

  @Override
  public BenchLock semaphore(String name, int permits) {
    RSemaphore semaphore = client.getSemaphore(name);
    semaphore.trySetPermits(permits);
    return new TwoCallLock() {
      @Override
      public void acquire() throws InterruptedException {
        semaphore.acquire();
      }

      @Override
      public void release() {
        semaphore.release();
      }
    };
  }

  @Override
  public void close() {
    client.shutdown();
  }
}
