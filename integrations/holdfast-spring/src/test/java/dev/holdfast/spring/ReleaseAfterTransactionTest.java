package dev.holdfast.spring;

import static dev.holdfast.spring.Locked.Release.AFTER_METHOD;
import static dev.holdfast.spring.Locked.Release.AFTER_TRANSACTION;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.ReentrantWaitException;
import dev.holdfast.RevokeMode;
import dev.holdfast.spring.OpenTransactionsTest.NoOpTransactionManager;
import dev.holdfast.spring.shutdown.GuardedCalls;
import dev.holdfast.testing.LogCapture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.ReactiveTransaction;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

/**
 * Tests when a transaction's locks are released. The starter's {@code CallersTransactionTest}
 * checks the data in real databases. No method waits, so a call that would wait for itself fails.
 */
class ReleaseAfterTransactionTest {

  static class Service {
    @Locked(name = "#{#name}", release = AFTER_TRANSACTION, waitFor = "0")
    public Lease keep(String name) {
      return Locks.currentLease().orElseThrow();
    }

    @Locked(names = "#{#names}", release = AFTER_TRANSACTION, waitFor = "0")
    public void keepAll(List<String> names) {}

    @Locked(name = "a", release = AFTER_TRANSACTION, waitFor = "0", permits = "1")
    public void keepPermit() {}

    @Locked(name = "a", release = AFTER_TRANSACTION, waitFor = "0", mode = Locked.Mode.READ)
    public void keepRead() {}

    @Locked(name = "a", release = AFTER_TRANSACTION, waitFor = "0", atLeast = "1h")
    public void keepAtLeastAnHour() {}

    @Locked(name = "a", waitFor = "0", onLost = Locked.OnLost.INTERRUPT)
    public void interruptible(Executable work) throws Throwable {
      work.execute();
    }

    @Locked(names = "#{#names}", waitFor = "0")
    public void byDefault(List<String> names, Runnable work) {
      work.run();
    }

    @Locked(name = "a", release = AFTER_METHOD, waitFor = "0")
    public void afterMethod() {}

    @Locked(name = "a", waitFor = "0")
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public void requiresNew() {}

    @Locked(name = "a", waitFor = "0")
    public CompletableFuture<String> stage(Runnable work) {
      work.run();
      return CompletableFuture.completedFuture("done");
    }

    @Locked(name = "reactive", waitFor = "0")
    public Mono<String> mono() {
      return Mono.just("done");
    }
  }

  static class KeepByDefault {
    @Bean
    ReleaseSettings releaseSettings() {
      return new ReleaseSettings(AFTER_TRANSACTION);
    }
  }

  private final String store = "memory://" + UUID.randomUUID();
  private final LockClient observer = LockClient.connect(store);

  /** For each commit, whether lock "a" was held. */
  private final List<Boolean> commits = new ArrayList<>();

  private AnnotationConfigApplicationContext context;
  private Service service;
  private LockClient client;
  private boolean commitFails;

  @SuppressWarnings("serial")
  private final TransactionTemplate template =
      new TransactionTemplate(
          new NoOpTransactionManager() {
            @Override
            protected void doCommit(DefaultTransactionStatus status) {
              if (commitFails) {
                throw new TransactionSystemException("failed");
              }
              commits.add(isLocked("a"));
            }
          });

  @BeforeEach
  void start() {
    start(Service.class);
  }

  private void start(Class<?>... beans) {
    context = TestApplication.start(store, beans);
    service = context.getBean(Service.class);
    client = context.getBean(LockClient.class);
  }

  @AfterEach
  void stop() {
    try (observer;
        var _ = context) {
      assertThat(client.status().held()).isEmpty();
    }
  }

  /** The manager sees no existing transaction, so a nested one acts like REQUIRES_NEW. */
  private void transaction(Executable work) {
    template.executeWithoutResult(status -> {
      try {
        work.execute();
      } catch (RuntimeException | Error unchecked) {
        throw unchecked;
      } catch (Throwable checked) {
        throw new AssertionError(checked);
      }
    });
  }

  private boolean isLocked(String name) {
    return observer.lock(name).isLocked();
  }

  private void lose(Lease lease) throws InterruptedException {
    observer.revoke(lease.name(), lease.fencingToken(), RevokeMode.FORCE, Duration.ZERO);
    await().pollInterval(Duration.ofMillis(1)).until(() -> !lease.isHeld());
  }

