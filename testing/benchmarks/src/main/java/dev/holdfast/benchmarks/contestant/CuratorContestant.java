package dev.holdfast.benchmarks.contestant;

import java.net.URI;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.ExponentialBackoffRetry;

/** Curator's {@link InterProcessMutex}, with default timeouts and one session per JVM. */
final class CuratorContestant implements Contestant {

  private final CuratorFramework client;

  CuratorContestant(String uri) {
    client =
        CuratorFrameworkFactory.newClient(
            URI.create(uri).getAuthority(), new ExponentialBackoffRetry(1_000, 3));
    client.start();
  }

  @Override
  public BenchLock lock(String name) {
    InterProcessMutex mutex = new InterProcessMutex(client, "/curator/" + name);
    return new TwoCallLock() {
      @Override
      public void acquire() throws Exception {
        mutex.acquire();
      }

      @Override
      public void release() throws Exception {
        mutex.release();
      }
    };
  }

  @Override
  public void close() {
    client.close();
  }
}
