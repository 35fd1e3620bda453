package dev.holdfast.spring.starter.defaults;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.starter.getlock.Shop;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

  @ParameterizedTest
  @ValueSource(classes = {SelfCall.class, FinalMethod.class})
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
