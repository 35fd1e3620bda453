package dev.holdfast.spring.starter.calls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locked.Release;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionContextManager;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

/** Several transactions lock through one helper bean. A report must tell them apart. */
class LockHelperTest extends CallsFixture {
  private static final String EXEMPT = "holdfast.spring.strict-exempt=";
  private static final String ORDERS = Orders.class.getName();

  enum Mistake {
    GET_LOCK("getLock", Helper::getLock),
    KEPT_TEMPLATE("keptTemplate", Helper::keptTemplate),
    KEPT_ANNOTATION("keptAnnotation", Helper::keptAnnotation),
    TEMPLATE("template", Helper::template),
    ANNOTATION("annotation", Helper::annotation);

    final String method;

    @SuppressWarnings("ImmutableEnumChecker") // A method reference.
    final Consumer<Helper> lock;

    Mistake(String method, Consumer<Helper> lock) {
      this.method = method;
      this.lock = lock;
    }
  }

  static class Helper {
    @Autowired HoldfastTemplate holdfast;
    @Autowired DataSource source;

    private void queryAndSell() {
      new JdbcTemplate(source).queryForObject("SELECT count(*) FROM sale", Integer.class);
      new JdbcTemplate(source).update("INSERT INTO sale VALUES (1)");
    }

    public void getLock() {
      HoldfastLock lock = holdfast.getLock("stock");
      assertThat(lock.tryLock()).isTrue();
      try {
        queryAndSell();
      } finally {
        lock.unlock();
      }
    }

    public void keptTemplate() {
      holdfast.lock("stock").release(Release.AFTER_TRANSACTION).run(this::queryAndSell);
    }

    @Locked(name = "stock", release = Release.AFTER_TRANSACTION)
    public void keptAnnotation() {
      queryAndSell();
    }

    public void template() {
      holdfast.lock("stock").run(this::queryAndSell);
    }

    @Locked("stock")
    public void annotation() {
      queryAndSell();
    }

    @Locked("stock")
    public CompletableFuture<String> future() {
      return CompletableFuture.completedFuture("done");
    }

    @Locked("stock")
    public Mono<String> publisher() {
      return Mono.just("done");
    }
  }

  static class Orders {
    @Autowired Helper helper;
    @Autowired DataSource source;
    @Autowired PlatformTransactionManager manager;

    private void queryLockAndSell(Mistake mistake) {
      new JdbcTemplate(source).queryForObject("SELECT count(*) FROM sale", Integer.class);
      mistake.lock.accept(helper);
    }

    @Transactional(isolation = Isolation.REPEATABLE_READ)
    public void pay(Mistake mistake) {
      queryLockAndSell(mistake);
    }

    @Transactional(isolation = Isolation.REPEATABLE_READ)
    public void refund(Mistake mistake) {
      queryLockAndSell(mistake);
    }

    /** Its transaction has no name. */
    public void cancel(Mistake mistake) {
      TransactionTemplate unnamed = new TransactionTemplate(manager);
      unnamed.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
      unnamed.executeWithoutResult(status -> queryLockAndSell(mistake));
    }

    @Transactional(isolation = Isolation.READ_COMMITTED)
    public void ship(Mistake mistake) {
      queryLockAndSell(mistake);
    }
  }

  private Orders orders(String... properties) {
    context.register(Helper.class, Orders.class);
    start(properties);
    return context.getBean(Orders.class);
  }

  private static void runAll(Orders orders, Mistake mistake) {
    orders.pay(mistake);
    orders.refund(mistake);
    orders.cancel(mistake);
  }

  @ParameterizedTest
  @EnumSource
  void eachTransaction_isNamedInItsRefusal_withItsExemption(Mistake mistake) {
    Orders orders = orders();
    String helper = "Helper." + mistake.method;

    assertThatThrownBy(() -> orders.pay(mistake))
        .hasMessageContainingAll(helper, ORDERS + ".pay", "add Orders.pay to");
    assertThatThrownBy(() -> orders.cancel(mistake))
        .hasMessageContainingAll(helper, ORDERS + ".cancel", "add Orders.cancel to");
    assertThat(sales()).isZero();
  }

  @ParameterizedTest
  @EnumSource
  void exemptTransaction_commits_andHidesNoOther(Mistake mistake) {
    Orders orders = orders(STRICT, EXEMPT + "Orders.pay,Orders.cancel");
    orders.pay(mistake);
    orders.cancel(mistake);
    assertThat(log.lines()).isEmpty();
    assertStrictFailure(() -> orders.refund(mistake), ORDERS + ".refund");
    assertThat(sales()).isEqualTo(2);
    assertThat(held()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void exemptHelper_coversEveryTransaction(Mistake mistake) {
    runAll(orders(STRICT, EXEMPT + "Helper." + mistake.method), mistake);
    assertThat(log.lines()).isEmpty();
    assertThat(sales()).isEqualTo(3);
  }

  @Test
  void templateThatOnlyJoins_isNotNamedAsTheTransaction() {
    Orders orders = orders();
    transaction.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);

    assertThatThrownBy(() -> inTransaction(() -> orders.cancel(Mistake.ANNOTATION)))
        .hasMessageContaining("snapshot")
        .hasMessageNotContaining("cancel");
  }

  @Test
  void correctTransaction_behindTheSameHelper_isSilent() {
    orders(STRICT).ship(Mistake.GET_LOCK);
    assertThat(log.lines()).isEmpty();
    assertThat(sales()).isOne();
  }

  @Test
  void transactionOfTheHoldfastTemplate_isNamedAfterItsCaller() {
    orders();
    transaction.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
    Helper helper = context.getBean(Helper.class);
    Runnable work =
        () -> {
          query();
          helper.getLock();
        };

    assertThatThrownBy(() -> holdfast.lock("order").inTransaction(transaction).run(work))
        .hasMessageContaining(
            "add LockHelperTest.transactionOfTheHoldfastTemplate_isNamedAfterItsCaller to");
  }

  @Test
  void reactiveTransactions_areNamedAndExemptedOneByOne() {
    orders(STRICT, EXEMPT + "Orders.pay");
    Mono<String> locked = context.getBean(Helper.class).publisher();
    assertThat(inReactiveTransaction("com.shop.Orders.pay", locked).block()).isEqualTo("done");
    assertStrictFailure(
        inReactiveTransaction("com.shop.Orders.refund", locked)::block, "add Orders.refund to");
  }

  private static Mono<String> inReactiveTransaction(String name, Mono<String> work) {
    return StrictModeTest.inReactiveTransaction(
        TransactionContextManager.currentContext()
            .doOnNext(it -> it.setCurrentTransactionName(name))
            .then(work));
  }

  @Test
  void namesThatAreNoMethods_causeOneWarning() {
    orders();
    for (int i = 0; i < 3; i++) {
      transaction.setName("import orders-" + i + ".csv");
      inTransaction(() -> context.getBean(Helper.class).future().join());
    }
    assertThat(log.lines()).singleElement().asString().contains("add Helper.future to");
  }
}