  @Test
  void lock_isHeldThroughTheCommit_andReentered() {
    transaction(() -> {
      Lease lease = service.keep("a");
      assertThat(Locks.currentLease()).isEmpty();
      assertThat(service.keep("a")).isSameAs(lease);
      transaction(() -> assertThat(service.keep("a")).isSameAs(lease));
      service.afterMethod();
      service.keepRead();
      assertThat(Locks.acquireForTransaction(client, "a", Duration.ZERO)).isSameAs(lease);
    });
    assertThat(commits).containsExactly(true, true);
    assertThat(isLocked("a")).isFalse();
  }

  @Test
  void withoutATransaction_lockIsReleasedWhenTheMethodEnds() {
    assertThat(service.keep("a").isHeld()).isFalse();
  }

  @Test
  void lockOfAnInnerTransaction_endsWithIt() {
    transaction(() -> transaction(() -> service.keep("a")));
    assertThat(commits).containsExactly(true, false);
  }

  @ParameterizedTest
  @ValueSource(strings = {"work", "beforeCommit", "commit", "afterCommit", "afterCompletion"})
  void lock_isReleasedWhateverThrows(String thrower) {
    class Throwing implements TransactionSynchronization {
      void reach(String step) {
        if (step.equals(thrower)) {
          throw new IllegalStateException("failed");
        }
      }

      @Override
      public void beforeCommit(boolean readOnly) {
        reach("beforeCommit");
      }

      @Override
      public void afterCommit() {
        reach("afterCommit");
      }

      @Override
      public void afterCompletion(int status) {
        reach("afterCompletion");
      }
    }
    commitFails = thrower.equals("commit");
    Executable work =
        () -> {
          TransactionSynchronizationManager.registerSynchronization(new Throwing());
          service.keep("a");
          new Throwing().reach("work");
        };
    if (thrower.equals("afterCompletion")) {
      transaction(work);
    } else {
      assertThatThrownBy(() -> transaction(work)).hasMessage("failed");
    }
    assertThat(isLocked("a")).isFalse();
    assertThat(service.keep("a").isHeld()).as("the thread has forgotten the lock").isFalse();
  }

  @Test
  void lostLock_failsLaterCallsAndTheCommit_andTheOthersAreReleased() {
    Executable work =
        () -> {
          service.keep("b");
          lose(service.keep("a"));
          assertThatThrownBy(service::afterMethod).isInstanceOf(LockLostException.class);
        };
    assertThatThrownBy(() -> transaction(work)).isInstanceOf(LockLostException.class);
    assertThat(commits).isEmpty();
    assertThat(isLocked("b")).isFalse();
  }

  @Test
  void laterCall_isInterruptedOnLoss() {
    Executable work =
        () -> {
          Lease lease = service.keep("a");
          assertThatThrownBy(() ->
                  service.interruptible(() -> {
                    observer.revoke("a", lease.fencingToken(), RevokeMode.FORCE, Duration.ZERO);
                    boolean _ = new CountDownLatch(1).await(1, MINUTES);
                  }))
              .isInstanceOf(InterruptedException.class);
        };
    assertThatThrownBy(() -> transaction(work)).isInstanceOf(LockLostException.class);
  }

  @Test
  void nestedCall_extendsTheHoldOfItsEnclosingCall() {
    transaction(() -> {
      service.byDefault(List.of("a", "b"), () -> service.keep("a"));
      service.keep("b");
    });
    assertThat(commits).containsExactly(true);
  }

