package dev.holdfast.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.session.ManualTime;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests, in virtual time, when an acquisition fails if the store does not respond. */
class UnresponsiveStoreTest {

  private final ManualTime time = new ManualTime();

  @ParameterizedTest
  @CsvSource({"0, 2000", "1000, 2000", "5000, 5000"})
  void callsTimeOut_acquisitionFailsAtItsDeadlineOrTheFirstTimeout(
      long waitMillis, long expectedFailureMillis) {
    assertFailsAt(
        waitMillis,
        expectedFailureMillis,
        () -> {
          CompletableFuture<Void> call = new CompletableFuture<>();
          var _ =
              time.schedule(
                  () -> call.completeExceptionally(new TimeoutException()),
                  Duration.ofSeconds(2).toNanos());
          return call;
        });
  }

  @ParameterizedTest
  @CsvSource({"0, 4500", "1000, 5500"})
  void callNeverEnds_acquisitionFailsAfterTheResponseWindow(
      long waitMillis, long expectedFailureMillis) {
    assertFailsAt(waitMillis, expectedFailureMillis, CompletableFuture::new);
  }

  private void assertFailsAt(
      long waitMillis, long expectedFailureMillis, Supplier<CompletableFuture<Void>> call) {
    LockClient client =
        InterceptedClients.client(
            "silent-" + waitMillis + "-" + expectedFailureMillis,
            Duration.ofMinutes(10),
            answer -> call.get().thenCompose(arrived -> answer),
            time,
            time,
            List.of());
    CompletableFuture<Lease> lease = client.lock("k").acquireAsync(Duration.ofMillis(waitMillis));

    time.advance(Duration.ofMillis(expectedFailureMillis - 1));
    assertThat(lease).isNotDone();
    time.advance(Duration.ofMillis(1));

    assertThatThrownBy(() -> lease.getNow(null))
        .hasCauseInstanceOf(StoreUnavailableException.class);
  }
}
