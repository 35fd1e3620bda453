package dev.holdfast.spring.starter.calls;

import static java.time.Duration.ZERO;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.intercept.WaitObserver;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;

class HoldfastTemplateTest extends CallsFixture {
  static class Annotated {
    @Locked(name = "a", waitFor = "0")
    public long call(LongSupplier work) {
      return work.getAsLong();
    }
  }

  private static long token() {
    return Locks.currentLease().orElseThrow().fencingToken();
  }

  private List<String> recordWaits() {
    List<String> waits = new ArrayList<>();
    context.registerBean(
        WaitObserver.class,
        () ->
            (call, outcome, parent) -> {
              waits.add(call.name() + " " + call.waitFor());
              return outcome;
            });
    return waits;
  }

  private void sellAndLose() {
    sell();
    Lease lease = Locks.currentLease().orElseThrow();
    other.lock("a").forceUnlock();
    await().pollInSameThread().until(() -> lease.lossReason().isPresent());
  }

  @Test
  void names_getThePrefix_andAreNotExpressions() {
    start("holdfast.key-prefix=p:");
    assertThat(holdfast.lock("b", "#{1+1}${x}", "b").call(this::held))
        .containsExactly("p:#{1+1}${x}", "p:b");
    assertThat(held()).isEmpty();
  }

  @Test
  void templateAndAnnotation_reenterEachOther() {
    context.register(Annotated.class);
    start("holdfast.key-prefix=p:", "holdfast.default-wait=0");
    Annotated bean = context.getBean(Annotated.class);
    assertThat(holdfast.lock("a").call(() -> token() - bean.call(() -> token()))).isZero();
    assertThat(bean.call(() -> token() - holdfast.lock("a").call(() -> token()))).isZero();
  }

  @Test
  void busyLock_throwsOrIsReported_andTheWorkDoesNotRun() {
    start();
    var call = holdfast.lock("a").waitFor(ZERO);
    assertThat(call.<String>callOrElse(() -> null, () -> "busy")).isNull();
    assertThat(other.lock("a").tryLock()).isTrue();
    assertThatThrownBy(() -> call.run(this::sell)).isInstanceOf(LockNotAcquiredException.class);
    assertThat(call.tryRun(this::sell)).isFalse();
    assertThat(call.callOrElse(() -> "ran", () -> "busy")).isEqualTo("busy");
    // The outer work has begun, so it must not count as skipped.
    assertThatThrownBy(() -> holdfast.lock("b").tryRun(() -> call.run(this::sell)))
        .isInstanceOf(LockNotAcquiredException.class);
    assertThat(sales()).isZero();
  }