  @Test
  void lockOfAnAsynchronousCall_isNotKept_andItsReleaseIsReported() {
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.report")) {
      transaction(() -> service.stage(() -> service.keep("a")).get(1, MINUTES));
      assertThat(commits).containsExactly(false);
      assertThat(warnings.messages()).singleElement().asString().contains("released before");
    }
  }

  /** An after-commit event listener runs there. */
  @Test
  void callFromACompletionCallback_thatWritesNothing_isNotKept() {
    List<Boolean> heldAfterCall = new ArrayList<>();
    TransactionSynchronization listener =
        new TransactionSynchronization() {
          @Override
          public void afterCompletion(int status) {
            heldAfterCall.add(service.keep("a").isHeld());
          }
        };
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.report")) {
      transaction(() -> TransactionSynchronizationManager.registerSynchronization(listener));
      assertThat(heldAfterCall).containsExactly(false);
      assertThat(warnings.messages()).isEmpty();
    }
  }

  @Test
  void overlappingNames_andPermits_areKept() {
    transaction(() -> {
      service.keepAll(List.of("a", "b"));
      service.keepAll(List.of("b", "c"));
      service.keep("c");
      service.keepPermit();
      service.keepPermit();
      assertThat(List.of("a", "b", "c")).allMatch(this::isLocked);
      assertThat(observer.semaphore("a").availablePermits()).isZero();
    });
    assertThat(List.of("a", "b", "c")).noneMatch(this::isLocked);
    assertThat(observer.semaphore("a").availablePermits()).isOne();
  }

  @Test
  void minimumHold_outlastsTheTransaction() {
    transaction(service::keepAtLeastAnHour);
    assertThat(isLocked("a")).isTrue();
  }

  @Test
  void callsThatCannotReenter_failAtOnce() {
    transaction(() -> {
      service.keepRead();
      assertThatThrownBy(() -> service.keep("a"))
          .isInstanceOf(ReentrantWaitException.class)
          .hasMessageContaining("transaction's first call");
    });
    transaction(() -> {
      service.keep("a");
      assertThatThrownBy(() -> service.stage(() -> {})).isInstanceOf(ReentrantWaitException.class);
    });
  }

  @Test
  void shutdown_waitsForTheTransaction_whichMayStillLock() throws Exception {
    GuardedCalls calls = context.getBean(GuardedCalls.class);
    Thread stopper = new Thread(calls::stop);
    transaction(() -> {
      service.keep("a");
      stopper.start();
      await().until(() -> stopper.getState() == Thread.State.TIMED_WAITING);
      assertThat(calls.isRunning()).isFalse();
      service.keep("b");
    });
    stopper.join(MINUTES.toMillis(1));
    assertThat(stopper.isAlive()).isFalse();
    assertThat(commits).containsExactly(true);
  }

  @Test
  void globalDefault_appliesWhereItCan_andWarnsForAsynchronousMethods() {
    context.close();
    start(Service.class, KeepByDefault.class);
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.report")) {
      transaction(() -> service.byDefault(List.of("a"), () -> {}));
      transaction(service::afterMethod);
      transaction(service::requiresNew);
      assertThat(commits).containsExactly(true, false, false);
      assertThat(warnings.messages()).isEmpty();

      service.mono().block();
      service.mono().block();
      assertThat(warnings.messages())
          .singleElement()
          .asString()
          .startsWith("Service.mono() is asyn");
    }
  }

  @Test
  void acquireForTransaction_keepsTheLockUntilTheCommit() {
    transaction(() -> Locks.acquireForTransaction(client, "a", Duration.ZERO));
    assertThat(commits).containsExactly(true);
    assertThat(isLocked("a")).isFalse();
  }

  @Test
  void acquireForTransaction_preventsTheCommitAfterALoss() {
    Executable caller = () -> lose(Locks.acquireForTransaction(client, "a", Duration.ZERO));
    assertThatThrownBy(() -> transaction(caller)).isInstanceOf(LockLostException.class);
    assertThat(commits).isEmpty();
  }

  @Test
  void acquireForTransaction_withoutATransaction_throwsAndHoldsNothing() {
    assertThatThrownBy(() -> Locks.acquireForTransaction(client, "a", Duration.ZERO))
        .hasMessageContaining("no open Spring transaction");
    assertThat(isLocked("a")).isFalse();
  }

  static class ReturnsAStage {
    @Locked(name = "a", release = AFTER_TRANSACTION)
    public CompletableFuture<String> run() {
      return CompletableFuture.completedFuture("");
    }
  }

  static class ReturnsAMono {
    @Locked(name = "a", release = AFTER_TRANSACTION)
    public Mono<String> run() {
      return Mono.empty();
    }
  }

  static class RunsOnAnExecutor {
    @Locked(name = "a", release = AFTER_TRANSACTION)
    @Async
    public void run() {}
  }

  static class FencesOnlyItself {
    @Locked(name = "a", release = AFTER_TRANSACTION, fenced = true)
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public void run() {}
  }

  static class HasOnlyReactiveTransactions implements ReactiveTransactionManager {
    @Locked(name = "a", release = AFTER_TRANSACTION)
    public void run() {}

    @Override
    public Mono<ReactiveTransaction> getReactiveTransaction(TransactionDefinition definition) {
      return Mono.empty();
    }

    @Override
    public Mono<Void> commit(ReactiveTransaction transaction) {
      return Mono.empty();
    }

    @Override
    public Mono<Void> rollback(ReactiveTransaction transaction) {
      return Mono.empty();
    }
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        ReturnsAStage.class,
        ReturnsAMono.class,
        RunsOnAnExecutor.class,
        FencesOnlyItself.class,
        HasOnlyReactiveTransactions.class
      })
  void attributeThatCannotWork_failsStartup(Class<?> bean) {
    assertThatThrownBy(() -> TestApplication.start(store, bean))
        .hasMessageContaining("run(): release = AFTER_TRANSACTION is not supported");
  }
}
