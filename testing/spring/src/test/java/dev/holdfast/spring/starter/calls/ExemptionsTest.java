package dev.holdfast.spring.starter.calls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.transaction.TransactionDefinition;
import reactor.core.publisher.Mono;

/** Copies exemptions from the warnings, as a user does. */
class ExemptionsTest extends CallsFixture {
  private static final String EXEMPT = "holdfast.spring.strict-exempt=";
  private static final Map<Finding, Class<?>> STARTUP_BEANS =
      Map.of(
          Finding.SELF_CALL,
          StrictModeTest.SelfCaller.class,
          Finding.FINAL_METHOD,
          StrictModeTest.FinalMethod.class,
          Finding.LAZY_RESULT,
          StrictModeTest.LazyResult.class);

  enum Finding {
    UNLOCK,
    UNLOCK_AFTER_A_WRITE,
    SNAPSHOT,
    SNAPSHOT_BY_HAND,
    DECIMAL,
    COLLECTION,
    DETACHED_ARGUMENT,
    ASYNCHRONOUS_RESULT,
    REACTIVE_RELEASE,
    SELF_CALL,
    FINAL_METHOD,
    LAZY_RESULT
  }

  @Entity
  static class Partner {
    @Id long id = 1;
  }

  static class Orders {
    @Locked("order:#{#p0}")
    public void pay(Object key) {}

    @Locked("shipment")
    public Mono<String> ship() {
      return Mono.empty();
    }

    @Locked("partner")
    public void greet(Partner partner) {}
  }

  private void refreshToken() {
    DistributedLock lock = locks().lock("token");
    lock.lock();
    try {
      assertThat(held()).contains("token");
    } finally {
      lock.unlock();
    }
  }

  private void sellAndCloseEarly() throws InterruptedException {
    Lease lease = locks().lock("stock").acquire();
    sell();
    lease.close();
  }

  private void provoke(Finding finding, String... properties) {
    context.register(Orders.class);
    if (STARTUP_BEANS.containsKey(finding)) {
      context.register(STARTUP_BEANS.get(finding));
    }
    start(properties);
    Orders orders = context.getBean(Orders.class);
    var call = holdfast.lock("a");
    transaction.setName("com.shop.Checkout.submit");
    transaction.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
    switch (finding) {
      case UNLOCK -> inTransaction(this::refreshToken);
      case UNLOCK_AFTER_A_WRITE -> inTransaction(this::sellAndCloseEarly);
      case SNAPSHOT ->
          inTransaction(() -> {
            query();
            call.run(this::queryAndSell);
          });
      case SNAPSHOT_BY_HAND ->
          inTransaction(() -> {
            query();
            Locks.acquireForTransaction(locks(), "a", Duration.ZERO);
            queryAndSell();
          });
      case DECIMAL -> orders.pay(BigDecimal.TEN);
      case COLLECTION -> orders.pay(List.of(1));
      case DETACHED_ARGUMENT -> orders.greet(new Partner());
      case ASYNCHRONOUS_RESULT -> assertThat(call.call(() -> Mono.just(1)).block()).isOne();
      case REACTIVE_RELEASE -> StrictModeTest.inReactiveTransaction(orders.ship()).block();
      default -> {}
    }
  }

  @ParameterizedTest
  @EnumSource
  void exemptionInTheWarning_silencesIt_inEitherMode(Finding finding) {
    Throwable refusal = catchThrowable(() -> provoke(finding, EXEMPT + "Other.place"));
    List<String> logged = List.copyOf(log.lines());
    assertThat(logged).hasSizeBetween(refusal == null ? 1 : 0, 1);
    String message = refusal == null ? logged.getFirst() : refusal.getMessage();
    var advice = Pattern.compile("add (\\S+) to (holdfast\\S+\\w)").matcher(message);
    assertThat(advice.find()).as(message).isTrue();

    for (boolean strict : List.of(false, true)) {
      ExemptionsTest restarted = new ExemptionsTest();
      try {
        restarted.provoke(
            finding, advice.group(2) + "=" + advice.group(1), "holdfast.spring.strict=" + strict);
      } finally {
        restarted.close();
      }
    }

    assertThat(log.lines()).isEqualTo(logged);
  }

  @Test
  void exemptHelper_isSilentForEveryCaller() {
    start(EXEMPT + "ExemptionsTest.refreshToken");
    for (int i = 0; i < 12; i++) {
      transaction.setName("com.shop.Orders.step" + i);
      inTransaction(() -> {
        refreshToken();
        sell();
      });
    }
    assertThat(sales()).isEqualTo(12);
    assertThat(log.lines()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"caller", "refreshToken"})
  void exemptRelease_hidesNoOtherInItsTransaction(String transactionalMethod) {
    start(EXEMPT + "ExemptionsTest.refreshToken");
    transaction.setName(getClass().getName() + "." + transactionalMethod);
    assertStrictFailure(
        () ->
            inTransaction(() -> {
              refreshToken();
              sellAndCloseEarly();
            }),
        "add ExemptionsTest.sellAndCloseEarly to");
  }

  @Test
  void exemptPlace_doesNotUseUpTheWarningOfAnotherContext() {
    context.register(Orders.class);
    start();
    ExemptionsTest exempt = new ExemptionsTest();
    try {
      exempt.provoke(Finding.DECIMAL, EXEMPT + "Orders");
    } finally {
      exempt.close();
    }
    assertThat(log.lines()).isEmpty();
    context.getBean(Orders.class).pay(BigDecimal.TEN);
    assertThat(log.lines()).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"${only.in.tests}", "${holdfast.spring.strict-exempt}", ",", "(*["})
  void unusableList_doesNotStopAnApplicationWithoutStrictMode(String list) {
    provoke(Finding.DECIMAL, EXEMPT + list);
    assertThat(log.lines()).hasSize(1);
  }
}
