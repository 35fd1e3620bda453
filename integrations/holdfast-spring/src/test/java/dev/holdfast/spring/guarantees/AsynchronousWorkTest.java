package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.reactive.DisconnectFilter;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.scheduling.annotation.Async;
import org.springframework.web.server.WebFilter;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A lock lasts exactly as long as the work behind a future or a publisher. */
class AsynchronousWorkTest extends LockFixture {
  static class Service {
    @Locked("a")
    public CompletionStage<String> stage(Supplier<CompletableFuture<String>> work) {
      return work.get().minimalCompletionStage();
    }

    @Locked("a")
    @Async
    public Future<String> plainFuture(Future<String> work) {
      return work;
    }

    @Locked("a")
    public Mono<String> mono(Supplier<Mono<String>> work) {
      return work.get();
    }

    @Locked("a")
    public Flux<String> flux(Supplier<Flux<String>> work) {
      return work.get();
    }

    @Locked("a")
    public Mono<Long> token(Lease lease) {
      return Mono.just(lease.fencingToken());
    }

    @Locked(name = "#{#name}", atLeast = "1h")
    public Mono<String> job(String name, Mono<String> work) {
      return work;
    }
  }

  private Service service;
  private CompletableFuture<String> work;
  private volatile Lease held;

  @BeforeAll
  void startApplication() {
    start(interceptions.wrap(LockClient.class, client), Service.class);
    service = context.getBean(Service.class);
  }

  /** Returns the caller's result once the work is under way. */
  private CompletableFuture<String> begin(String kind) {
    work = new CompletableFuture<>();
    Supplier<CompletableFuture<String>> method =
        () -> {
          held = lease();
          return work;
        };
    CompletableFuture<String> result =
        switch (kind) {
          case "stage" -> service.stage(method).toCompletableFuture();
          case "mono" -> service.mono(() -> Mono.fromFuture(method.get())).toFuture();
          default ->
              service
                  .flux(() -> Flux.just("first").concatWith(Mono.fromFuture(method.get())))
                  .last()
                  .toFuture();
        };
    until(() -> work.getNumberOfDependents() > 0);
    assertThat(held.isHeld()).isTrue();
    return result;
  }

  @ParameterizedTest
  @ValueSource(strings = {"stage", "mono", "flux"})
  void failedWork_releasesTheLock_andFailsTheResult(String kind) {
    var result = begin(kind);

    work.completeExceptionally(new IOException("work failed"));

    assertThatThrownBy(result::get).hasRootCauseMessage("work failed");
    assertThat(isLocked("a")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"stage", "mono", "flux"})
  void lostLock_failsTheResult(String kind) {
    var result = begin(kind);

    lose(held);
    work.complete("done");

    assertThatThrownBy(result::get).hasRootCauseInstanceOf(LockLostException.class);
  }

  @Test
  void callerThatTimesOut_leavesTheLockToTheRunningWork() {
    begin("stage").completeExceptionally(new TimeoutException());

    assertThat(held.isHeld()).isTrue();
    work.complete("done");
  }

  @Test
  void stageThatCannotBeCancelled_keepsTheLockUntilItCompletes() {
    begin("stage").cancel(true);

    assertThat(held.isHeld()).isTrue();
    work.complete("done");
  }

  @Test
  void plainFuture_isAwaitedUnderTheLock() {
    FutureTask<String> runsWhenAwaited =
        new FutureTask<>(() -> isLocked("a") ? "locked" : "free") {
          @Override
          public String get() throws InterruptedException, ExecutionException {
            run();
            return super.get();
          }

          @Override
          public String get(long timeout, TimeUnit unit)
              throws InterruptedException, ExecutionException {
            return get();
          }
        };

    assertThat(service.plainFuture(runsWhenAwaited)).succeedsWithin(TIMEOUT).isEqualTo("locked");
  }

  @Test
  void eachSubscription_getsItsOwnLease() {
    assertThat(service.token(null).repeat(1).collectList().block(TIMEOUT))
        .hasSize(2)
        .doesNotHaveDuplicates();
  }

  @Test
  void cancelledWaiter_leavesTheQueue() throws Exception {
    try (Lease holder = other.lock("a").acquire(TIMEOUT)) {
      CompletableFuture<Lease> request = client.lock("a").acquireAsync(Duration.ofHours(1));
      interceptions.onNext("acquireAsync", call -> request);

      service.mono(Mono::never).subscribe().dispose();

      assertThat(request).isCancelled();
      assertThat(holder.isHeld()).isTrue();
    }
  }

