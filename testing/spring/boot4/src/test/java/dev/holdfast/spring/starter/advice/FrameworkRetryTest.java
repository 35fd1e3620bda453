package dev.holdfast.spring.starter.advice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.testing.LogCapture;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.core.retry.RetryPolicy;
import org.springframework.core.retry.RetryTemplate;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.resilience.retry.MethodRetryEvent;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/** Spring Framework's own {@code @Retryable} on {@code @Locked} methods. */
class FrameworkRetryTest extends AdviceFixture {

  @RegisterExtension
  final LogCapture retryLog = LogCapture.inEachTest("dev.holdfast.spring.advice");

  private final AtomicInteger attempts = new AtomicInteger();

  interface Service {
    void run(Runnable work);
  }

  static class Bare implements Service {
    @Override
    @Retryable(delay = 1)
    @Locked("a")
    @Transactional
    public void run(Runnable work) {
      work.run();
    }
  }

  @Retryable(delay = 1)
  static class OnClass implements Service {
    @Override
    @Locked("a")
    public void run(Runnable work) {
      work.run();
    }
  }

  static class AutoCommit implements Service {
    @Override
    @Retryable(delay = 1)
    @Locked(name = "a", waitFor = "0", fenced = true)
    public void run(Runnable work) {
      work.run();
    }
  }

  static class ExceptLoss implements Service {
    @Override
    @Retryable(delay = 1, excludes = LockLostException.class)
    @Locked(name = "a", waitFor = "0", ifBusy = Locked.IfBusy.SKIP)
    @Transactional
    public void run(Runnable work) {
      work.run();
    }
  }

  static class ExceptPartial implements Service {
    @Override
    @Retryable(delay = 1, excludes = PartialCommitException.class)
    @Locked(name = "a", waitFor = "0", fenced = true)
    public void run(Runnable work) {
      work.run();
    }
  }

  static class Idempotent implements Service {
    @Override
    @Retryable(
        delay = 1,
        includes = {Exception.class, LockLostException.class})
    @Locked("a")
    public void run(Runnable work) {
      work.run();
    }
  }

  static class ReadOnly implements Service {
    @Override
    @Retryable(delay = 1)
    @Locked("a")
    @Transactional(readOnly = true)
    public void run(Runnable work) {
      work.run();
    }
  }

  static class OneTransaction implements Service {
    @Override
    @Retryable(delay = 1)
    @Locked(name = "a", waitFor = "0", fenced = true)
    @Transactional
    public void run(Runnable work) {
      work.run();
    }
  }

  static class BusyOnly implements Service {
    @Override
    @Retryable(delay = 1, includes = LockNotAcquiredException.class)
    @Locked(name = "a", waitFor = "0", fenced = true)
    public void run(Runnable work) {
      work.run();
    }
  }

  static class Cooldown implements Service {
    @Override
    @Retryable(delay = 1)
    @Locked(name = "a", atLeast = "1h", waitFor = "0")
    public void run(Runnable work) {
      work.run();
    }
  }

  static class ShortHold implements Service {
    @Override
    @Retryable(delay = 20, includes = IllegalStateException.class)
    @Locked(name = "a", atLeast = "10ms", waitFor = "1m")
    public void run(Runnable work) {
      work.run();
    }
  }

  static class NoAdvice implements Service {
    @Override
    @Locked(name = "a", atLeast = "1h", waitFor = "0")
    public void run(Runnable work) {
      work.run();
    }
  }

  @EnableScheduling
  static class Scheduling {}

  static class Job {
    @Retryable(delay = 1)
    @Scheduled(fixedRate = 3_600_000)
    @Locked(name = "a", atLeast = "59m")
    public void run() {
      throw new IllegalStateException("no report");
    }
  }

  static class CircularJob extends Job {
    @Autowired
    public void setSelf(CircularJob self) {}
  }

  static class Reactive {
    @Locked(name = "a", atLeast = "1h", waitFor = "0")
    public Mono<Object> run(Runnable work) {
      return Mono.fromRunnable(work).retryWhen(Retry.max(2));
    }
  }

  @Retryable(IllegalStateException.class)
  static class RetriedReactive extends Reactive {}

  static class Backoff {
    Runnable action = () -> {};

    @EventListener(MethodRetryEvent.class)
    void onFailure() {
      action.run();
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {Job.class, CircularJob.class})
  void jobThatMeetsItsOwnMinimumHold_reportsItsFailure(Class<?> job) {
    var failure = new CompletableFuture<Throwable>();
    var scheduler = new ThreadPoolTaskScheduler();
    scheduler.setErrorHandler(failure::complete);
    lenient(Scheduling.class, job)
        .withAllowCircularReferences(true)
        .withBean(ThreadPoolTaskScheduler.class, () -> scheduler)
        .run(context -> {
          assertThat(context).hasNotFailed();
          assertThat(failure.get()).hasMessage("no report");
        });
    assertThat(log.lines()).anySatisfy(it -> assertThat(it).contains("Job.run()", "RetryTemplate"));
  }

  @Test
  void failureUnderAMinimumHold_isNotReportedAsABusyLock() {
    lenient(Cooldown.class)
        .run(context -> {
          assertThatThrownBy(() -> call(context, this::failTwice)).hasMessage("attempt 1");
          assertThatThrownBy(() -> call(context, this::failTwice))
              .isInstanceOf(LockNotAcquiredException.class);
        });
  }

