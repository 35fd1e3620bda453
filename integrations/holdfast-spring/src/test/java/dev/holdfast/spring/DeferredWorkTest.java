package dev.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.testing.LogCapture;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.SubmissionPublisher;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.reactivestreams.Publisher;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Results whose work runs after the method returns. The types of Kotlin, Spring MVC, RxJava and
 * Mutiny are tested in holdfast-kotlin.
 */
class DeferredWorkTest {

  private static final String STORE = "memory://deferred-work";

  static class Returns<T> {
    @Locked("x")
    public @Nullable T run() {
      return null;
    }
  }

  static class OfCallable extends Returns<Callable<String>> {}

  static class OfPublisher extends Returns<Publisher<String>> {}

  static class OfJdkPublisher extends Returns<SubmissionPublisher<String>> {}

  static class OfOptionalFuture extends Returns<Optional<CompletableFuture<String>>> {}

  static class FutureOfFlux {
    @Locked("x")
    public CompletableFuture<Flux<String>> run() {
      return new CompletableFuture<>();
    }
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        OfCallable.class,
        OfPublisher.class,
        OfJdkPublisher.class,
        OfOptionalFuture.class,
        FutureOfFlux.class
      })
  void workAfterTheRelease_failsStartup(Class<?> bean) {
    assertThatThrownBy(() -> TestApplication.start(STORE, bean).close())
        .isInstanceOf(LockedDeclarationException.class)
        .hasMessageStartingWith(bean.getSimpleName() + ".run(")
        .hasMessageContaining("would run after the lock is released");
  }

  record Task(String id) implements Callable<String> {
    @Override
    public String call() {
      return id;
    }
  }

  static class Ambiguous {
    @Locked("x")
    public Stream<String> stream() {
      return Stream.of("a");
    }

    @Locked("x")
    public Task claim() {
      return new Task("a");
    }

    @Locked("x")
    public Object hidden() {
      return Mono.just("a");
    }
  }

  @Test
  void ambiguousResults_keepWorking_withOneWarningEach() {
    try (var warnings = LogCapture.of("dev.holdfast.spring.report");
        var context = TestApplication.start(STORE, Ambiguous.class)) {
      assertThat(warnings.messages()).singleElement().asString().startsWith("Ambiguous.stream()");
      Ambiguous bean = context.getBean(Ambiguous.class);
      for (int i = 0; i < 2; i++) {
        assertThat(bean.stream()).containsExactly("a");
        assertThat(bean.claim().call()).isEqualTo("a");
        assertThat(bean.hidden()).isInstanceOf(Mono.class);
      }
      assertThat(warnings.messages()).hasSize(2).last().asString().startsWith("Ambiguous.hidden()");
    }
  }

  @EnableAsync
  static class Background {
    @Async
    @Locked("x")
    public Future<Boolean> run(@Nullable Lease lease) {
      // The work runs at the last possible moment: when its result is awaited.
      return new FutureTask<>(lease::isHeld) {
        @Override
        public Boolean get() throws InterruptedException, ExecutionException {
          run();
          return super.get();
        }
      };
    }
  }

  @Test
  void plainFutureOfAsyncMethod_isHeldToItsEnd() throws Exception {
    try (var context = TestApplication.start(STORE, Background.class)) {
      assertThat(context.getBean(Background.class).run(null).get()).isTrue();
    }
  }
}
