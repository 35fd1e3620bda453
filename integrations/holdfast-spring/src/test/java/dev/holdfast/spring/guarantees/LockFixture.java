package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.fail;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.RevokeMode;
import dev.holdfast.spring.EnableLocked;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locks;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.TestInstance;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** One application for each test class, and a second client that observes locks "a" and "b". */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class LockFixture {
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  @EnableLocked
  static class Locking {}

  final String store = "memory://" + UUID.randomUUID();
  final LockClient client = connect();
  final LockClient other = connect();
  final Interceptions interceptions = new Interceptions();
  final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();

  LockClient connect() {
    return LockClient.connect(store);
  }

  void start(LockClient bean, Class<?>... beans) {
    context.getBeanFactory().registerSingleton("client", bean);
    context.register(Locking.class);
    context.register(beans);
    context.refresh();
  }

  @AfterEach
  void nothingIsLeftBehind() {
    interceptions.clear();
    assertThat(Thread.interrupted()).as("interrupted").isFalse();
    assertThat(Locks.currentLease()).isEmpty();
    until(() -> client.status().held().isEmpty() && !isLocked("a") && !isLocked("b"));
  }

  @AfterAll
  void stopApplication() {
    try (client;
        other) {
      context.close();
    }
  }

  HoldfastTemplate.Call lock(String... names) {
    return context.getBean(HoldfastTemplate.class).lock(names).waitFor(Duration.ZERO);
  }

  boolean isLocked(String name) {
    return other.lock(name).isLocked();
  }

  static Lease lease() {
    return Locks.currentLease().orElseThrow();
  }

  /** Takes the lock from the innermost running call. */
  void loseLock() {
    lose(lease());
  }

  /** Returns once the holder knows of the loss. */
  void lose(Lease lease) {
    try {
      other.revoke(lease.name(), lease.fencingToken(), RevokeMode.FORCE, Duration.ZERO);
    } catch (InterruptedException interrupted) {
      throw new AssertionError(interrupted);
    }
    until(() -> lease.lossReason().isPresent());
  }

  static void until(Callable<Boolean> condition) {
    await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(1))
        .atMost(TIMEOUT)
        .until(condition);
  }

  static Runnable steps(Runnable... steps) {
    return () -> List.of(steps).forEach(Runnable::run);
  }

  static void failWork() {
    throw new IllegalStateException("work failed");
  }

  static void mustNotRun() {
    fail("the work must not run");
  }
}
