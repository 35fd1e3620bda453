package dev.holdfast.spring.starter.libraries;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.RevokeMode;
import dev.holdfast.spring.Locks;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;

/** Instances of a Spring Boot application on one database. The first one can lose its locks. */
final class Deployment implements AutoCloseable {

  @EnableAutoConfiguration
  static class Application {}

  /** What two calls threw, or null for one that returned. */
  record Failures(Throwable holder, Throwable successor) {}

  private static final Duration TIMEOUT = Duration.ofSeconds(40);
  private static final String AUTO_CONFIGURATIONS =
      "(dev\\.holdfast|com\\.baomidou"
          + "|org\\.springframework\\.boot\\.(autoconfigure\\.aop|jdbc|transaction))\\..*";

  private final AccountDatabase database;
  private final Store store;
  private final RedisServer redis;
  private final TcpProxy redisProxy;
  private final List<ConfigurableApplicationContext> instances = new ArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private String autoConfigurations = AUTO_CONFIGURATIONS;

  Deployment(SuiteServers servers, AccountDatabase database, Store store) {
    this.database = database;
    this.store = store;
    redis = servers.redis();
    redisProxy = TcpProxy.to(redis.host(), redis.port());
  }

  static ConditionFactory eventually() {
    return await().atMost(TIMEOUT).pollInSameThread().pollInterval(Duration.ofMillis(20));
  }

  /** Also applies the auto-configurations of one of Boot's modules, such as {@code batch}. */
  Deployment autoConfiguring(String module) {
    autoConfigurations += "|org\\.springframework\\.boot\\." + module + "\\..*";
    return this;
  }

  static SpringApplicationBuilder application(Class<?> service) {
    return new SpringApplicationBuilder(Application.class, service)
        .web(WebApplicationType.NONE)
        .bannerMode(Banner.Mode.OFF)
        .registerShutdownHook(false);
  }

  /** The properties of another instance. Later ones replace earlier ones. */
  String[] settings(String... properties) {
    int redisPort = instances.isEmpty() ? redisProxy.port() : redis.port();
    String storeUrl = store == Store.SQL ? database.url() : "redis://127.0.0.1:" + redisPort;
    String unusedConfigurations =
        ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
            .filter(name -> !name.matches(autoConfigurations))
            .collect(Collectors.joining(","));
    Stream<String> defaults =
        Stream.of(
            "holdfast.url=" + storeUrl,
            "holdfast.jdbc.initialize-schema=always",
            // No lease expires or is renewed, and no wait ends on a busy machine.
            "holdfast.session.ttl=10m",
            "holdfast.jdbc.timeout=20s",
            "holdfast.fencing.max-wait=20s",
            "spring.autoconfigure.exclude=" + unusedConfigurations,
            "spring.datasource.dynamic.enabled=false",
            "spring.datasource.hikari.minimum-idle=1",
            "logging.level.root=error");
    return Stream.concat(defaults, Stream.of(properties)).toArray(String[]::new);
  }

  /** Starts another instance, and returns its service. */
  <T> T start(Class<T> service, String... properties) {
    ConfigurableApplicationContext context =
        application(service).properties(settings(properties)).run();
    instances.add(context);
    return context.getBean(service);
  }

  /** Makes all calls at once, and fails if one of them does. */
  void concurrently(int count, IntConsumer call) {
    Phaser start = new Phaser(count);
    CompletableFuture<?>[] calls = new CompletableFuture<?>[count];
    for (int i = 0; i < count; i++) {
      int index = i;
      calls[i] =
          CompletableFuture.runAsync(
              () -> {
                start.arriveAndAwaitAdvance();
                call.accept(index);
              },
              threads);
    }
    CompletableFuture.allOf(calls).orTimeout(TIMEOUT.toMillis(), MILLISECONDS).join();
  }

  /**
   * Ends the holder's lease where it runs its callback, and pauses it there until the successor has
   * ended or waits for a row.
   */
  Failures overtake(Consumer<Runnable> holder, Runnable successor) throws InterruptedException {
    CompletableFuture<Lease> lease = new CompletableFuture<>();
    CompletableFuture<Void> resume = new CompletableFuture<>();
    Runnable pause =
        () -> {
          lease.complete(Locks.currentLease().orElseThrow());
          resume.join();
        };
    CompletableFuture<Throwable> first = attempt(() -> holder.accept(pause));
    try {
      eventually().until(() -> lease.isDone() || first.isDone());
      if (!lease.isDone()) {
        throw new AssertionError("The holder ended before its pause", first.join());
      }
      endWithoutNotice(lease.join());
      CompletableFuture<Throwable> second = runUntilBlocked(successor);
      resume.complete(null);
      eventually().until(() -> first.isDone() && second.isDone());
      return new Failures(first.join(), second.join());
    } finally {
      resume.complete(null);
      redisProxy.restore();
    }
  }

  /** Starts a call, and returns once it has ended or waits for a row. */
  CompletableFuture<Throwable> runUntilBlocked(Runnable call) {
    CompletableFuture<Throwable> failure = attempt(call);
    // The SQL store retries a locked row, which the server need not show as a wait.
    Duration patience = store == Store.SQL ? Duration.ofSeconds(1) : TIMEOUT;
    long start = System.nanoTime();
    eventually()
        .until(() ->
            failure.isDone()
                || database.hasRowWaiter()
                || System.nanoTime() - start > patience.toNanos());
    return failure;
  }

  private CompletableFuture<Throwable> attempt(Runnable call) {
    return CompletableFuture.supplyAsync(() -> catchThrowable(call::run), threads);
  }

  private void endWithoutNotice(Lease lease) throws InterruptedException {
    if (store == Store.SQL) {
      Object session = locks(0).status().sessions().get(0).id().getBytes(UTF_8);
      assertThat(database.jdbc.update("DELETE FROM holdfast_session WHERE id = ?", session))
          .isOne();
    } else {
      redisProxy.dropPush(1);
      locks(1).revoke(lease.name(), lease.fencingToken(), RevokeMode.FORCE, Duration.ZERO);
    }
  }

  void revokeCurrentLease() {
    revoke(Locks.currentLease().orElseThrow());
  }

  /** Returns when the holder can commit nothing more under a fence. */
  void revoke(Lease lease) {
    try {
      locks(0).revoke(lease.name(), lease.fencingToken(), RevokeMode.FORCE, Duration.ZERO);
    } catch (InterruptedException interrupted) {
      throw new IllegalStateException(interrupted);
    }
    // The SQL store tells the holder only at its next renewal, but the fence reads the lock's row.
    eventually().until(() -> store == Store.SQL || !lease.isHeld());
  }

  private LockClient locks(int instance) {
    return instances.get(instance).getBean(LockClient.class);
  }

  @Override
  public void close() {
    try (redisProxy) {
      threads.shutdownNow();
      instances.forEach(ConfigurableApplicationContext::close);
    }
  }
}
