package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.testing.process.LiveThreads;
import dev.holdfast.verification.scenario.BackgroundTask;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Closing a client while it renews its session does not hang, and leaks no thread. */
@Tag("slow")
class CloseDuringRenewalTest {

  private static final int CLIENTS = 40;
  private static final int CONCURRENT_CLIENTS = 8;

  @Test
  void closeAtAnyPointOfARenewal_returns() throws Exception {
    List<String> threadsBefore = LiveThreads.named("holdfast-");
    try (RedisFixture fixture = RedisFixture.create()) {
      String uri = fixture.server().uri();
      for (int i = 0; i < CLIENTS; i += CONCURRENT_CLIENTS) {
        List<BackgroundTask<Boolean>> closing = new ArrayList<>();
        for (int j = 0; j < CONCURRENT_CLIENTS; j++) {
          String name = "k" + (i + j);
          LockClient client = LockClient.builder(uri).sessionTtl(Duration.ofSeconds(1)).connect();
          client.lock(name).acquire(TestTimeouts.LONG).close();
          Duration delay = Duration.ofMillis(ThreadLocalRandom.current().nextLong(1_200));
          closing.add(fixture.start(() -> closeAfter(delay, client)));
        }
        for (BackgroundTask<Boolean> task : closing) {
          assertThat(task.result()).isTrue();
        }
      }
    }
    await()
        .atMost(TestTimeouts.LONG)
        .untilAsserted(() -> assertThat(LiveThreads.named("holdfast-")).isSubsetOf(threadsBefore));
  }

  private static boolean closeAfter(Duration time, LockClient client) {
    RedisFixture.sleep(time);
    client.close();
    return true;
  }
}
