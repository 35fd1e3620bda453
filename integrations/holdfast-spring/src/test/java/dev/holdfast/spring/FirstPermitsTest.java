package dev.holdfast.spring;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedSemaphore;
import dev.holdfast.LockClient;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import reactor.core.publisher.Mono;

/** Tests the calls that arrive before their semaphore's total is set. */
class FirstPermitsTest {

  private static final int CALLS = 50;

  @EnableLocked
  static class Exports {
    @Locked(name = "export", permits = "2", waitFor = "2m")
    public Mono<String> run() {
      return Mono.just("done");
    }

    @Locked(name = "ordered", permits = "1", waitFor = "2m")
    public Mono<Void> ordered(Runnable work) {
      return Mono.fromRunnable(work);
    }

    @Locked(name = "#{#name}", permits = "2", waitFor = "0")
    public void named(String name) {}
  }

  private final LockClient client = LockClient.connect("memory://" + UUID.randomUUID());
  private final AtomicInteger attempts = new AtomicInteger();

  /** Holds back each attempt to set the total, and determines whether it fails. */
  private volatile CompletableFuture<Boolean> storeAnswers = new CompletableFuture<>();

  private final AnnotationConfigApplicationContext context = start();

  private AnnotationConfigApplicationContext start() {
    MethodInterceptor delay =
        call -> {
          if (call.getMethod().getName().equals("trySetPermits")) {
            attempts.incrementAndGet();
            if (!storeAnswers.get(1, MINUTES)) {
              throw new IllegalStateException("no answer");
            }
          }
          return call.proceed();
        };
    MethodInterceptor decorate =
        call -> {
          Object result = call.proceed();
          return result instanceof DistributedSemaphore semaphore
              ? proxy(DistributedSemaphore.class, semaphore, delay)
              : result;
        };
    var started = new AnnotationConfigApplicationContext();
    started.getBeanFactory().registerSingleton("client", proxy(LockClient.class, client, decorate));
    started.register(Exports.class);
    started.refresh();
    return started;
  }

  private static <T> T proxy(Class<T> type, T target, MethodInterceptor advice) {
    ProxyFactory factory = new ProxyFactory(type, advice);
    factory.setTarget(target);
    return type.cast(factory.getProxy());
  }

  @AfterEach
  void stop() {
    try (client) {
      context.close();
    }
  }

  private List<String> burst(boolean answered) {
    storeAnswers = new CompletableFuture<>();
    Mono<String> call =
        context.getBean(Exports.class).run().onErrorResume(it -> Mono.just(it.getMessage()));
    List<CompletableFuture<String>> calls = Stream.generate(call::toFuture).limit(CALLS).toList();
    storeAnswers.complete(answered);
    return calls.stream().map(it -> it.orTimeout(2, MINUTES).join()).toList();
  }

  @Test
  void totalInUse_isRemembered_whileManyOtherNamesPass() {
    storeAnswers.complete(true);
    Exports exports = context.getBean(Exports.class);
    int others = 10_001;

    for (int i = 0; i < others; i++) {
      exports.named("frequent");
      exports.named("other" + i);
    }
    exports.named("frequent");
    exports.named("other" + (others - 2));
    assertThat(attempts).hasValue(others + 1);

    exports.named("other0");
    assertThat(attempts).as("the oldest was evicted").hasValue(others + 2);
  }

  @Test
  void callsShareOneAttemptToSetTheTotal_andLaterCallsRepeatAFailedOne() {
    assertThat(burst(false)).containsOnly("no answer");
    assertThat(attempts).hasValue(1);

    assertThat(burst(true)).containsOnly("done");
    assertThat(attempts).hasValue(2);
    assertThat(client.semaphore("export").availablePermits()).isEqualTo(2);
  }

  @Test
  void callsThatAwaitTheTotal_keepTheirOrder() {
    List<Integer> order = new CopyOnWriteArrayList<>();
    Exports exports = context.getBean(Exports.class);
    var calls =
        IntStream.range(0, 20)
            .mapToObj(i -> exports.ordered(() -> order.add(i)).toFuture())
            .toList();

    storeAnswers.complete(true);

    calls.forEach(it -> it.orTimeout(2, MINUTES).join());
    assertThat(order).hasSize(20).isSorted();
  }
}
