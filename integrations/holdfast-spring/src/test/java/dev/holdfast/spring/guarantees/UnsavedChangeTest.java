package dev.holdfast.spring.guarantees;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockLostException;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import jakarta.persistence.EntityManager;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** With open-in-view, an entity that changed under a lock is stored under it, or not at all. */
class UnsavedChangeTest extends FencedLockFixture {
  enum Form {
    ANNOTATION,
    FENCED_ANNOTATION,
    TEMPLATE,
    FENCED_TEMPLATE,
    GET_LOCK,
    FENCED_GET_LOCK
  }

  static class Accounts {
    @Locked("a")
    public void plain(Runnable work) {
      work.run();
    }

    @Locked(name = "a", fenced = true)
    public void fenced(Runnable work) {
      work.run();
    }

    @Locked("a")
    public void exempt(Runnable work) {
      work.run();
    }

    @Locked(name = "a", onLost = Locked.OnLost.LOG)
    public void tolerant(Runnable work) {
      work.run();
    }

    @Locked(name = "throttle", permits = "2")
    public void throttled(Runnable work) {
      work.run();
    }

    @Locked("a")
    public CompletionStage<String> stage(Supplier<CompletionStage<String>> work) {
      return work.get();
    }
  }

  private final Runnable deposit = this::deposit;

  UnsavedChangeTest() {
    context.register(Accounts.class);
    var properties = Map.<String, Object>of("holdfast.spring.strict-exempt", "Accounts.exempt");
    context
        .getEnvironment()
        .getPropertySources()
        .addFirst(new MapPropertySource("own", properties));
  }

  @Override
  Setup setup() {
    return Setup.JPA;
  }

  private Accounts accounts() {
    return context.getBean(Accounts.class);
  }

  private Runnable under(Form form, Runnable... steps) {
    Runnable work = steps(steps);
    return switch (form) {
      case ANNOTATION -> () -> accounts().plain(work);
      case FENCED_ANNOTATION -> () -> accounts().fenced(work);
      case TEMPLATE -> () -> lock("a").run(work);
      case FENCED_TEMPLATE -> () -> lock("a").fenced().run(work);
      case GET_LOCK -> under(get("a"), work);
      case FENCED_GET_LOCK -> under(fenced("a"), work);
    };
  }

  private Runnable readOnly(Runnable... steps) {
    TransactionTemplate template = template(Propagation.REQUIRED);
    template.setReadOnly(true);
    return () -> template.executeWithoutResult(status -> steps(steps).run());
  }

  private static Runnable refused(Runnable call) {
    return () ->
        assertThatThrownBy(call::run)
            .isInstanceOf(LockedDeclarationException.class)
            .hasMessageContainingAll(
                "changed the entity Account", "@Transactional", "holdfast.spring.strict-exempt");
  }

  private static Runnable ignoringFailure(Runnable call) {
    return () -> {
      var _ = catchThrowable(call::run);
    };
  }

  /** Runs a request that ends with an unrelated transaction. */
  private void assertRequestStores(int deposits, Runnable... steps) {
    assertStores(deposits, () -> inView(steps(steps), transaction()));
  }

  private void grantCredit() {
    account().credit = 7;
  }

  private void assertCreditIsStored() {
    assertThat(outside.queryForObject("SELECT credit FROM account", Integer.class)).isEqualTo(7);
  }

  private Runnable cooldown(String name, Runnable work) {
    return () -> {
      takeCooldown(name, 300);
      work.run();
      awaitEnd(name);
    };
  }

  private void takeCooldown(String name, long millis) {
    assertThatCode(() -> assertThat(get(name).tryLock(0, millis, MILLISECONDS)).isTrue())
        .doesNotThrowAnyException();
  }

  @ParameterizedTest
  @EnumSource
  void changeWithoutATransaction_failsTheCall_andIsNeverStored(Form form) {
    assertRequestStores(0, refused(under(form, deposit)));
    assertRequestStores(0, this::read, refused(under(form, deposit)));
    assertRequestStores(0, refused(under(form, readOnly(deposit))));
    assertRequestStores(1, refused(under(form, transaction(deposit), deposit)));
  }

