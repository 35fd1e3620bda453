package dev.holdfast.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.spring.Locked;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ApplicationEventMulticaster;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import reactor.core.publisher.Mono;

/** Closing the context never releases a lock that is in use. */
class ContextShutdownTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final String store = "memory://" + UUID.randomUUID();
  private final LockClient other = LockClient.connect(store);

  static class Work {
    @Locked("stage")
    public CompletableFuture<String> stage(CompletableFuture<String> work) {
      return work;
    }

    @Locked("mono")
    public Mono<String> mono(Mono<String> work) {
      return work;
    }

    @Locked(name = "job", atLeast = "1h")
    public Mono<String> job() {
      return Mono.just("done");
    }
  }

  @AfterEach
  void close() {
    other.close();
  }

  private ApplicationContextRunner runner(String timeout) {
    return TestContexts.runner()
        .withBean(Work.class)
        .withPropertyValues("holdfast.url=" + store, "holdfast.shutdown-timeout=" + timeout);
  }

  private static Future<Boolean> beginClosing(ConfigurableApplicationContext context) {
    FutureTask<Boolean> closed = new FutureTask<>(context::close, true);
    Thread thread = new Thread(closed);
    thread.start();
    await()
        .atMost(TIMEOUT)
        .until(() -> closed.isDone() || thread.getState() == Thread.State.TIMED_WAITING);
    return closed;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shutdown_waitsForProgrammaticHolder(boolean customClientBean) {
    ApplicationContextRunner runner = runner("1h");
    (customClientBean ? runner.withBean(LockClient.class, () -> LockClient.connect(store)) : runner)
        .run(context -> {
          Lease lease = TestContexts.client(context).lock("k").acquire(TIMEOUT);
          Future<Boolean> closed = beginClosing(context);
          assertThat(other.lock("k").tryLock()).isFalse();
          lease.close();
          assertThat(closed).succeedsWithin(TIMEOUT);
        });
  }

  @Test
  void shutdown_allowsNestedReactiveCalls_andDoesNotWaitForMinimumHold() {
    runner("1h")
        .run(context -> {
          Work bean = context.getBean(Work.class);
          CompletableFuture<String> work = new CompletableFuture<>();
          CompletableFuture<String> result =
              bean.mono(Mono.fromFuture(work).then(bean.job())).toFuture();
          await().atMost(TIMEOUT).until(() -> work.getNumberOfDependents() > 0);
          Future<Boolean> closed = beginClosing(context);
          work.complete("first");
          assertThat(result).succeedsWithin(TIMEOUT);
          assertThat(closed).succeedsWithin(TIMEOUT);
          assertThat(other.list("*")).hasSize(1);
          assertThat(other.lock("job").isLocked()).isTrue();
        });
  }

  @Test
  void callsThatOutlastTheTimeout_areReportedLost_andNotReleased() {
    runner("10ms")
        .run(context -> {
          CompletableFuture<String> work = new CompletableFuture<>();
          CompletableFuture<String> mono =
              context.getBean(Work.class).mono(Mono.fromFuture(work)).toFuture();
          await().atMost(TIMEOUT).until(() -> work.getNumberOfDependents() > 0);
          CompletableFuture<String> stage = context.getBean(Work.class).stage(work);
          context.close();

          assertThat(other.list("*")).hasSize(2);
          work.complete("late");
          for (CompletableFuture<String> call : List.of(stage, mono)) {
            assertThat(call)
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .withRootCauseInstanceOf(LockLostException.class);
          }
        });
  }

  static class Cleanup {
    final List<String> results = new ArrayList<>();

    @Locked("cleanup")
    public List<String> results() {
      return results;
    }
  }

  record LastCall(Cleanup cleanup) implements DisposableBean {
    @Override
    public void destroy() {
      cleanup.results().add("locked");
    }
  }

  @Test
  void destroyMethod_canLock_evenIfEventsAreDeliveredLate() {
    var events = new SimpleApplicationEventMulticaster();
    events.setTaskExecutor(neverRuns -> {});
    runner("1h")
        .withBean("applicationEventMulticaster", ApplicationEventMulticaster.class, () -> events)
        .withBean(Cleanup.class)
        .withBean(LastCall.class)
        .run(context -> {
          List<String> results = context.getBean(Cleanup.class).results();
          context.close();
          assertThat(results).containsExactly("locked");
        });
  }

  @Test
  void clientWithoutADestroyMethod_staysOpen() {
    runner("1h")
        .withBean(LockClient.class, () -> other, bean -> bean.setDestroyMethodName(""))
        .run(context -> assertThat(context).hasNotFailed());
    assertThat(other.lock("k").tryLock()).isTrue();
  }
}
