package dev.holdfast.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Credentials;
import dev.holdfast.CredentialsSupplier;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.session.ManualTime;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class CredentialsFetcherTest {

  private final ManualTime time = new ManualTime();
  private final Deque<Runnable> poolTasks = new ArrayDeque<>();

  private CredentialsFetcher fetcher(CredentialsSupplier supplier) {
    return new CredentialsFetcher(supplier, poolTasks::add, time, "redis://cache");
  }

  @Test
  void concurrentFetches_shareOneCall_andLaterFetchCallsSupplierAgain() {
    AtomicInteger count = new AtomicInteger();
    var fetcher = fetcher(() -> Credentials.ofPassword("token-" + count.incrementAndGet()));
    var first = fetcher.fetch();
    var second = fetcher.fetch();
    poolTasks.remove().run();
    var third = fetcher.fetch();
    poolTasks.remove().run();

    assertThat(first).isCompletedWithValue(Credentials.ofPassword("token-1"));
    assertThat(second).isCompletedWithValue(Credentials.ofPassword("token-1"));
    assertThat(third).isCompletedWithValue(Credentials.ofPassword("token-2"));
  }

  @Test
  void hangingSupplier_timesOut_andIsCalledAgain() {
    var fetcher = fetcher(() -> Credentials.ofPassword("token"));
    var hanging = fetcher.fetch().toCompletableFuture();
    time.advance(CredentialsFetcher.TIMEOUT);
    var retry = fetcher.fetch();
    poolTasks.removeLast().run();

    assertThatThrownBy(() -> hanging.getNow(null)).hasMessageContaining("within 10s");
    assertThat(retry).isCompletedWithValue(Credentials.ofPassword("token"));
  }

  @Test
  void hangingSupplier_isInterruptedByThePool_notByTheTimer() {
    List<Boolean> interrupted = new ArrayList<>();
    var fetcher =
        fetcher(() -> {
          time.advance(CredentialsFetcher.TIMEOUT);
          interrupted.add(Thread.interrupted());
          poolTasks.forEach(Runnable::run);
          interrupted.add(Thread.interrupted());
          return Credentials.ofPassword("late");
        });
    fetcher.fetch();
    poolTasks.remove().run();

    assertThat(interrupted).containsExactly(false, true);
  }

  @Test
  void supplierFailure_messagesOmitSecrets() {
    var fetched =
        fetcher(
                () -> {
                  throw new IOException("cannot parse s3cret");
                })
            .fetch()
            .toCompletableFuture();
    poolTasks.remove().run();

    assertThatThrownBy(() -> fetched.getNow(null))
        .cause()
        .isInstanceOf(StoreUnavailableException.class)
        .hasMessageContaining("IOException")
        .hasMessageNotContaining("s3cret")
        .rootCause()
        .hasMessageNotContaining("s3cret");
    assertThat(new Credentials("app", "s3cret").toString()).doesNotContain("s3cret");
  }
}
