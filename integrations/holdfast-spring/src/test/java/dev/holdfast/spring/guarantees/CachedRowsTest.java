package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.ibatis.annotations.Select;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.mybatis.spring.SqlSessionFactoryBean;
import org.mybatis.spring.SqlSessionTemplate;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.transaction.annotation.Transactional;

/** What JPA or MyBatis read before the lock never hides the previous holder's write. */
class CachedRowsTest extends DatabaseFixture {
  static class Service {
    @Locked("a")
    @Transactional
    public void deposit(Account account, Runnable then) {
      account.balance++;
      then.run();
    }

    @Locked("a")
    @Transactional
    public void run(Runnable work) {
      work.run();
    }

    @Locked("a")
    public CompletableFuture<Integer> balance(Account account) {
      return CompletableFuture.completedFuture(account.balance);
    }
  }

  interface Balances {
    @Select(BALANCE)
    int balance();
  }

  private Service service;

  @BeforeAll
  void startApplication() {
    start(Setup.JPA, Service.class);
    service = context.getBean(Service.class);
  }

  private void otherHolderDeposits() {
    outside.update("UPDATE account SET balance = balance + 10");
  }

  private void acquireForTransaction() {
    try {
      Locks.acquireForTransaction(client, "a", TIMEOUT);
    } catch (InterruptedException interrupted) {
      throw new AssertionError(interrupted);
    }
  }

  private Runnable locked(Runnable work) {
    return () -> service.run(work);
  }

  private static void assertConflict(Runnable call) {
    assertThatThrownBy(call::run).isInstanceOf(OptimisticLockingFailureException.class);
  }

  @Test
  void entity_isRereadByEachCall() {
    inView(
        this::read,
        this::otherHolderDeposits,
        locked(this::deposit),
        this::otherHolderDeposits,
        () -> lock("a").run(transaction(this::deposit)),
        this::otherHolderDeposits,
        () -> assertThat(service.balance(account()).join()).isEqualTo(32));
  }

  @Test
  void entity_isRereadByALockForTheTransaction() {
    transaction(this::read, this::otherHolderDeposits, this::acquireForTransaction, this::deposit)
        .run();

    assertThat(committed()).isEqualTo(11);
  }

  /** A stale holder can still commit until the fenced call has recorded its token. */
  @Test
  void entity_isRereadByAFencedCallInsideAnUnfencedOne() {
    Runnable fenced = () -> lock("a").fenced().run(transaction(this::deposit));

    inView(() -> lock("a").run(steps(this::read, this::otherHolderDeposits, fenced)));

    assertThat(committed()).isEqualTo(11);
  }

  @Test
  void collection_isReread() {
    inView(
        () -> assertThat(account().tags).isEmpty(),
        () -> outside.update("INSERT INTO account_tags VALUES (1, 'new')"),
        locked(() -> assertThat(account().tags).containsExactly("new")));
  }

  @Test
  void unflushedChangeOfAnotherAttribute_isMerged() {
    inView(() -> account().credit = 5, this::otherHolderDeposits, locked(this::deposit));

    assertThat(outside.queryForObject("SELECT balance + credit FROM account", Integer.class))
        .isEqualTo(16);
  }

  @Test
  void attributeThatBothHaveChanged_isAConflict_evenWithEqualValues() {
    assertConflict(() ->
        inView(
            () -> account().balance += 10,
            this::otherHolderDeposits,
            locked(LockFixture::mustNotRun)));
  }

  @Test
  void deletedRow_isAConflictForAnArgument_andOtherwiseNotFound() {
    inView(
        this::read,
        () -> outside.update("DELETE FROM account"),
        () -> assertConflict(() -> service.balance(account()).join()),
        locked(() -> assertThat(account()).isNull()));
  }

  @Test
  void entityThatCannotBeReread_keepsTheMethodFromRunning() {
    Runnable breakQuery =
        () -> interceptions.failNext("prepareStatement", new SQLException("no answer"));

    assertThatThrownBy(() -> inView(this::read, breakQuery, locked(LockFixture::mustNotRun)))
        .hasRootCauseMessage("no answer");
  }

  @Test
  void entityWhoseMergeFailsHalfway_isNeverFlushed() {
    inView(
        () -> {
          Account account = account();
          account.onLoad = steps(() -> account.balance = -1, LockFixture::failWork);
        },
        this::otherHolderDeposits,
        () ->
            assertThatThrownBy(() -> lock("a").run(LockFixture::mustNotRun))
                .hasStackTraceContaining("work failed"),
        transaction(entities::flush));

    assertThat(committed()).isEqualTo(10);
  }

  /** After the first call, a context of this size is reread only where it is used. */
  private void inLargeView(Consumer<Account> work) {
    outside.update("INSERT INTO account SELECT x, 0, 0 FROM SYSTEM_RANGE(2, 110)");
    inView(
        this::queryAll, locked(() -> {}), this::otherHolderDeposits, () -> work.accept(account()));
  }

  private List<Account> queryAll() {
    return entities.createQuery("from Account", Account.class).getResultList();
  }

  @Test
  void largeContext_rereadsWhatTheMethodReceivesFindsOrQueries() {
    inLargeView(stale -> {
      assertThat(service.balance(stale).join()).isEqualTo(10);
      otherHolderDeposits();
      service.run(() -> assertThat(read()).isEqualTo(20));
      service.run(() -> assertThat(queryAll()).allMatch(it -> it.balance == 20));
    });
  }

  @Test
  void largeContext_doesNotFlushAStaleEntity_evenAfterTheMethod() {
    inLargeView(stale ->
        assertConflict(
            transaction(this::acquireForTransaction, () -> stale.credit = stale.balance + 1)));

    assertThat(committed()).isEqualTo(10);
  }

  @Test
  void myBatisCache_isCleared() throws Exception {
    var builder = new SqlSessionFactoryBean();
    builder.setDataSource(jdbc.getDataSource());
    var session = new SqlSessionTemplate(builder.getObject());
    session.getConfiguration().addMapper(Balances.class);
    Balances mapper = session.getMapper(Balances.class);

    transaction(
            mapper::balance,
            this::otherHolderDeposits,
            this::acquireForTransaction,
            () -> assertThat(mapper.balance()).isEqualTo(10))
        .run();
  }

  @Test
  void retryWithTheArgumentOfAFailedCall_receivesTheCurrentEntity() {
    inView(() -> {
      Account argument = account();
      assertThatThrownBy(() -> service.deposit(argument, LockFixture::failWork))
          .hasMessage("work failed");
      otherHolderDeposits();
      service.deposit(argument, () -> {});
    });

    assertThat(committed()).isEqualTo(11);
  }

  @Test
  void retryAfterAConflict_flushesItsWrite() {
    transaction(
            () -> account().balance++,
            this::otherHolderDeposits,
            () -> assertConflict(this::acquireForTransaction),
            entities::clear,
            this::acquireForTransaction,
            this::deposit)
        .run();

    assertThat(committed()).isEqualTo(11);
  }
}
