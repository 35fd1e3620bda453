package dev.holdfast.shedlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import java.time.Duration;
import net.javacrumbs.shedlock.test.support.AbstractExtensibleLockProviderIntegrationTest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** ShedLock's own provider tests. A second client inspects the lock state in the store. */
abstract class ProviderContract extends AbstractExtensibleLockProviderIntegrationTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final LockClient client;
  private final LockClient observer;

  ProviderContract(String uri) {
    client = LockClient.connect(uri);
    observer = LockClient.connect(uri);
  }

  @AfterEach
  void disconnect() {
    client.close();
    observer.close();
  }

  @Override
  protected HoldfastLockProvider getLockProvider() {
    return new HoldfastLockProvider(client, "jobs");
  }

  /** The same as ShedLock's test, but tolerates a timer that is more than 100 ms late. */
  @Override
  @Test
  public void shouldLockAtLeastFor() throws InterruptedException {
    doTestShouldLockAtLeastFor(2_000);
  }

  @Override
  protected void assertLocked(String name) {
    assertThat(observer.lock("jobs:" + name).isLocked()).isTrue();
  }

  @Override
  protected void assertUnlocked(String name) {
    // A lock that times out is released asynchronously.
    await().atMost(TIMEOUT).until(() -> !observer.lock("jobs:" + name).isLocked());
  }
}
