package dev.holdfast.spring.starter.defaults;

import dev.holdfast.Partitions;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.starter.getlock.Shop;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.util.ReflectionUtils;

/** The ways to run code under a lock. */
enum Form {
  ANNOTATION,
  TEMPLATE,
  GET_LOCK,
  ASYNC,
  PARTITION;

  /** Those that run on the caller's thread. */
  static final List<Form> BLOCKING = List.of(ANNOTATION, TEMPLATE, GET_LOCK);

  static final Duration LEASE_TIME = Duration.ofSeconds(3);

  @EnableAsync
  static class Methods {
    @Locked(name = "#{#name}", waitFor = "60s")
    public void renewed(String name, Runnable work) {
      work.run();
    }

    @Locked(name = "#{#name}", waitFor = "60s", lease = "3s")
    public void expiring(String name, Runnable work) {
      work.run();
    }

    @Locked(name = "#{#name}", waitFor = "60s")
    public CompletableFuture<Void> future(String name, Runnable work) {
      work.run();
      return CompletableFuture.completedFuture(null);
    }

    @Locked(name = "#{#name}", release = Locked.Release.AFTER_METHOD)
    public CompletableFuture<Void> futureWithoutRows(String name, Runnable work) {
      work.run();
      return CompletableFuture.completedFuture(null);
    }

    @Async
    public CompletableFuture<Void> task(Runnable work) {
      work.run();
      return CompletableFuture.completedFuture(null);
    }

    @Async
    @Locked(name = "#{#name}", waitFor = "60s")
    public CompletableFuture<Void> async(String name, Runnable work) {
      work.run();
      return CompletableFuture.completedFuture(null);
    }
  }

  void run(Shop shop, String name, Runnable work) {
    runNamed(shop, name, _ -> work.run());
  }

  /**
   * Waits for the work, which gets the name of its lock. A partition's is not that of its group.
   */
  void runNamed(Shop shop, String name, Consumer<String> named) {
    Runnable work = () -> named.accept(name);
    switch (this) {
      case ANNOTATION -> shop.bean(Methods.class).renewed(name, work);
      case TEMPLATE -> shop.holdfast.lock(name).waitFor(Shops.TIMEOUT).run(work);
      case GET_LOCK -> shop.withLease(name, -1, work::run);
      case ASYNC -> join(shop.bean(Methods.class).async(name, work));
      case PARTITION -> {
        var firstRun = new CompletableFuture<Void>();
        try (Partitions _ =
            shop.holdfast
                .partitions(name, 1)
                .start(partition -> {
                  try {
                    if (!firstRun.isDone()) {
                      named.accept(partition.lease().name());
                    }
                    firstRun.complete(null);
                  } catch (RuntimeException | AssertionError failure) {
                    firstRun.completeExceptionally(failure);
                  }
                })) {
          join(firstRun);
        }
      }
    }
  }

  /** Only for the {@link #BLOCKING} forms. */
  void runWithLeaseTime(Shop shop, String name, Runnable work) {
    switch (this) {
      case ANNOTATION -> shop.bean(Methods.class).expiring(name, work);
      case TEMPLATE -> shop.holdfast.lock(name).waitFor(Shops.TIMEOUT).lease(LEASE_TIME).run(work);
      case GET_LOCK -> shop.withLease(name, LEASE_TIME.toMillis(), work::run);
      case ASYNC, PARTITION -> throw new UnsupportedOperationException();
    }
  }

  static void join(CompletableFuture<Void> result) {
    try {
      result.join();
    } catch (CompletionException failure) {
      ReflectionUtils.rethrowRuntimeException(failure.getCause());
    }
  }
}