  @Test
  void interruptedWait_keepsTheInterrupt() {
    start();
    assertThat(other.lock("a").tryLock()).isTrue();
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> holdfast.lock("a").tryRun(this::sell))
        .isInstanceOf(CancellationException.class);
    assertThat(Thread.interrupted()).isTrue();
  }

  @Test
  void options_apply_andLeaveTheOriginalCallUnchanged() {
    start("holdfast.default-wait=0");
    var call = holdfast.lock("a");
    var elsewhere = call.client(other);
    assertThat(
            call.mode(Locked.Mode.READ)
                .call(() -> elsewhere.mode(Locked.Mode.READ).tryRun(this::sell)))
        .isTrue();
    assertThat(call.permits(2).call(() -> elsewhere.permits(2).tryRun(this::sell))).isTrue();
    assertThat(call.fair().call(() -> elsewhere.tryRun(this::sell))).isFalse();
    assertThat(
            call.lease(Duration.ofSeconds(15))
                .call(() -> Locks.currentLease().orElseThrow().remaining()))
        .isLessThanOrEqualTo(Duration.ofSeconds(15));
    call.atLeast(Duration.ofHours(1)).run(this::sell);
    assertThat(call.tryRun(this::sell)).isFalse();
  }

  @Test
  void invalidNamesAndOptions_areRefusedBeforeTheWork() {
    start();
    var call = holdfast.lock("a");
    for (List<String> names : List.of(List.<String>of(), List.of(" "), Arrays.asList("a", null))) {
      assertThatIllegalArgumentException().isThrownBy(() -> holdfast.lock(names));
    }
    assertThatIllegalArgumentException().isThrownBy(() -> call.permits(0));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> call.waitFor(Duration.ofSeconds(-1)).run(this::sell));
    for (var invalid :
        List.of(
            call.permits(2).fenced(),
            holdfast.lock("a", "b").permits(2),
            call.lease(ZERO),
            call.lease(Duration.ofSeconds(1)).atLeast(Duration.ofSeconds(2)),
            call.fenced()
                .release(Locked.Release.AFTER_TRANSACTION)
                .inTransaction(newTransaction))) {
      assertThatThrownBy(() -> invalid.run(this::sell))
          .isInstanceOf(LockedDeclarationException.class)
          .hasMessageContaining(
              "HoldfastTemplateTest.invalidNamesAndOptions_areRefusedBeforeTheWork:");
    }
    assertThat(sales()).isZero();
  }

  @Test
  void checkedException_passesUnchanged_andRollsBack() {
    start();
    IOException failure = new IOException();
    var call = holdfast.lock("a").inTransaction(transaction);
    assertThatThrownBy(() ->
            call.callChecked(() -> {
              sell();
              throw failure;
            }))
        .isSameAs(failure);
    assertThat(sales()).isZero();
    assertThat(held()).isEmpty();
  }

  @Test
  void lostLock_rollsBack_unlessTheLossIsOnlyLogged() {
    start();
    var call = holdfast.lock("a").inTransaction(transaction);
    assertThatThrownBy(() -> call.fenced().tryRun(this::sellAndLose))
        .isInstanceOf(FencedRollbackException.class);
    assertThat(sales()).isZero();
    assertThatThrownBy(() -> call.run(this::sellAndLose)).isInstanceOf(LockLostException.class);
    call.onLost(Locked.OnLost.LOG).run(this::sellAndLose);
    assertThat(sales()).isOne();
  }

  @Test
  void injectedTemplate_canFenceATransactionInMemory_withoutASetting() {
    context.register(LastWork.class);
    start();

    inTransaction(() -> {
      sell();
      holdfast.lock("a").fenced().release(Release.AFTER_TRANSACTION).run(this::sell);
    });

    assertThat(sales()).isEqualTo(2);
  }

  @Test
  void injectedTemplate_hasTheGuardTableCreatedAtStartup_ifThatIsRequested() {
    context.register(LastWork.class);
    start("holdfast.jdbc.initialize-schema=always");
    assertThat(new JdbcTemplate(database).queryForList("SELECT * FROM holdfast_guard")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void removedFencingProperty_isIgnored(boolean value) {
    start(STRICT, "holdfast.fencing.template=" + value);

    holdfast.lock("a").fenced().run(this::sell);

    assertThat(sales()).isOne();
  }

  @Test
  void holdfastDisabled_workRunsUnlocked_unlessItIsFenced() {
    start("holdfast.enabled=false");
    assertThat(holdfast.lock("a").call(this::held)).isEmpty();
    assertThatThrownBy(() -> holdfast.lock("a").fenced().run(this::sell))
        .hasMessageContaining("disabled");
    assertThat(sales()).isZero();
  }

  @Test
  void holdfastDisabled_getLockOnlyCountsHolds() {
    start("holdfast.enabled=false");
    HoldfastLock lock = holdfast.getLock("a");
    assertThat(lock.tryLock() && lock.isHeldByCurrentThread()).isTrue();
    assertThat(held()).isEmpty();
    assertThat(lock.isLocked()).isFalse();
    lock.unlock();
    assertThatThrownBy(lock::unlock).isInstanceOf(IllegalMonitorStateException.class);
  }

  @Test
  void getLock_hasThePrefix_andItsWaitIsObserved() throws Exception {
    List<String> waits = recordWaits();
    start("holdfast.key-prefix=shop:");
    HoldfastLock lock = holdfast.getLock("a");
    assertThat(lock.tryLock(5, SECONDS)).isTrue();
    assertThat(holdfast.lock("a").call(this::held)).containsExactly("shop:a");
    lock.unlock();
    assertThat(held()).isEmpty();
    assertThat(waits).containsExactly("shop:a PT5S");
  }

  @ParameterizedTest
  @CsvSource({"0s, PT50S", "2m, PT2M"})
  void untimedLock_awaitsABusyHolder_andHasALimitOnlyInATransaction(String wait, String limit)
      throws Exception {
    List<String> waits = recordWaits();
    start("holdfast.default-wait=" + wait);
    HoldfastLock lock = holdfast.getLock("a");
    Runnable work =
        () -> {
          lock.lock();
          try {
            sell();
          } finally {
            lock.unlock();
          }
        };

    for (Runnable call : List.of(work, () -> inTransaction(work::run))) {
      CompletableFuture<Void> waiter;
      try (Lease _ = other.lock("a").acquire()) {
        waiter = CompletableFuture.runAsync(call);
        await().until(() -> !other.lock("a").inspect().queue().isEmpty());
      }
      waiter.get(30, SECONDS);
    }

    assertThat(sales()).isEqualTo(2);
    assertThat(waits).containsExactly("a " + ChronoUnit.FOREVER.getDuration(), "a " + limit);
  }

  @Test
  void beansOfTheApplication_keepTheirNames() {
    context.setAllowBeanDefinitionOverriding(false);
    context.registerBean("lockTemplate", String.class, () -> "lock4j");
    context.registerBean("holdfastTemplate", String.class, () -> "own");
    start();
    assertThat(context.getBeansOfType(String.class).values()).containsExactly("lock4j", "own");
  }

  @Test
  void wait_isObservedAsThatOfAnAnnotatedMethod() {
    List<String> waits = recordWaits();
    start("holdfast.default-wait=7s");
    holdfast.lock("a").run(this::sell);
    assertThat(waits).containsExactly("a PT7S");
  }

  static class LastWork implements DisposableBean {
    @Autowired HoldfastTemplate holdfast;
    boolean ran;

    @Override
    public void destroy() {
      holdfast.lock("a").run(() -> ran = true);
    }
  }

  @Test
  void destroyMethod_canStillLock() {
    context.register(LastWork.class);
    start();
    LastWork work = context.getBean(LastWork.class);
    context.close();
    assertThat(work.ran).isTrue();
  }
}
