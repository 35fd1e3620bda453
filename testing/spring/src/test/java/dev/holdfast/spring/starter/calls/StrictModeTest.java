package dev.holdfast.spring.starter.calls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spring.Locked;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.TransactionContextManager;
import reactor.core.publisher.Mono;

class StrictModeTest extends CallsFixture {
  static class Orders {
    /** No transaction can keep the lock of a method that returns a future. */
    @Locked("a")
    public CompletableFuture<Void> pay(long id, Runnable work) {
      work.run();
      return CompletableFuture.completedFuture(null);
    }

    @Locked(name = "a", release = Locked.Release.AFTER_TRANSACTION)
    public void keep(Runnable work) {
      work.run();
    }

    @Locked("a")
    public Mono<String> reactive() {
      return Mono.just("ran");
    }
  }

  static class SelfCaller {
    @Locked("a")
    public void callee() {}

    public void caller() {
      callee();
    }
  }

  static class FinalMethod {
    @Locked("a")
    public final void run() {}
  }

  static class LazyResult {
    @Locked("a")
    public Stream<String> run() {
      return Stream.empty();
    }
  }

  static Mono<String> inReactiveTransaction(Mono<String> work) {
    return TransactionContextManager.currentContext()
        .doOnNext(it -> it.setActualTransactionActive(true))
        .then(work)
        .contextWrite(TransactionContextManager.createTransactionContext());
  }

  private Orders startOrders(String... properties) {
    context.register(Orders.class);
    start(properties);
    return context.getBean(Orders.class);
  }

  @ParameterizedTest
  @ValueSource(classes = {SelfCaller.class, FinalMethod.class, LazyResult.class})
  void unlockedWork_failsStartup(Class<?> bean) {
    context.register(bean);
    assertThatThrownBy(() -> start(STRICT))
        .hasStackTraceContaining("add " + bean.getSimpleName() + ".");
  }

  @Test
  void exemptPlaces_areSilent() {
    context.register(SelfCaller.class, FinalMethod.class, LazyResult.class);
    start(STRICT, "holdfast.spring.strict-exempt=SelfCaller.caller,FinalMethod.run,LazyResult.run");
    assertThat(log.lines()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "=Orders",
        "=Other, Orders.pay",
        "=Orders#pay",
        "=com.shop.Orders.pay(long, Runnable)",
        "[0]=Orders.pay"
      })
  void exemption_hasSeveralSpellings(String value) {
    Orders orders = startOrders(STRICT, "holdfast.spring.strict-exempt" + value);
    inTransaction(() -> orders.pay(1, this::sell).join());
    assertThat(sales()).isOne();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ",", "Order", "Orders.p", "Orders.keep"})
  void earlyRelease_fails_ifOnlyOtherPlacesAreExempt(String exempt) {
    Orders orders = startOrders(STRICT, "holdfast.spring.strict-exempt=" + exempt);
    assertStrictFailure(
        () -> inTransaction(() -> orders.pay(1, this::sell).join()), "add Orders.pay to");
    assertThat(sales()).isZero();
    assertThat(held()).isEmpty();
    orders.pay(1, () -> inTransaction(this::sell)).join();
    assertThat(sales()).isOne();
  }

  @Test
  void writeAfterAQueryOfAnOldSnapshot_fails_andItsLockIsReleased() {
    Orders orders = startOrders();
    transaction.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
    ThrowingCallable kept =
        () -> {
          query();
          orders.keep(this::queryAndSell);
        };

    assertStrictFailure(() -> inTransaction(kept), "snapshot");
    assertThat(sales()).isZero();
    assertThat(held()).isEmpty();
    transaction.setIsolationLevel(TransactionDefinition.ISOLATION_READ_COMMITTED);
    inTransaction(kept);
    assertThat(sales()).isOne();
  }

  @Test
  void asynchronousResultOfTheTemplate_fails() {
    start(STRICT);
    assertStrictFailure(
        () -> holdfast.lock("a").call(() -> Mono.just(1)).block(), "@Locked method");
    assertThat(holdfast.lock("a").call(() -> CompletableFuture.completedFuture(1)).join()).isOne();
    assertThat(held()).isEmpty();
  }

  @Test
  void earlyReleaseInAReactiveTransaction_fails() {
    Orders orders = startOrders(STRICT);
    Mono<String> inside = inReactiveTransaction(orders.reactive());
    assertStrictFailure(inside::block, "reactive transaction");
    assertThat(orders.reactive().block()).isEqualTo("ran");
  }

  @Test
  void laterContext_doesNotChangeTheModeOfAnEarlierOne() {
    Orders orders = startOrders(STRICT);
    StrictModeTest lenient = new StrictModeTest();
    try {
      Orders lenientOrders = lenient.startOrders();
      assertStrictFailure(
          () -> inTransaction(() -> orders.pay(1, this::sell).join()), "Orders.pay");
      lenient.inTransaction(() -> {
        lenientOrders.pay(1, () -> {}).join();
        lenient.sell();
      });
      assertThat(lenient.sales()).isOne();
    } finally {
      lenient.close();
    }
  }

  @Test
  void malformedSwitch_failsStartup() {
    assertThatThrownBy(() -> start("holdfast.spring.strict=ture"))
        .hasStackTraceContaining("holdfast.spring.strict must be true or false");
  }
}
