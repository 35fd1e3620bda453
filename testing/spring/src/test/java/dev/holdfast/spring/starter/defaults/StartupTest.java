package dev.holdfast.spring.starter.defaults;

import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.starter.getlock.Shop;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.InitializingBean;

/** A method that cannot take its lock fails startup. */
class StartupTest {

  static class SelfCall {
    public void sellAll() {
      sell();
    }

    @Locked("product")
    public void sell() {}
  }

  static class FinalMethod {
    @Locked("product")
    public final void sell() {}
  }

  static class CallOfAnotherLock {
    @Locked("order:#{#id}")
    public void order(String id) {
      sell(id);
    }

    @Locked("product:#{#id}")
    public void sell(String id) {}
  }

  static class CallOfALongerName {
    @Locked("report")
    public void report() {
      mail();
    }

    @Locked("report-mail")
    public void mail() {}
  }

  static class Seeding implements InitializingBean {
    @Override
    @Locked("product")
    public void afterPropertiesSet() {}
  }

  static class CallOfTheSameLock {
    @Locked("product:#{#product}")
    public void sellTwice(String product) {
      sell(product);
      sell(product);
    }

    @Locked("product:#{#id}")
    public void sell(String id) {}
  }

  @Test
  void methodThatMayAlreadyHoldTheLock_canCallItsOwnBean() {
    try (Shop shop = start(CallOfTheSameLock.class, "logging.level.root=off")) {
      assertThatNoException().isThrownBy(() -> shop.bean(CallOfTheSameLock.class).sellTwice("a"));
    }
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        SelfCall.class,
        FinalMethod.class,
        CallOfAnotherLock.class,
        CallOfALongerName.class,
        Seeding.class
      })
  void methodThatBypassesItsProxy_failsStartup_unlessItIsExempt(Class<?> bean) {
    assertThatThrownBy(() -> start(bean, "logging.level.root=off").close())
        .isInstanceOf(LockedDeclarationException.class)
        .hasMessageContainingAll(bean.getSimpleName(), "holdfast.spring.strict-exempt");

    start(bean, "holdfast.spring.strict-exempt=" + bean.getSimpleName()).close();
  }

  private static Shop start(Class<?> bean, String property) {
    return Shops.start(Database.H2.create(), Access.JDBC, "memory:", List.of(bean), property);
  }
}