  @Test
  void retryTemplateUnderAMinimumHold_makesAllAttempts() {
    var template = new RetryTemplate(RetryPolicy.builder().delay(Duration.ZERO).build());
    strict(NoAdvice.class).run(context -> call(context, () -> template.invoke(this::failTwice)));
    assertThat(attempts).hasValue(3);
    assertThat(log.lines()).isEmpty();
  }

  @Test
  void minimumHoldThatEndsInTime_isSilent() {
    strict(ShortHold.class).run(context -> call(context, this::failTwice));
    assertThat(attempts).hasValue(3);
    assertThat(log.lines()).isEmpty();
  }

  @Test
  void retrySkippedForAnotherHolder_logsTheFailure() {
    strict(ExceptLoss.class, Backoff.class)
        .run(context -> {
          var other = new CompletableFuture<Lease>();
          context.getBean(Backoff.class).action = () -> other.complete(occupy(context));
          call(context, this::failTwice);
          other.join().close();
        });
    assertThat(attempts).hasValue(1);
    assertThat(retryLog.lines()).singleElement().asString().contains("ExceptLoss.run", "failed");
  }

  @ParameterizedTest
  @ValueSource(classes = {Bare.class, OnClass.class, AutoCommit.class})
  void policyThatCanRepeatACommit_warnsOnce_andFailsAStrictStartup(Class<?> bean) {
    lenient(bean)
        .run(context -> {
          assertThat(log.lines()).hasSize(1);
          commitAndLoseOnce(context);
          assertThat(rows(context)).isEqualTo(2);
        });
    assertThat(log.lines())
        .singleElement()
        .asString()
        .contains(bean.getSimpleName() + ".run", "excludes");
    strict(bean).run(context -> assertThat(context).getFailure().hasMessageContaining("excludes"));
  }

  @Test
  void lazyBean_isCheckedWhenItIsCreated() {
    strict()
        .withBean(Bare.class, Bare::new, it -> it.setLazyInit(true))
        .run(context ->
            assertThatThrownBy(() -> context.getBean(Bare.class)).hasMessageContaining("excludes"));
  }

  @ParameterizedTest
  @ValueSource(classes = {ExceptLoss.class, ExceptPartial.class, BusyOnly.class})
  void policyWithoutTheLoss_writesOnce(Class<?> bean) {
    strict(bean)
        .run(context -> {
          assertThatThrownBy(() -> commitAndLoseOnce(context))
              .isInstanceOfAny(LockLostException.class, PartialCommitException.class);
          assertThat(rows(context)).isOne();
        });
    assertThat(log.lines()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(classes = {Idempotent.class, ReadOnly.class})
  void repeatableWork_isRetriedAfterALoss(Class<?> bean) {
    strict(bean).run(context -> call(context, () -> loseOnce(context)));
    assertThat(attempts).hasValue(2);
    assertThat(log.lines()).isEmpty();
  }

  @Test
  void fencedTransaction_retriesABusyLockAndARollback() {
    strict(OneTransaction.class, Backoff.class)
        .run(context -> {
          context.getBean(Backoff.class).action = occupy(context)::close;
          writeAndLoseOnce(context);
          assertThat(rows(context)).isOne();
        });
    assertThat(attempts).hasValue(2);
    assertThat(log.lines()).isEmpty();
  }

  @Test
  void partialCommitThatStartupCannotForesee_isReportedBeforeItsRetry() {
    strict(OneTransaction.class)
        .run(context -> {
          var separate = new TransactionTemplate(context.getBean(JdbcTransactionManager.class));
          separate.setPropagationBehavior(Propagation.REQUIRES_NEW.value());
          Runnable work =
              () -> {
                separate.executeWithoutResult(status -> insert(context));
                insert(context);
                loseOnce(context);
              };
          assertThatThrownBy(() -> call(context, work))
              .isInstanceOf(LockedDeclarationException.class);
          assertThat(rows(context)).isOne();
        });
    assertThat(log.lines()).singleElement().asString().contains("PartialCommitException");
  }

  @Test
  void publisherUnderAMinimumHold_mustRetryInside() {
    strict(Reactive.class)
        .run(context -> context.getBean(Reactive.class).run(this::failTwice).block());
    assertThat(attempts).hasValue(3);
    strict(RetriedReactive.class)
        .run(context -> assertThat(context).getFailure().hasMessageContaining("retryWhen"));
  }

  private void failTwice() {
    if (attempts.incrementAndGet() < 3) {
      throw new IllegalStateException("attempt " + attempts);
    }
  }

  private void loseOnce(ApplicationContext context) {
    if (attempts.incrementAndGet() == 1) {
      loseLock(context);
    }
  }

  private void writeAndLoseOnce(ApplicationContext context) {
    call(
        context,
        () -> {
          insert(context);
          loseOnce(context);
        });
  }

  private void commitAndLoseOnce(ApplicationContext context) {
    call(
        context,
        () -> {
          insert(context);
          if (TransactionSynchronizationManager.isActualTransactionActive()) {
            // An earlier loss would roll the row back.
            TransactionSynchronizationManager.registerSynchronization(
                new TransactionSynchronization() {
                  @Override
                  public void afterCommit() {
                    loseOnce(context);
                  }
                });
            return;
          }
          loseOnce(context);
          new JdbcTemplate(context.getBean(DataSource.class)).update("UPDATE entry SET id = 2");
        });
  }

  private static void call(ApplicationContext context, Runnable work) {
    context.getBean(Service.class).run(work);
  }
}