  /** Lets the grant arrive just before the cancellation takes effect. */
  private void grantOnCancel(Lease lease) {
    interceptions.onNext(
        "acquireAsync",
        call ->
            new CompletableFuture<Lease>() {
              @Override
              public boolean cancel(boolean interrupt) {
                complete(lease);
                return false;
              }
            });
  }

  @Test
  void grantThatOvertakesTheCancellation_isReleased() throws Exception {
    grantOnCancel(client.lock("a").acquire(TIMEOUT));

    service.mono(Mono::never).subscribe().dispose();

    until(() -> !isLocked("a"));
  }

  @Test
  void jobCancelledBeforeItRan_givesUpItsMinimumHold() throws Exception {
    grantOnCancel(client.lock("a").atLeast(Duration.ofHours(1)).acquire(TIMEOUT));

    service.job("a", Mono.never()).subscribe().dispose();

    until(() -> !isLocked("a"));
  }

  @Test
  void jobThatFailed_keepsItsMinimumHold() {
    assertThatThrownBy(service.job("failed", Mono.fromRunnable(LockFixture::failWork))::block)
        .hasMessage("work failed");

    assertThat(isLocked("failed")).isTrue();
  }

  @Test
  void cancellationWhileTheMethodRuns_releasesOnlyWhenItReturns() throws Exception {
    CompletableFuture<Lease> grant = new CompletableFuture<>();
    interceptions.onNext("acquireAsync", call -> grant);
    Disposable.Swap subscription = Disposables.swap();
    AtomicBoolean stillHeld = new AtomicBoolean();
    Supplier<Mono<String>> method =
        () -> {
          subscription.dispose();
          stillHeld.set(lease().isHeld());
          return Mono.never();
        };
    subscription.update(service.mono(method).subscribe());

    grant.complete(client.lock("a").acquire(TIMEOUT));

    assertThat(stillHeld).isTrue();
  }

  @Test
  void disconnectOfAWebClient_cancelsTheRequestOnlyAfterItsLockedWork() {
    WebFilter filter = new DisconnectFilter(Duration.ofHours(1));
    CompletableFuture<String> write = new CompletableFuture<>();
    AtomicBoolean cancelled = new AtomicBoolean();
    Mono<Void> handler =
        service
            .mono(() -> Mono.fromFuture(write))
            .then(Mono.<Void>never())
            .doOnCancel(() -> cancelled.set(true));
    Disposable request = filter.filter(null, exchange -> handler).subscribe();
    until(() -> write.getNumberOfDependents() > 0);

    request.dispose();

    assertThat(cancelled).isFalse();
    assertThat(isLocked("a")).isTrue();
    write.complete("done");
    until(cancelled::get);
  }

  @Test
  void futureThatIsMissingFailedOrCancelled_releasesTheLock() {
    FutureTask<String> failed = new FutureTask<>(LockFixture::failWork, "");
    failed.run();
    FutureTask<String> cancelled = new FutureTask<>(() -> "");
    cancelled.cancel(false);

    for (Future<String> result : Arrays.asList(null, failed, cancelled)) {
      assertThat(service.plainFuture(result)).isSameAs(result);
      assertThat(isLocked("a")).isFalse();
    }
  }

  @Test
  void jobCancelledBeforeItRan_givesUpItsMinimumHold_evenIfItsReleaseIsUnconfirmed()
      throws Exception {
    Lease granted = client.lock("a").atLeast(Duration.ofHours(1)).acquire(TIMEOUT);
    grantOnCancel(interceptions.wrap(Lease.class, granted));
    interceptions.loseNextReply(
        "close", new ReleaseUnknownException("no answer", "a", store, null));

    service.job("a", Mono.never()).subscribe().dispose();

    until(() -> !isLocked("a"));
  }

  @Test
  void endlessWorkOfADisconnectedClient_givesUpItsLockAfterTheTimeout() {
    WebFilter filter = new DisconnectFilter(Duration.ofMillis(1));
    CompletableFuture<String> endless = new CompletableFuture<>();
    Mono<Void> handler = service.mono(() -> Mono.fromFuture(endless)).then();
    Disposable request = filter.filter(null, exchange -> handler).subscribe();
    until(() -> endless.getNumberOfDependents() > 0);

    request.dispose();

    until(() -> endless.isCancelled() && !isLocked("a"));
  }
}
