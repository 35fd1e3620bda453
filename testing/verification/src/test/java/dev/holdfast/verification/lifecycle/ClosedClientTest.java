package dev.holdfast.verification.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.CiCases;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** When {@code close()} returns, the threads of the client and its driver have ended. */
class ClosedClientTest {

  private static final Duration WAIT = Duration.ofSeconds(60);
  private static final int CLIENTS = 5;

  /** Threads that a library shares among all its users. */
  private static final String SHARED_THREADS =
      "(globalEventExecutor|PostgreSQL-JDBC-|mysql-cj-abandoned-|ForkJoinPool).*";

  @ParameterizedTest
  @EnumSource
  @CiCases("POSTGRESQL")
  @Tag("slow")
  void close_endsAllThreads(Store store) throws Exception {
    try (Store.Servers servers = store.start()) {
      // Threads inherit their group, which tells them from those of other tests.
      ThreadGroup group = new ThreadGroup("application");
      Callable<List<String>> application =
          () -> {
            List<String> survivors = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
              try (LockClient client = LockClient.connect(servers.uri("timeout=10s"))) {
                client.lock("a").acquireAsync(WAIT).get().close();
              }
              survivors.addAll(otherThreadsOf(group));
            }
            return survivors;
          };
      FutureTask<List<String>> result = new FutureTask<>(application);
      new Thread(group, result, "application").start();

      assertThat(result.get()).isEmpty();
    }
  }

  private static List<String> otherThreadsOf(ThreadGroup group) {
    Thread[] threads = new Thread[256];
    group.enumerate(threads);
    return Arrays.stream(threads)
        .filter(Objects::nonNull)
        .filter(thread -> thread.isAlive() && !thread.equals(Thread.currentThread()))
        .map(Thread::getName)
        .filter(name -> !name.matches(SHARED_THREADS))
        .toList();
  }

  @Test
  void close_fromACallback_whileAnotherIsBlocked_returns() throws Exception {
    LockClient client = LockClient.connect("memory://closed-client");
    CompletableFuture<Boolean> blocked = new CompletableFuture<>();
    Lease first = client.lock("a").acquire(WAIT);
    Lease second = client.lock("b").acquire(WAIT);
    CompletableFuture<Void> closed =
        client.lock("b").acquireAsync(WAIT).thenAccept(Lease::close).thenRun(client::close);
    CompletableFuture<Void> waitingForClose =
        client
            .lock("a")
            .acquireAsync(WAIT)
            .thenAccept(Lease::close)
            .thenRun(() -> {
              blocked.complete(true);
              closed.join();
            });
    first.close();
    blocked.get();

    second.close();

    assertThat(waitingForClose).succeedsWithin(WAIT);
  }
}
