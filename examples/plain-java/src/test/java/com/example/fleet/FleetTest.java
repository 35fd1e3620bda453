package com.example.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RedisServer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two clients of one Redis server stand in for two processes. */
@Timeout(value = 2, unit = TimeUnit.MINUTES)
class FleetTest {

  private static final int CALLS = 40;

  private final ExecutorService threads = Executors.newFixedThreadPool(8);
  private RedisServer redis;
  private List<LockClient> clients;

  @BeforeEach
  void start() {
    redis = RedisServer.start();
    // Otherwise, a restart would pause grants for 33 s.
    String address = redis.uri() + "?longestTtl=0s";
    clients = List.of(LockClient.connect(address), LockClient.connect(address));
  }

  @AfterEach
  void stop() {
    threads.shutdownNow();
    clients.forEach(LockClient::close);
    redis.close();
  }

  private <T> List<Future<T>> callConcurrently(List<Callable<T>> taskPerClient) throws Exception {
    return threads.invokeAll(
        IntStream.range(0, CALLS).mapToObj(i -> taskPerClient.get(i % 2)).toList());
  }

  @Test
  void invoiceNumbers_haveNoGapsOrDuplicates(@TempDir Path folder) throws Exception {
    Path file = folder.resolve("last-invoice");
    InvoiceNumbers one = new InvoiceNumbers(clients.get(0), file);
    InvoiceNumbers other = new InvoiceNumbers(clients.get(1), file);
    List<Long> numbers = new ArrayList<>();
    for (Future<Long> number : callConcurrently(List.<Callable<Long>>of(one::next, other::next))) {
      numbers.add(number.get());
    }
    assertThat(numbers)
        .containsExactlyInAnyOrderElementsOf(LongStream.rangeClosed(1, CALLS).boxed().toList());
  }

  @Test
  void feed_isReadByTheLeader_untilTheFollowerTakesOver() {
    AtomicInteger first = new AtomicInteger();
    AtomicInteger second = new AtomicInteger();
    Future<?> leader = threads.submit(new FeedReader(clients.get(0), token -> read(first)));
    await().until(() -> first.get() > 0);
    threads.submit(new FeedReader(clients.get(1), token -> read(second)));
    int before = first.get();
    await().until(() -> first.get() > before + 10);
    assertThat(second).hasValue(0);
    leader.cancel(true);
    await().until(() -> second.get() > 0);
  }

  private static void read(AtomicInteger count) throws InterruptedException {
    Thread.sleep(10);
    count.incrementAndGet();
  }

  @Test
  void partner_getsAtMostThreeConcurrentCalls_alsoAfterAnEmptyRestart() throws Exception {
    PartnerCalls one = new PartnerCalls(clients.get(0));
    PartnerCalls other = new PartnerCalls(clients.get(1));
    assertAtMostThreeConcurrentCalls(one, other);
    redis.restartWithoutData();
    assertAtMostThreeConcurrentCalls(one, other);
  }

  private void assertAtMostThreeConcurrentCalls(PartnerCalls one, PartnerCalls other)
      throws Exception {
    AtomicInteger concurrentCalls = new AtomicInteger();
    Callable<Integer> request =
        () -> {
          int now = concurrentCalls.incrementAndGet();
          Thread.sleep(10);
          concurrentCalls.decrementAndGet();
          return now;
        };
    for (Future<Integer> call :
        callConcurrently(
            List.<Callable<Integer>>of(() -> one.call(request), () -> other.call(request)))) {
      assertThat(call.get()).isLessThanOrEqualTo(3);
    }
  }
}