  @ParameterizedTest
  @EnumSource
  void changeThatATransactionFlushesUnderTheLock_isStored(Form form) {
    assertRequestStores(1, under(form, transaction(deposit)));
    assertRequestStores(1, under(form, deposit, transaction()));
    assertRequestStores(1, under(form, under(form, deposit), transaction()));
  }

  @ParameterizedTest
  @EnumSource
  void changeFromBeforeTheLock_survives(Form form) {
    assertRequestStores(1, deposit, under(form, this::read));
    assertRequestStores(1, deposit, this::grantCredit, refused(under(form, deposit)));
    assertCreditIsStored();
    assertRequestStores(2, deposit, refused(under(form, transaction(deposit), deposit)));
  }

  @ParameterizedTest
  @EnumSource
  void changeOfAFailedCall_isDiscarded(Form form) {
    assertRequestStores(
        0, failing(IllegalStateException.class, under(form, deposit, LockFixture::failWork)));
  }

  @ParameterizedTest
  @EnumSource
  void changeUnderALostLock_isDiscarded_butNoOther(Form form) {
    assertRequestStores(0, this::grantCredit, ignoringFailure(under(form, deposit, losing("a"))));
    assertCreditIsStored();
    assertRequestStores(0, ignoringFailure(under(form, this::read, losing("a"), deposit)));
    assertRequestStores(1, ignoringFailure(under(form, this::read, losing("a"))), deposit);
  }

  @ParameterizedTest
  @EnumSource
  void changeThatRepeatsAnUpdateStatement_passes_andIsNotWrittenAgain(Form form) {
    Runnable rivalsDeposit = () -> outside.update("UPDATE account SET balance = balance + 1");

    assertRequestStores(2, under(form, this::read, this::depositWithSql, deposit), rivalsDeposit);
  }

  @Test
  void failedCall_keepsItsException() {
    inView(() ->
        assertThatThrownBy(under(Form.ANNOTATION, deposit, LockFixture::failWork)::run)
            .hasMessage("work failed"));
  }

  @Test
  void callersTransaction_commitsTheChange() {
    Locked.Release afterCommit = Locked.Release.AFTER_TRANSACTION;

    assertRequestStores(1, transaction(() -> lock("a").release(afterCommit).run(deposit)));
    assertRequestStores(1, transaction(() -> lock("a").fenced().release(afterCommit).run(deposit)));
    assertRequestStores(1, transaction(under(get("a"), deposit)));
    assertRequestStores(1, locking("a"), deposit, transaction(unlocking("a")));
  }

  @ParameterizedTest
  @EnumSource(names = {"ANNOTATION", "TEMPLATE", "GET_LOCK"})
  void callersReadOnlyTransaction_doesNotSaveTheChange(Form form) {
    assertRequestStores(0, readOnly(refused(under(form, deposit))));
    // Without a view, the transaction's end drops the change.
    assertStores(0, readOnly(under(form, deposit)));
  }

