package dev.holdfast.spring.starter.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locked.Release;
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
    SNAPSHOT_OF_GET_LOCK("getLock", Helper::getLock),
    SNAPSHOT_OF_TEMPLATE("keptTemplate", Helper::keptTemplate),
    SNAPSHOT_OF_ANNOTATION("keptAnnotation", Helper::keptAnnotation),
    RELEASE_BY_TEMPLATE("template", Helper::template),
    RELEASE_BY_ANNOTATION("annotation", Helper::annotation);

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

    public void getLock() {
      HoldfastLock lock = holdfast.getLock("stock");
      assertThat(lock.tryLock()).isTrue();
      lock.unlock();
    }

    public void keptTemplate() {
      holdfast.lock("stock").release(Release.AFTER_TRANSACTION).run(() -> {});
    }

    @Locked(name = "stock", release = Release.AFTER_TRANSACTION)
    public void keptAnnotation() {}

    public void template() {
      holdfast.lock("stock").run(() -> {});
    }

    @Locked("stock")
    public void annotation() {}

    @Locked("stock")
    public Mono<String> publisher() {
      return Mono.just("done");
    }
  }

  static class Orders {
    @Autowired Helper helper;
    @Autowired HoldfastTemplate holdfast;
    @Autowired DataSource source;
    @Autowired PlatformTransactionManager manager;

    private void queryLockAndSell(Mistake mistake) {
      new JdbcTemplate(source).queryForObject("SELECT count(*) FROM sale", Integer.class);
      mistake.lock.accept(helper);
      new JdbcTemplate(source).update("INSERT INTO sale VALUES (1)");
    }

    @Transactional(isolation = Isolation.REPEATABLE_READ)
    public void pay(Mistake mistake) {
      queryLockAndSell(mistake);
    }

    @Transactional(isolation = Isolation.REPEATABLE_READ)
    public void refund(Mistake mistake) {
      queryLockAndSell(mistake);
    }

    @Transactional(isolation = Isolation.REPEATABLE_READ)
    public void payWithToken(Mistake mistake) {
      queryLockAndSell(mistake);
      holdfast.lock("token").run(() -> {});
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
  void eachTransaction_isNamedInOneWarning_withItsExemption(Mistake mistake) {
    Orders orders = orders();
    runAll(orders, mistake);
    runAll(orders, mistake);
    assertThat(log.lines())
        .allMatch(it -> it.contains("Helper." + mistake.method))
        .satisfiesExactly(
            it -> assertThat(it).contains(ORDERS + ".pay", "add Orders.pay to"),
            it -> assertThat(it).contains(ORDERS + ".refund", "add Orders.refund to"),
            it -> assertThat(it).contains(ORDERS + ".cancel", "add Orders.cancel to"));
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

  @ParameterizedTest
  @EnumSource
  void transactionThatIsExemptForItsOwnRelease_stillLogsTheHelper(Mistake mistake) {
    orders(STRICT, EXEMPT + "Orders.payWithToken").payWithToken(mistake);
    assertThat(log.lines()).singleElement().asString().contains("Helper." + mistake.method);
  }

  @Test
  void templateThatOnlyJoins_isNotNamedAsTheTransaction() {
    Orders orders = orders();
    inTransaction(() -> orders.cancel(Mistake.RELEASE_BY_ANNOTATION));
    assertThat(log.lines()).singleElement().asString().doesNotContain("cancel");
  }

  @Test
  void correctTransaction_behindTheSameHelper_isSilent() {
    orders(STRICT).ship(Mistake.SNAPSHOT_OF_GET_LOCK);
    assertThat(log.lines()).isEmpty();
    assertThat(sales()).isOne();
  }

  @Test
  void transactionOfTheHoldfastTemplate_isNamedAfterItsCaller() {
    orders();
    transaction.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
    Helper helper = context.getBean(Helper.class);
    holdfast.lock("order").inTransaction(transaction).run(helper::getLock);
    assertThat(log.lines())
        .singleElement()
        .asString()
        .contains("add LockHelperTest.transactionOfTheHoldfastTemplate_isNamedAfterItsCaller to");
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
      inTransaction(context.getBean(Helper.class)::annotation);
    }
    assertThat(log.lines()).singleElement().asString().contains("add Helper.annotation to");
  }
}
