package dev.holdfast.redis.crash;

import static dev.holdfast.redis.crash.Deployment.TAG;
import static dev.holdfast.redis.crash.Deployment.WAIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockView;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A client that waits for every lock of another, and notes whether that one still held it. */
final class Rival {

  private final LockClient client;
  private final List<Claim> claims;

  private record Claim(Lease held, long token, CompletableFuture<Takeover> takeover) {}

  private record Takeover(long token, boolean overlapped) {}

  /** Sends the requests. */
  Rival(LockClient client, List<Lease> leases) {
    this.client = client;
    this.claims = leases.stream().map(held -> claim(client, held)).toList();
  }

  private static Claim claim(LockClient client, Lease held) {
    return new Claim(
        held,
        held.fencingToken(),
        client
            .lock(held.name())
            .acquireAsync(WAIT)
            .thenApply(granted -> new Takeover(granted.fencingToken(), held.isHeld())));
  }

  /** Asserts that, once grants have resumed, the server lists each holder ahead of the rival. */
  void assertWaitsBehindEveryHolder() throws InterruptedException {
    client.lock(TAG + "free").acquire(WAIT).close();
    for (Claim claim : claims) {
      String name = claim.held().name();
      LockView view =
          await()
              .atMost(WAIT)
              .pollDelay(Duration.ZERO)
              .until(
                  client.lock(name)::inspect,
                  seen -> claim.takeover().isDone() || !seen.queue().isEmpty());
      assertThat(claim.takeover()).as("the rival's request for %s", name).isNotDone();
      assertThat(view.holders())
          .as(name)
          .extracting(LockView.Holder::fencingToken)
          .containsExactly(claim.token());
      assertThat(claim.held().isHeld()).as(name).isTrue();
      assertThat(claim.held().fencingToken()).as(name).isEqualTo(claim.token());
    }
  }

  /** Asserts that the rival gets each lock, after its lease has ended and with a higher token. */
  void assertSucceedsEveryHolder() {
    for (Claim claim : claims) {
      String name = claim.held().name();
      Takeover takeover = claim.takeover().join();
      assertThat(takeover.overlapped()).as("two holders of %s", name).isFalse();
      assertThat(takeover.token()).as(name).isGreaterThan(claim.token());
    }
  }
}