  @Test
  void innerLock_answersOnlyForItsOwnChanges() {
    assertRequestStores(1, under(get("a"), deposit, under(get("b"), this::read), transaction()));
    assertRequestStores(
        1, under(get("a"), deposit, refused(under(get("b"), deposit)), transaction()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void unlockThatTheFailureSkips_followsAtTheEndOfTheView(boolean fenced) {
    HoldfastLock first = fenced ? fenced("a") : get("a");
    HoldfastLock second = fenced ? fenced("b") : get("b");

    assertRequestStores(
        0, first::lock, second::lock, deposit, refused(steps(second::unlock, first::unlock)));
    steps(free("a"), free("b")).run();
  }

  @Test
  void lockThatOutlastsAViewWithoutAFailure_staysHeld() {
    assertRequestStores(1, get("a")::lock, transaction(deposit));
    assertRequestStores(1, locked("a"), deposit, get("a")::unlock);
  }

  @Test
  void exemptMethod_keepsItsChange_unlessTheLockIsLost() {
    assertRequestStores(1, () -> accounts().exempt(deposit));
    assertRequestStores(
        0, failing(LockLostException.class, () -> accounts().exempt(steps(deposit, losing("a")))));
  }

  @Test
  void methodThatToleratesALoss_failsIfItsChangeIsDiscarded() {
    assertRequestStores(1, () -> accounts().tolerant(steps(transaction(deposit), losing("a"))));
    assertRequestStores(
        0,
        failing(LockLostException.class, () -> accounts().tolerant(steps(deposit, losing("a")))));
  }

  @Test
  void callWithoutARefresh_failsToo() {
    assertRequestStores(0, refused(() -> lock("a").refreshEntities(false).run(deposit)));
  }

  @Test
  void permit_leavesTheChangeToItsCaller() {
    assertRequestStores(1, () -> accounts().throttled(deposit));
  }

  @Test
  void future_failsOnlyIfItsWorkHasEnded() {
    CompletableFuture<String> running = new CompletableFuture<>();

    assertRequestStores(0, refused(returning(CompletableFuture.completedStage("done"))));
    assertRequestStores(1, returning(running), transaction(), () -> running.complete("done"));
  }

  private Runnable returning(CompletionStage<String> stage) {
    return () ->
        accounts()
            .stage(() -> {
              deposit();
              return stage;
            });
  }

  @Test
  void fencedHold_discardsWhatChangedAfterItsLossWasNoticed() {
    Runnable notice = () -> assertThat(get("a").getHoldCount()).isOne();

    assertRequestStores(0, under("a", this::read, losing("a"), notice, deposit));
  }

  @Test
  void expiredHoldOfAnEarlierRequest_doesNotAffectTheNext() {
    assertRequestStores(1, cooldown("a", transaction(deposit)));
    assertRequestStores(1, deposit, () -> assertThat(get("a").isHeldByCurrentThread()).isFalse());
  }

  @Test
  void expiredHold_isAcquiredAgain_unlessThatDiscardsAChange() {
    assertRequestStores(1, cooldown("a", transaction(deposit)), under(get("a")));
    assertRequestStores(
        0, cooldown("a", deposit), failing(LockLostException.class, get("a")::lock));
    assertThat(get("a").isHeldByCurrentThread()).isFalse();
  }

  @Test
  void questionAboutAnExpiredHold_throws_onlyIfItDiscardsAChange() {
    Runnable ask = () -> assertThat(get("a").isLocked()).isFalse();

    assertRequestStores(1, cooldown("a", this::read), ask, deposit);
    assertRequestStores(
        0, cooldown("a", this::read), deposit, failing(LockLostException.class, ask));
    ask.run();
  }

  @Test
  void runningFuture_keepsNoChangeAfterALoss() {
    Supplier<CompletionStage<String>> work =
        () -> {
          steps(deposit, losing("a")).run();
          return new CompletableFuture<>();
        };

    assertRequestStores(0, failing(LockLostException.class, () -> accounts().stage(work)));
  }

  /** As with a controller that returns a Callable. */
  @Test
  @Tag("full")
  void skippedUnlock_endsTheRenewal_ifAnotherThreadClosesTheView() throws Exception {
    EntityManager view = factory.createEntityManager();
    TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(view));
    steps(get("a")::lock, get("b")::lock, deposit, refused(get("b")::unlock)).run();
    TransactionSynchronizationManager.unbindResource(factory);

    onOtherThread(Executors.callable(view::close));

    locked("a").run();
    await().atMost(Duration.ofMinutes(1)).until(() -> !isLocked("a"));
    assertThat(get("a").isHeldByCurrentThread()).isFalse();
  }

  @Test
  void manyExpiredHolds_discardNothingUnasked() throws Exception {
    onOtherThread(() -> {
      assertRequestStores(
          1,
          cooldown("a", deposit),
          () -> {
            for (int i = 0; i < 300; i++) {
              takeCooldown("cooldown:" + i, 500);
            }
          });
      return null;
    });
  }
}
